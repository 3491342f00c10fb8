package console

import (
	"strings"

	"odradek/internal/base/input/shell"
)

// Connection specifies how the commands on the pages connect to a secured cluster. Every user can read it, so it must
// not contain secrets.
type Connection struct {
	Flags      string // CLI flags other than --bootstrap, quoted for a shell
	HasProfile bool   // Flags selects a profile, which excludes --bootstrap
	NeedsFile  bool   // the commands need the user's own client.properties instead of Flags
}

// target is the cluster of one user's commands.
type target struct {
	bootstrap string
	flags     string // quoted for a shell
	Hint      string // what the user must supply; may be empty
}

func (t target) line(c command) string { return c.line(t.bootstrap, t.flags) }

// target returns the connection flags for the commands of a session, which may be nil.
func (c *Console) target(s *session) target {
	given := c.options.Connection
	t := target{bootstrap: c.options.Bootstrap, flags: given.Flags}
	if given.HasProfile {
		t.bootstrap = ""
	}
	signedIn := s != nil && s != c.sharedSession
	switch {
	case given.NeedsFile || signedIn && s.config.Login.Tokens != nil:
		t.flags, t.Hint = "--config client.properties", "Put your TLS and SASL settings into client.properties."
	case signedIn && t.flags != "":
		t.flags += " " + shell.Join("-X", "sasl.mechanism="+s.config.Login.Mechanism, "-X", "sasl.username="+s.user)
		t.Hint = "Commands prompt for your password."
	case strings.Contains(t.flags, `:?}"`):
		t.Hint = "Shell variables replace the settings that may be secret. Set them first."
	}
	if c.options.Node != nil && strings.Contains(t.flags, "ssl.truststore.location=") {
		t.Hint += " On another machine, use your own copy of the truststore."
	} else if c.options.Node != nil && strings.Contains(t.flags, "SSL") {
		t.Hint += " For a private CA, add -X ssl.truststore.location=FILE."
	}
	return t
}
