package security

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/core/security/access"
)

// Note is a warning about a valid setting that is less secure or more restrictive than the operator may expect. The
// node still starts.
type Note struct{ Key, Why string }

func (l *Listener) note(key, why string) { l.Notes = append(l.Notes, Note{key, why}) }

// noteOption warns about a suspicious option of the PLAIN login module.
func (l *Listener) noteOption(key string, o *Option) {
	user, ok := strings.CutPrefix(o.Name, plainUser)
	switch {
	case ok && o.Value == "":
		l.note(key, "user_"+user+" has an empty password and cannot authenticate: check for an unset variable")
	case ok && user == "" || !ok && o.Name != "username" && o.Name != "password" && o.Name != "serviceName":
		l.note(key, config.Legible(o.Name)+
			" is not a known option and is ignored: define users as user_NAME=\"PASSWORD\"")
	case strings.HasPrefix(string(o.Value), "${") || strings.HasPrefix(string(o.Value), "$("):
		l.note(key, o.Name+" is used literally: variables in the value are not expanded")
	}
}

// Notes returns the warnings for all listeners, and for settings that affect no listener.
func Notes(n *config.Node, entries []config.Entry, listeners []*Listener) (out []Note) {
	for _, l := range listeners {
		out = append(out, l.Notes...)
	}
	if n.IgnoresACLs {
		out = append(out, Note{config.AuthorizerEnableKey,
			"the value is false, so authorization is disabled and every client has full access"})
	} else if isSet(entries, "authorizer.class.name") && !n.Authorizer {
		out = append(out, Note{"authorizer.class.name",
			"the value is empty, so authorization is disabled and every client has full access"})
	}
	if n.SuperUsers != "" && !n.ManagesACLs() {
		out = append(out, Note{"super.users", "every client has full access until you set authorizer.class.name=" +
			config.StandardAuthorizer})
	}
	if s, _ := access.SettingsOf(n); s != nil {
		out = append(out, superUserWarnings(s, listeners)...)
	}
	for _, l := range listeners {
		if namedProtocol, ok := config.ParseProtocol(l.Name); ok && namedProtocol != l.Protocol {
			out = append(out, Note{"listener.security.protocol.map", "listener " + l.Name + " speaks " +
				l.Protocol.String()})
		}
		if l.Protocol == config.SSL && l.TLS.ClientAuth == NoCertificate && l.TLS.Trusted.Set() && n.Alone() &&
			!isSet(entries, "ssl.client.auth") {
			out = append(out, Note{"ssl.truststore.location", "client certificates are not required on listener " +
				l.Name +
				": set ssl.client.auth=required to require them"})
		}
		if some := l.TLS.countTLS13Suites(); some > 0 && some < len(tls13Suites) {
			out = append(out, Note{"ssl.cipher.suites",
				"all TLS 1.3 cipher suites are enabled, not only the listed ones"})
		}
		for _, mechanism := range l.mechanisms() {
			if ms := l.Logins.SessionMs(mechanism); ms > 0 && ms < shortSessionMs {
				out = append(out, Note{"connections.max.reauth.ms", "clients must re-authenticate every " +
					strconv.FormatInt(ms, 10) + " milliseconds"})
				break
			}
		}
	}
	out = slices.Concat(out, unusedKeyWarnings(entries, listeners), groupNotes(n))
	unused, _ := n.CheckListenerKeys(entries) // Read has already reported any error
	for _, key := range unused {
		out = append(out, Note{config.Legible(key),
			"the property name refers to a listener that this node does not have"})
	}
	var unique []Note // a shared setting causes the same warning on each listener
	for _, note := range out {
		if !slices.Contains(unique, note) {
			unique = append(unique, note)
		}
	}
	return unique
}

// isSet reports whether a key is set, globally or for one listener.
func isSet(entries []config.Entry, key string) bool {
	return slices.ContainsFunc(entries, func(e config.Entry) bool { return strings.HasSuffix(e.Key, key) })
}

// shortSessionMs is the session lifetime below which the value is probably in the wrong unit.
const shortSessionMs = 10_000

// mechanisms returns the listener's enabled SASL mechanisms.
func (l *Listener) mechanisms() []string {
	if l.Logins == nil {
		return nil
	}
	return l.Logins.Mechanisms
}

// superUserWarnings warns about super users that provably match no client.
func superUserWarnings(s *access.Settings, listeners []*Listener) (out []Note) {
	if len(s.SuperUsers) == 0 && !s.Everyone {
		out = append(out, Note{"super.users",
			"no super user is defined, so every request needs an ACL, including the request that creates the first " +
				"ACL"})
	}
	known := slices.ContainsFunc(listeners, func(l *Listener) bool { // users may be defined outside the configuration
		return l.Logins == nil || slices.ContainsFunc(l.mechanisms(), func(m string) bool { return m != Plain })
	})
	for _, who := range s.SuperUsers {
		isHere := slices.ContainsFunc(listeners, func(l *Listener) bool {
			if l.Logins == nil {
				return false
			}
			_, ok := l.Logins.users[who.Name]
			return ok
		})
		switch {
		case who.Type != "User":
			out = append(out, Note{"super.users", who.String() +
				" matches no client: only principals of type User are supported"})
		case !known && !isHere:
			out = append(out, Note{"super.users", "no client can authenticate as " + who.Name +
				": no sasl.jaas.config defines user_" + who.Name})
		}
	}
	return out
}

// unusedKeyWarnings warns about SASL and TLS properties that are set although no listener uses that protocol.
func unusedKeyWarnings(entries []config.Entry, listeners []*Listener) (out []Note) {
	get, _ := lookup(entries, "")
	set := func(keys ...string) string {
		for _, key := range keys {
			if get.text(key, "") != "" {
				return key
			}
		}
		return ""
	}
	anyListenerUses := func(what func(config.Protocol) bool) bool {
		return slices.ContainsFunc(listeners, func(l *Listener) bool { return what(l.Protocol) })
	}
	const where = " (listeners, listener.security.protocol.map)"
	if key := set("sasl.enabled.mechanisms", "sasl.jaas.config", "connections.max.reauth.ms"); key != "" &&
		!anyListenerUses(config.Protocol.SASL) {
		out = append(out, Note{key,
			"clients are not authenticated with SASL: no listener uses SASL_SSL or SASL_PLAINTEXT" + where})
	}
	if !slices.ContainsFunc(listeners, func(l *Listener) bool { return slices.Contains(l.mechanisms(), Plain) }) &&
		strings.Contains(get.text(jaasConfigKey, ""), plainUser) && anyListenerUses(config.Protocol.SASL) {
		out = append(out, Note{jaasConfigKey,
			"the users that this property defines cannot authenticate: sasl.enabled.mechanisms does not include PLAIN"})
	}
	auth := strings.ToLower(get.text("ssl.client.auth", "none"))
	switch key := set("ssl.keystore.location", "ssl.keystore.key"); {
	case auth != "none" && !anyListenerUses(config.Protocol.TLS):
		out = append(out, Note{"ssl.client.auth", "client certificates are not checked: no listener uses SSL" + where})
	case auth != "none" && !anyListenerUses(func(p config.Protocol) bool { return p == config.SSL }):
		out = append(out, Note{"ssl.client.auth",
			"clients of SASL listeners are not asked for a certificate: to require a certificate in addition to " +
				"SASL, set " +
				"listener.name.NAME.ssl.client.auth"})
	case get.text("ssl.principal.mapping.rules", "DEFAULT") != "DEFAULT" &&
		!slices.ContainsFunc(listeners, func(l *Listener) bool { return l.TLS.ClientAuth != NoCertificate }):
		out = append(out, Note{"ssl.principal.mapping.rules",
			"the rules have no effect, because clients send no certificate: set ssl.client.auth=required"})
	case key != "" && !anyListenerUses(config.Protocol.TLS):
		out = append(out, Note{key, "connections are not encrypted: no listener uses SSL or SASL_SSL" + where})
	}
	return out
}
