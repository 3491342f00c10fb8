package settings

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/config"
)

// ProcessKeys concern the process around a node, not what it decides: the core never sees them, nor does DescribeConfigs tell them.
var ProcessKeys = []config.Key{
	{Name: "admin.ssl", Type: config.String, Default: "false", Valid: []string{"false", "true"},
		Doc: "Whether admin.listener speaks TLS, with the node's ssl.keystore.location."},
	{Name: "admin.ssl.keystore.location", Type: config.String, Doc: "Another key and certificate for it, in PEM."},
	{Name: "admin.token.file", Type: config.String,
		Doc: "File with a token for which other machines get everything at admin.listener."},
	{Name: "console.hosts", Type: config.List, Doc: "Names, beside those of loopback, by which browsers may ask a loopback admin.listener."},
	{Name: "console.mode", Type: config.String, Valid: []string{"", "off", "read", "write"},
		Doc: "What the console at admin.listener allows; empty: write on loopback, off elsewhere."},
	{Name: "console.oidc.client.id", Type: config.String,
		Doc: "The console's name at the identity provider of OAUTHBEARER, where people then log in."},
	{Name: "console.oidc.client.secret.file", Type: config.String, Doc: "File with its secret; empty: it is a public client."},
	{Name: "console.oidc.scope", Type: config.String, Default: "openid", Doc: "That it asks for, with blanks between."},
	{Name: "console.url", Type: config.String, Doc: "By which browsers reach the console behind a proxy; empty: as they ask."},
	{Name: "log.format", Type: config.String, Default: "text", Valid: []string{"text", "json"}, Doc: "How log lines are written."},
	{Name: "recorder.max.bytes", Type: config.Long, Default: "268435456", Max: 4 << 30,
		Doc: "Size of the flight recorder's ring, 1048576 at least; 0: nothing is recorded."},
	{Name: "recorder.path", Type: config.String, Doc: "Its folder; empty: beside the first log directory, with the ending .recording."},
	{Name: "recorder.state.max.bytes", Type: config.Long, Default: "2097152", Max: 8 << 20,
		Doc: "The largest state that is recorded. The node stands still while it writes one."},
	{Name: "recorder.users", Type: config.Bool, Default: "false", Doc: "Whether names of users are recorded."},
}

func ofProcess(name string) bool {
	return slices.ContainsFunc(ProcessKeys, func(k config.Key) bool { return k.Name == name })
}

// Process is the value of one of ProcessKeys.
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
			return fmt.Errorf("%s: %s=%s: want one of %s", s.Origin(k.Name), k.Name, config.Legible(value), want)
		}
	}
	_, err := s.Recorder("")
	return err
}

// byHostname is the value of node.id that takes the number from the host's name, as pods of a StatefulSet have it.
const byHostname = "hostname"

// numberNode puts the number at the end of the host's name where node.id=hostname was given. odradek-0 is node 0.
func (s *Settings) numberNode(hostname func() (string, error)) error {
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
			return fmt.Errorf("%s: node.id=hostname: the host name %s does not end in a number such as odradek-0: give node.id itself", g.Origin, name)
		}
		g.Value, g.Origin = strconv.FormatInt(id, 10), g.Origin+" (hostname)"
	}
	return nil
}
