package security

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/core/security/access"
)

// Listener holds the security settings of one listener. They apply to incoming connections, and to outgoing connections
// to the listener of the same name on other nodes.
type Listener struct {
	Name     string
	Protocol config.Protocol
	TLS      TLS
	Logins   *Logins      // nil if SASL is disabled
	Own      *Credentials // this node's credentials for other nodes, or nil
	Groups   *GroupReader // may be nil
	Notes    []Note
}

// lookup returns two functions that look up the properties of one listener. With get, listener.name.NAME.KEY overrides
// KEY. With own, only the keys with the listener's prefix are found.
func lookup(entries []config.Entry, listener string) (get, own Lookup) {
	find := func(name string) (value string, ok bool) {
		for _, e := range entries {
			if e.Key == name {
				value, ok = e.Value, true
			}
		}
		return value, ok
	}
	prefix := config.ListenerPrefix(listener)
	own = func(key string) (string, bool) { return find(prefix + key) }
	return func(key string) (string, bool) {
		if value, ok := own(key); ok {
			return value, true
		}
		return find(key)
	}, own
}

// Read returns the security settings of each listener of a node, including the one that it uses to reach controllers.
func Read(n *config.Node, entries []config.Entry) ([]*Listener, error) {
	if _, bad := access.ReadSettings(n.SuperUsers, false); bad != "" {
		return nil, keyErr("super.users", "super.users: invalid principal %q: expected User:NAME, such as User:admin; "+
			"separate principals with semicolons, and do not use the wildcard *", bad)
	}
	if _, err := n.CheckListenerKeys(entries); err != nil {
		return nil, err
	}
	var out []*Listener
	for _, name := range ListenerNames(n) {
		l, err := readListener(n, entries, name)
		if err != nil {
			return nil, err
		}
		out = append(out, l)
	}
	return out, nil
}

// readListener returns the security settings of one listener.
func readListener(n *config.Node, entries []config.Entry, name string) (*Listener, error) {
	l := &Listener{Name: name, Protocol: n.Protocol(name)}
	get, own := lookup(entries, name)
	var err error
	if l.Groups, err = NewGroupReader(n); err != nil {
		return nil, err
	}
	if l.Protocol.SASL() {
		if err = l.readSASL(n, get); err != nil {
			return nil, err
		}
	}
	if !l.Protocol.TLS() {
		return l, nil
	}
	if l.TLS, err = ReadTLS(get); err != nil {
		return nil, err
	}
	auth := get
	if l.Protocol.SASL() { // as in Kafka, a SASL listener needs its own ssl.client.auth
		auth = own
	}
	if err := l.TLS.readClientAuth(auth.text("ssl.client.auth", "none")); err != nil {
		return nil, err
	}
	if l.TLS.Names, err = ParseNameRules(get.text("ssl.principal.mapping.rules", "")); err != nil {
		return nil, err
	}
	if !l.TLS.Keys.Set() {
		return nil, keyErr("ssl.keystore.location", "listener %s uses %s but has no certificate: set "+
			"ssl.keystore.location to a PEM or PKCS #12 file that contains the private key and the certificate", name,
			l.Protocol)
	}
	return l, nil
}

// readSASL reads the SASL settings for clients, and this node's own credentials.
func (l *Listener) readSASL(n *config.Node, get Lookup) error {
	const enabled = "sasl.enabled.mechanisms"
	controllers := n.ControllersListener() == l.Name || n.ControllerListener(l.Name)
	l.Logins = &Logins{users: map[string][32]byte{}, sessions: map[string]int64{}, Groups: l.Groups}
	for mechanism := range strings.SplitSeq(get.text(enabled, "GSSAPI"), ",") {
		mechanism = strings.ToUpper(strings.TrimSpace(mechanism))
		switch {
		case !slices.Contains(Mechanisms, mechanism):
			return keyErr(enabled, "listener %s: %s contains the unsupported mechanism %q: use one or more of %s",
				l.Name, enabled, mechanism, strings.Join(Mechanisms, ", "))
		case controllers && scramOf(mechanism) != nil:
			return keyErr(enabled, "listener %s is a controller listener, so %s cannot include %s: SCRAM credentials "+
				"are stored in the metadata log, which is unavailable until the controllers have connected. Use "+
				"PLAIN, OAUTHBEARER or GSSAPI, or SSL with ssl.client.auth=required", l.Name, enabled, mechanism)
		}
		l.Logins.Mechanisms = append(l.Logins.Mechanisms, mechanism)
		ms, err := l.sessionMs(mechanism, get)
		if err != nil {
			return err
		}
		l.Logins.sessions[mechanism] = ms
	}
	const largest = "sasl.server.max.receive.size"
	most, err := strconv.Atoi(get.text(largest, "524288"))
	if err != nil {
		return keyErr(largest, "listener %s: %s must be a number of bytes, not %q", l.Name, largest,
			get.text(largest, ""))
	}
	l.Logins.MessageMax = max(most, minMessageLimit)
	if err := l.readUsers(get); err != nil {
		return err
	}
	if slices.Contains(l.Logins.Mechanisms, OAuthBearer) {
		if l.Logins.Issuer, err = l.readIssuer(get); err != nil {
			return err
		}
	}
	if slices.Contains(l.Logins.Mechanisms, GSSAPI) {
		if l.Logins.Kerberos, err = l.readService(get); err != nil {
			return err
		}
	}
	return l.readOwnCredentials(n, get, controllers)
}

// readUsers reads the users of SASL/PLAIN.
func (l *Listener) readUsers(get Lookup) error {
	enabled := slices.Contains(l.Logins.Mechanisms, Plain)
	module, key, err := l.module(Plain, get)
	switch {
	case err != nil:
		return err
	case module == nil && enabled:
		return keyErr(key, "listener %s enables SASL/PLAIN but defines no users: set %s to "+
			"org.apache.kafka.common.security.plain.PlainLoginModule required user_NAME=\"PASSWORD\";", l.Name, key)
	case module == nil:
		return nil
	}
	l.Logins.alternates = map[string][32]byte{}
	for _, o := range module.Options {
		name, isUser := strings.CutPrefix(o.Name, plainUser)
		if !enabled {
			if isUser && key != jaasConfigKey {
				l.note(key, o.Name+" cannot authenticate: sasl.enabled.mechanisms of listener "+l.Name+
					" does not include PLAIN")
			}
			continue
		}
		if user, ok := strings.CutPrefix(o.Name, alternateUser); ok {
			if module.Get(plainUser+user) == "" {
				l.note(key, config.Legible(o.Name)+" is ignored: the user has no option user_NAME with a password")
			} else {
				l.Logins.alternates[user] = sha256.Sum256([]byte(o.Value))
			}
			continue
		}
		if _, twice := l.Logins.users[name]; isUser && twice {
			l.note(key, o.Name+" is defined twice: the last definition applies")
		}
		if isUser {
			l.Logins.users[name] = sha256.Sum256([]byte(o.Value))
		}
		l.noteOption(key, &o)
	}
	if enabled && !l.Logins.HasUsers() {
		l.note(key, "no client can authenticate with PLAIN: the value has no user_NAME=\"PASSWORD\" option")
	}
	return nil
}

// sessionMs returns connections.max.reauth.ms. A value for the mechanism overrides the general one.
func (l *Listener) sessionMs(mechanism string, get Lookup) (int64, error) {
	const all = "connections.max.reauth.ms"
	for _, key := range []string{strings.ToLower(mechanism) + "." + all, all} {
		if text, ok := get(key); ok {
			ms, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
			if err != nil {
				return 0, keyErr(config.ListenerPrefix(l.Name)+key,
					"listener %s: %s must be a number of milliseconds, not %q", l.Name, key, text)
			}
			return ms, nil
		}
	}
	return 0, nil
}

// minMessageLimit is the lowest allowed size limit of SASL messages. It is enough for PLAIN.
const minMessageLimit = 1024

// readOwnCredentials reads the credentials with which this node authenticates to other nodes, if the listener is used
// between nodes.
func (l *Listener) readOwnCredentials(n *config.Node, get Lookup, controllers bool) error {
	key := "sasl.mechanism.inter.broker.protocol"
	if controllers {
		key = "sasl.mechanism.controller.protocol"
	}
	if controllers && l.Name != n.ControllersListener() || !controllers && l.Name != n.InterBroker {
		return nil
	}
	own := &Credentials{Mechanism: strings.ToUpper(get.text(key, GSSAPI))}
	if own.Mechanism == GSSAPI && l.Logins.Kerberos != nil { // a single node uses it to connect to itself
		own.Kerberos, l.Own = l.Logins.Kerberos, own
		return nil
	}
	if n.Alone() && len(n.Controllers) == 0 {
		return nil
	}
	if !slices.Contains(l.Logins.Mechanisms, own.Mechanism) {
		return keyErr(key, "listener %s is used between nodes, but %s=%s is not one of its enabled mechanisms (%s)",
			l.Name, key, own.Mechanism, strings.Join(l.Logins.Mechanisms, ", "))
	}
	module, jaas, err := l.module(own.Mechanism, get)
	if err != nil {
		return err
	}
	if own.Mechanism == OAuthBearer {
		l.Own = own
		own.Extensions, err = readExtensions(withOAuthPrefix(get), cmp.Or(module, &Module{}))
		if err != nil {
			l.note(jaas, "an extension is not sent: "+err.Error())
		}
		if own.Provider, err = ReadProvider(withOAuthPrefix(get), module); err != nil || !own.Missing() {
			return err
		}
		const secret = oauthKeys + "client.credentials.client.secret"
		return keyErr(secret, "listener %s is used between nodes, so this node needs a client secret: set %s", l.Name,
			secret)
	}
	if module != nil {
		own.User, own.Password = string(module.Get("username")), module.Get("password")
	}
	if own.User == "" || own.Password == "" {
		return keyErr(jaas,
			"listener %s is used between nodes, so %s must include this node's username=\"…\" password=\"…\"", l.Name,
			jaas)
	}
	l.Own = own
	if own.Mechanism == Plain && !l.Logins.Fits(own.User, own.Password) {
		l.note(jaas, "this node authenticates to other nodes as "+own.User+", but its password does not match user_"+
			own.User+": nodes with the same configuration will reject it")
	}
	return nil
}

// jaasConfigKey is the property that defines the login modules for all listeners and mechanisms.
const jaasConfigKey = "sasl.jaas.config"

// module returns the login module of a mechanism, or nil. It also returns the key that defines the module, or that
// should define it.
func (l *Listener) module(mechanism string, get Lookup) (m *Module, key string, err error) {
	key = strings.ToLower(mechanism) + "." + jaasConfigKey
	text, ok := get(key)
	shown := config.ListenerPrefix(l.Name) + key
	if !ok {
		if text, ok = get(jaasConfigKey); !ok {
			return nil, shown, nil
		}
		shown = jaasConfigKey
	}
	modules, err := ParseJaas(text)
	if err != nil {
		return nil, shown, keyErr(shown, "cannot parse %s: %w", shown, err)
	}
	class := "ScramLoginModule"
	switch mechanism {
	case Plain:
		class = "PlainLoginModule"
	case OAuthBearer:
		class = "OAuthBearerLoginModule"
	case GSSAPI:
		class = "Krb5LoginModule"
	}
	for i := range modules {
		if !strings.HasSuffix(modules[i].Class, "."+class) && modules[i].Class != class {
			continue
		}
		if m != nil {
			return nil, shown, keyErr(shown, "%s contains %s twice: merge the options into one login module", shown,
				class)
		}
		m = &modules[i]
	}
	return m, shown, nil
}
