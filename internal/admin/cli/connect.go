package cli

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/base/system"
)

// connect makes a client. Nothing is dialled yet.
func (f *common) connect(cmd *cobra.Command) (*session, error) {
	if err := f.output.check(); err != nil {
		return nil, err
	}
	files := clientFiles(cmd)
	name, chosen, err := f.selectedProfile(cmd, len(files) > 0)
	if err != nil {
		return nil, err
	}
	if chosen.Config != "" {
		files = [][2]string{{profileSource + name + ", file", chosen.Config}}
	}
	read, err := settingsFiles(cmd, files)
	if err != nil {
		return nil, err
	}
	if chosen.Bootstrap != "" { // it counts before that of its file
		if err := cmd.Flags().Lookup("bootstrap").Value.Set(chosen.Bootstrap); err != nil {
			return nil, err
		}
		f.bootstrap = chosen.Bootstrap
	}
	cfg, err := read.parse(cmd, f.settings, name, chosen)
	if err != nil {
		return nil, err
	}
	s := &session{cmd: cmd, config: cfg, output: f.output, profileRegistry: chosen.Registry}
	if name != "" {
		s.printProfile(name)
	}
	if len(read.ignored) > 0 {
		s.say("odradek: ignoring client properties that this command does not use: %s",
			strings.Join(read.ignored, ", "))
	}
	c := &cfg.client
	c.Bootstrap = f.bootstrap
	if err := f.setTimeouts(cmd, cfg); err != nil {
		return nil, err
	}
	cfg.askPassword, cfg.passwordFile = f.passwordOf, f.password != ""
	if err := cfg.secure(read.sources); err != nil {
		return nil, usage{read.sources.Annotate(err, "sasl.mechanism", "security.protocol")}
	}
	if cfg.passwordFile && c.Login == nil {
		return nil, usagef("--password-file requires SASL authentication: set security.protocol=SASL_SSL, " +
			"sasl.mechanism and sasl.username with --config or -X; to set a user's password, use odradek user add " +
			"--new-password-file")
	}
	first := &firstContact{s: s, left: map[string]bool{}, source: read.sources[bootstrapKey]}
	for address := range strings.SplitSeq(f.bootstrap, ",") {
		first.left[strings.TrimSpace(address)] = true
	}
	c.Dial = first.dial
	c.Refused = func(err error) {
		if s.giveUp != nil {
			s.giveUp(err)
		}
	}
	if s.client, err = clientlib.New(*c); err != nil {
		return nil, usage{read.sources.Annotate(err, bootstrapKey)}
	}
	return s, nil
}

// setTimeouts applies --timeout, and divides it among the bootstrap addresses.
func (f *common) setTimeouts(cmd *cobra.Command, cfg *clientConfig) error {
	c := &cfg.client
	if c.Timeout == 0 || cmd.Flags().Changed("timeout") {
		c.Timeout = f.timeout
	}
	cfg.within(c.Timeout, cmd.Flags().Changed("timeout"))
	if c.Timeout != 0 && c.Timeout < time.Millisecond {
		return usagef("invalid --timeout %v: the minimum is 1ms", c.Timeout)
	}
	if several := strings.Count(f.bootstrap, ","); several > 0 && c.Connection.ConnectTimeout == 0 && c.Timeout > 0 {
		share := c.Timeout / time.Duration(several+2) // one that does not answer is to leave time for the others
		c.Connection.ConnectTimeout = max(min(defaultTimeout, share), time.Millisecond)
	}
	return nil
}

// dialBroker opens the connections of commands. Tests replace it to observe requests.
var dialBroker = new(net.Dialer).DialContext

// firstContact ends a command at once when every broker that it was given refuses: waiting for one to come is for applications.
type firstContact struct {
	s    *session
	mu   sync.Mutex
	left map[string]bool // addresses of --bootstrap of which nothing is known
	met  bool

	source string // Where the addresses were set; empty for the default.
}

func (f *firstContact) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := dialBroker(ctx, "tcp", address)
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		f.met = true
		return conn, nil
	}
	var unknown *net.DNSError
	if system.Refused(err) || errors.As(err, &unknown) && unknown.IsNotFound {
		delete(f.left, address)
	}
	if !f.met && len(f.left) == 0 && f.s.giveUp != nil && !f.s.waits {
		hint := "is the broker running at that address? Start one with odradek serve, or specify another with " +
			"--bootstrap HOST:PORT"
		if why := startupReason(ctx, address, defaultAdmin); why != "" {
			hint = why
		}
		if f.source != "" && f.source != "--bootstrap" {
			hint += " (the address is set by " + f.source + ")"
		}
		f.s.giveUp(&proto.Error{Op: "connecting", Partition: -1, Cause: errors.Join(proto.ErrUnreachable), Hint: err.Error() + "; " + hint})
	}
	return nil, err
}
