package settings

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
	"odradek/node/loglevel"
)

// ProcessKeys configure the process that hosts a node. The core never sees them, and DescribeConfigs does not return
// them.
var ProcessKeys = []config.Key{
	{Name: "admin.ssl", Type: config.String, Valid: []string{"", "false", "true"},
		Doc: config.HTTPSDoc("admin.listener") + " With true, the certificate comes from " +
			"admin.ssl.keystore.location, or else from ssl.keystore.location."},
	{Name: "admin.ssl.keystore.location", Type: config.String,
		Doc: "Path of a PEM file with a separate private key and certificate for admin.listener."},
	{Name: "admin.token.file", Type: config.String,
		Doc: "Path of a file with a bearer token. Clients that present the token can access all endpoints of " +
			"admin.listener."},
	{Name: "console.hosts", Type: config.List,
		Doc: "Host names, in addition to the node's own, under which browsers can reach the console, the schema " +
			"registry and the HTTP API without credentials."},
	{Name: "console.mode", Type: config.String, Valid: []string{"", "off", "read", "write"},
		Doc: "Access mode of the web console on admin.listener: off, read (read-only) or write. If empty, the mode " +
			"is write on a loopback address and off on other addresses."},
	{Name: "console.oidc.audience", Type: config.String,
		Doc: "Audience that the console requests for access tokens. Providers such as Auth0 require it."},
	{Name: "console.oidc.client.id", Type: config.String,
		Doc: "Client ID of the console at the OAUTHBEARER identity provider. It enables single sign-on with OpenID " +
			"Connect (OIDC)."},
	{Name: "console.oidc.client.secret.file", Type: config.String,
		Doc: "Path of a file with the console's OIDC client secret. If empty, the console is a public client."},
	{Name: "console.oidc.scope", Type: config.String, Default: "openid",
		Doc: "OIDC scopes that the console requests, separated by spaces."},
	{Name: "console.url", Type: config.String,
		Doc: "External URL of the console when it is behind a reverse proxy. If empty, the console uses the URL of " +
			"each request."},
	{Name: "log.format", Type: config.String, Default: "text", Valid: []string{"text", "json"},
		Doc: "Format of the node's log output."},
	{Name: "log.level", Type: config.String, Default: "INFO",
		Doc: "Log levels at startup: the root level and LOGGER=LEVEL pairs, such as WARN,odradek.group=DEBUG."},
	{Name: "recorder.max.bytes", Type: config.Long, Default: "268435456", Max: 4 << 30,
		Doc: "Size in bytes of the flight recorder's ring buffer on disk, at least 1048576. 0 disables the flight " +
			"recorder."},
	{Name: "recorder.path", Type: config.String,
		Doc: "Directory for flight recordings. If empty, the node uses the path of the first log directory with the " +
			"suffix .recording. Under systemd, it uses the unit's state directory if that path is not writable."},
	{Name: "recorder.state.max.bytes", Type: config.Long, Default: "2097152", Max: 8 << 20,
		Doc: "Maximum size in bytes of a snapshot of the node's state in a flight recording. The node pauses while " +
			"it takes a snapshot."},
	{Name: "recorder.users", Type: config.Bool, Default: "false",
		Doc: "Whether flight recordings contain user names. With false, the names are masked."},
}

func isProcessKey(name string) bool {
	return slices.ContainsFunc(ProcessKeys, func(k config.Key) bool { return k.Name == name })
}

// Process returns the value of one of the ProcessKeys.
func (s *Settings) Process(name string) string {
	for _, g := range slices.Backward(s.Given) {
		if g.Key == name {
			return g.Value
		}
	}
	for _, k := range ProcessKeys {
		if k.Name == name {
			return k.Default
		}
	}
	return ""
}

func (s *Settings) checkProcess() error {
	for _, k := range ProcessKeys {
		if value := s.Process(k.Name); k.Valid != nil && !slices.Contains(k.Valid, value) {
			want := strings.TrimPrefix(strings.Join(k.Valid, ", "), ", ")
			return fmt.Errorf("%s: invalid value %s=%s; expected one of %s", s.Origin(k.Name), k.Name,
				config.Legible(value), want)
		}
	}
	if _, err := loglevel.Parse(s.Process("log.level")); err != nil {
		return fmt.Errorf("%s: log.level: %w", s.Origin("log.level"), err)
	}
	_, err := s.Recorder("")
	return err
}

// byHostname is the node.id value that derives the ID from the host name, as for the pods of a StatefulSet.
const byHostname = "hostname"

// resolveNodeID replaces node.id=hostname with the number at the end of the host name. For example, odradek-0 becomes
// node 0.
func (s *Settings) resolveNodeID(hostname func() (string, error)) error {
	for i := range s.Given {
		g := &s.Given[i]
		if g.Key != "node.id" || g.Value != byHostname {
			continue
		}
		host, err := hostname()
		if err != nil {
			return fmt.Errorf("%s: node.id=hostname: %w", g.Origin, err)
		}
		name, _, _ := strings.Cut(host, ".")
		digits := name[len(strings.TrimRight(name, "0123456789")):]
		id, err := strconv.ParseInt(digits, 10, 32)
		if err != nil {
			return fmt.Errorf("%s: node.id=hostname needs a host name that ends in a number, such as odradek-0, but "+
				"the host name is %s; set node.id to a number", g.Origin, name)
		}
		g.Value, g.Origin = strconv.FormatInt(id, 10), g.Origin+" (hostname)"
	}
	return nil
}
