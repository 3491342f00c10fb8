package cli

import (
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync/atomic"

	"odradek/core/config"
	"odradek/internal/base/system"
	"odradek/node/httpapi"
	"odradek/node/runtime"
	"odradek/node/settings"
)

// startup holds the validated settings with which a node starts, except for its log directories.
type startup struct {
	options  runtime.Options
	admin    adminSetup
	registry registryListener
	proxy    *httpapi.Endpoint // nil if the node does not serve the HTTP API
	lake     Lake              // nil if the node writes no Iceberg tables

	resources CreateResources // nil if the node creates none at its start
	// applying is set until the resources exist. A client must not create one of their topics with default settings.
	applying *atomic.Bool
}

// validate checks the flags and the settings of the process, and reads the files that they name. serve and doctor both
// call it. Checks of the broker properties and the log directories belong in runtime.Validate.
func (f *serveFlags) validate(given *settings.Settings, cfg *config.Node, log *slog.Logger) (s startup, errs []error) {
	check := func(err error) {
		if err != nil {
			errs = append(errs, err)
		}
	}
	check(system.KeepsLogs())
	var err error
	s.admin, err = readAdmin(cfg, given)
	check(err)
	s.registry, err = readRegistry(cfg, given, log)
	check(err)
	s.proxy, err = readProxy(cfg, given, log)
	check(err)
	if s.options, err = f.options(given, cfg, log); err != nil {
		check(UsageError{err})
	}
	s.lake, err = f.beside.openLake(cfg, given)
	if err != nil {
		check(UsageError{err})
	}
	s.resources, err = f.beside.readApplyFile(cfg, given)
	check(err)
	check(settings.CheckDistinct(cfg.Directories()))
	check(checkPorts(s.listenAddresses(cfg)))
	return s, errs
}

// listenAddress is an address that a node binds.
type listenAddress struct {
	name       string // for error messages
	host, port string
}

const adminListener = "admin.listener"

// httpAddress returns the address of an HTTP listener, or nothing if the listener is disabled.
func httpAddress(key, address string) []listenAddress {
	if host, port, err := net.SplitHostPort(address); err == nil {
		return []listenAddress{{key, host, port}}
	}
	return nil
}

func (s *startup) listenAddresses(cfg *config.Node) []listenAddress {
	out := slices.Concat(httpAddress(adminListener, cfg.AdminListener), s.registry.addresses())
	if s.proxy != nil {
		out = append(out, httpAddress(config.HTTPProxyListenerKey, s.proxy.Address())...)
	}
	for _, l := range slices.Concat(cfg.Controllers, cfg.Listeners) {
		out = append(out, listenAddress{"listener " + l.Name, l.Host, strconv.Itoa(int(l.Port))})
	}
	return out
}

// checkPorts rejects two listeners of one node that need the same port.
func checkPorts(all []listenAddress) error {
	wildcard := func(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
	for i, a := range all {
		for _, b := range all[:i] {
			if a.port == b.port && a.port != "0" && (a.host == b.host || wildcard(a.host) || wildcard(b.host)) {
				return fmt.Errorf("%s and %s both use port %s; choose another port for one of them", b.name, a.name,
					a.port)
			}
		}
	}
	return nil
}
