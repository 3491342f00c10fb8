package cli

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/core/config"
	"odradek/disk/vfs/osfs"
	"odradek/internal/base/system"
	"odradek/node/doctor"
	"odradek/node/runtime"
	"odradek/node/settings"
)

// dryRun returns the reasons for which serve would not start. It runs serve's validation, and probes the directories
// and addresses that serve would create and bind.
func (f *serveFlags) dryRun(given *settings.Settings, cfg *config.Node) []error {
	s, errs := f.validate(given, cfg, slog.New(slog.DiscardHandler))
	dirs := cfg.Directories()
	for i, dir := range dirs {
		if err := probeDir(dir); err == nil {
			s.options.FS, s.options.Paths = append(s.options.FS, osfs.New(dir)), append(s.options.Paths, dir)
		} else if i == 0 { // serve tolerates the failure of any directory except the first
			errs = append(errs, fmt.Errorf("log directory %s: %w", dir, err))
			break
		}
	}
	errs = append(errs, runtime.Validate(s.options)...)
	_, err := os.Stat(filepath.Join(dirs[0], "meta.properties"))
	mayBeRunning := !errors.Is(err, os.ErrNotExist)
	for _, address := range s.listenAddresses(cfg) {
		if err := probeAddress(address, mayBeRunning); err != nil {
			errs = append(errs, err)
		}
	}
	return errs
}

// preview implements serve --dry-run.
func (f *serveFlags) preview(cmd *cobra.Command) error {
	given, cfg, err := f.gather()
	if err != nil {
		return UsageError{err}
	}
	if err := errors.Join(f.dryRun(given, cfg)...); err != nil {
		return err
	}
	cmd.PrintErrf("dry run: would start node %d with %s\n", cfg.NodeID, strings.Join(cfg.Directories(), ", "))
	if f.quorum.discard {
		cmd.PrintErrln("dry run: would allow the node to set its metadata log aside and copy the cluster's metadata")
	}
	if f.quorum.acceptLoss {
		cmd.PrintErrln("dry run: would allow the node to vote, lead and truncate even if that loses committed data; " +
			"odradek cluster diagnose shows what would be lost")
	}
	return nil
}

// probeDir reports whether this user can create a directory, or write to it if it exists.
func probeDir(dir string) error {
	info, err := os.Stat(dir)
	_, errLink := os.Lstat(dir) // a dangling symbolic link cannot be created
	switch parent := filepath.Dir(dir); {
	case errors.Is(errLink, os.ErrNotExist) && parent != dir:
		return probeDir(parent)
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", dir)
	}
	if err := system.Writable(dir); err != nil {
		return fmt.Errorf("the current user cannot write to %s: %w", dir, err)
	}
	return nil
}

// firstUnprivilegedPort is the lowest port that any user can bind on most systems.
const firstUnprivilegedPort = 1024

// probeAddress binds an address and releases it. If this node, or the Kafka broker that it replaces, may be running,
// the port is expected to be in use. The probe then binds a free port on the same host instead, unless the configured
// port is privileged.
func probeAddress(a listenAddress, mayBeRunning bool) error {
	if port, err := strconv.ParseUint(a.port, 10, 16); mayBeRunning && err == nil && port >= firstUnprivilegedPort {
		a.port = "0"
	}
	l, err := net.Listen("tcp", net.JoinHostPort(a.host, a.port))
	switch {
	case err == nil:
		return l.Close()
	case mayBeRunning && system.AddressInUse(err):
		return nil
	case a.name == adminListener:
		return adminBindError(err)
	}
	return runtime.ExplainBind(fmt.Errorf("%s: %w", a.name, err))
}

// withRejections appends a finding for each startup error that the list does not report yet.
func withRejections(list []doctor.Finding, errs []error) []doctor.Finding {
	for _, err := range errs {
		_, cause, _ := strings.Cut(err.Error(), ": ") // other findings name the resource differently
		reported := func(f doctor.Finding) bool {
			return !f.Well && f.Check != "startup" && cause != "" && strings.HasSuffix(f.Found, ": "+cause)
		}
		if !slices.ContainsFunc(list, reported) {
			list = append(list, doctor.Finding{Check: "startup", Found: "serve would not start: " + err.Error(),
				Do: "odradek config show --given --origin    # shows where each property is set"})
		}
	}
	return list
}
