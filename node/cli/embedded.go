package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/config"
	"odradek/internal/base/weborigin"
	"odradek/net/oauth"
	"odradek/node/admin"
	"odradek/node/metrics"
	"odradek/node/runtime"
	"odradek/node/settings"
)

// Services holds the services that run inside a node's process as its clients. The main package supplies them, so that
// the node does not depend on client code.
type Services struct {
	// Console creates the web console on admin.listener. It may be nil.
	Console func(Pages) (handler http.Handler, stop func(), err error)
	// Groups creates the lag metrics of the groups that this node coordinates. It may be nil.
	Groups func(runtime.LocalEndpoint) (groups prometheus.Collector, stop func(), err error)
	// Registry returns the schema validator for a new broker, and the function that connects it to the registry.
	// If it is nil, the node has neither.
	Registry func() (runtime.Schemas, StartRegistry)
	// Proxy starts the HTTP API for records. registry may be nil. If Proxy is nil, the node serves no such API.
	Proxy func(broker *runtime.Node, registry http.Handler) (handler http.Handler, metrics prometheus.Collector,
		stop func())
	// Mirrors starts cluster mirroring on a broker that has mirror.sources.dir. It may be nil.
	Mirrors func(*runtime.Node, runtime.LocalEndpoint, *slog.Logger) (metrics prometheus.Collector, stop func())
	// Healing starts self-healing on a broker. It may be nil.
	Healing func(*runtime.Node, *slog.Logger) (stop func())
	// Iceberg opens the store and the catalog of a broker that has iceberg.url, without a request. It may be nil.
	Iceberg func(LakeSettings) (Lake, error)
	// Resources parses a file or directory in the format of odradek apply. It may be nil.
	Resources func(path string) (CreateResources, error)
}

// Pages holds the settings of the embedded web console. Door is the listener of this node through which the console
// connects to the cluster.
type Pages struct {
	Door     runtime.LocalEndpoint
	ReadOnly bool
	Provider *oauth.CodeFlow            // the identity provider, or nil for password sign-in
	URL      string                     // console.url
	Refuse   func(*http.Request) string // returns the reason for rejecting a request, or ""
	Registry http.Handler               // the node's schema registry, with authentication; may be nil
	Log      *slog.Logger               // for the audit events of the console
	Client   ClientSettings             // for the commands that the console shows
	Node     *runtime.Node
}

// embeddedServices holds the running embedded services of a node.
type embeddedServices struct {
	console  string // the URL of the console, if any
	registry string // the URL of the schema registry, if any
	proxy    string // the URL of the HTTP API, if any
	metrics  []prometheus.Collector
	stops    []func()

	guardedRegistry http.Handler // for the console
}

func (a *embeddedServices) stop() {
	for _, stop := range a.stops {
		stop()
	}
	a.stops = nil
}

// attach connects the admin listener to the node and starts the embedded services. If one fails, it logs the error and
// the node runs without it.
func (a *embeddedServices) attach(b *Services, node *runtime.Node, adm *admin.Server, given *settings.Settings,
	cfg *config.Node, log *slog.Logger) {
	if adm == nil {
		return
	}
	adm.Troubles(node.Troubles)
	adm.Checks(node.Checks)
	setAdminAuthenticator(adm, node)
	troubles := metrics.Bounded{Collector: healthCollector{node.Assess}}
	collectors := append([]prometheus.Collector{troubles}, a.metrics...)
	brokerEndpoint, ok := node.BrokerEndpoint()
	switch {
	case b.Groups == nil:
	case !ok:
		logMissingLag(cfg, log)
	case brokerEndpoint.Login != nil && brokerEndpoint.Login.Provider == nil && brokerEndpoint.Login.Kerberos == nil &&
		errors.Is(node.Visit(brokerEndpoint.Login.User, brokerEndpoint.Login.Password, "127.0.0.1"),
			runtime.ErrVisitor): // the client would retry forever
		log.Warn("the lag of groups is not among the metrics: this node's own login is refused", "user",
			brokerEndpoint.Login.User,
			"listener", cfg.InterBroker,
			"hint", "set the user's current password in sasl.jaas.config, then restart the node")
	default:
		groups, stop, err := b.Groups(brokerEndpoint)
		if err != nil {
			log.Warn("the lag of groups is not among the metrics", "reason", err.Error())
		} else {
			collectors, a.stops = append(collectors, groups), append(a.stops, stop)
		}
	}
	adm.ClientMetrics(node.Telemetry().Handler())
	adm.Metrics(metrics.Handlers(node, collectors...))
	host, _, _ := net.SplitHostPort(adm.Addr().String())
	local := weborigin.Loopback(host)
	if b.Console == nil {
		return
	}
	endpoint, ok := node.UserEndpoint()
	mode, off := consoleMode(given.Process("console.mode"), local, &endpoint)
	if !ok {
		off = "this node is only a controller; open the console on a broker"
	}
	if off != "" {
		adm.Console(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, off, http.StatusNotFound) }))
		return
	}
	modeIsSet := given.Process("console.mode") != ""
	var pages http.Handler
	var stop func()
	provider, err := codeFlow(given, &endpoint)
	if err == nil {
		pages, stop, err = b.Console(Pages{endpoint, mode == "read", provider, given.Process("console.url"),
			func(r *http.Request) string { return consoleRejectionReason(r, node, &endpoint, local, modeIsSet) },
			a.guardedRegistry, log, clientSettings(&endpoint, cfg, given.Entries()), node})
	}
	if err != nil {
		log.Warn("there is no console", "reason", err.Error())
		return
	}
	if len(endpoint.Mechanisms) > 0 {
		adm.ConsoleHasLogins()
	}
	adm.Console(pages)
	a.console, a.stops = adm.URL(), append(a.stops, stop)
}

// consoleMode returns the console's access mode, or the reason why it is disabled.
func consoleMode(mode string, local bool, endpoint *runtime.LocalEndpoint) (allowed, off string) {
	const elsewhere = "; to run the console on your own machine, use odradek console --bootstrap HOST:PORT"
	switch {
	case mode == "off":
		return "", "the console is disabled by console.mode=off" + elsewhere
	case endpoint.ByLeaf:
		return "", "this cluster authenticates clients by TLS certificate, which the node's console does not support" +
			elsewhere + " with --config client.properties"
	case mode == "" && !local: // otherwise any metrics scraper could read all records
		return "", "the console is disabled because other machines can reach this address; to enable it, set " +
			"console.mode=read or console.mode=write" + elsewhere
	case mode == "":
		return "write", ""
	}
	return mode, ""
}

// consoleRejectionReason returns the reason why the console rejects a request, or "".
func consoleRejectionReason(
	r *http.Request, node *runtime.Node, endpoint *runtime.LocalEndpoint, local, modeIsSet bool,
) string {
	const elsewhere = "use odradek console --bootstrap HOST:PORT --config client.properties on your own machine"
	if local && !modeIsSet && !weborigin.Direct(r) {
		return "this request came through a proxy, but the console accepts only local requests by default; to allow " +
			"it, set console.mode=read or console.mode=write on the node"
	}
	if len(endpoint.Mechanisms) == 0 {
		return ""
	}
	if !local && r.TLS == nil {
		return "passwords would be sent unencrypted: use https://, which needs TLS on a Kafka listener or " +
			"admin.ssl=true, or " + elsewhere
	}
	for acl := range node.Image().ACLs() {
		if acl.Host != "*" { // the broker would see the host of this console, not the browser's
			return fmt.Sprintf("the cluster has an ACL for the host %s, and the broker cannot see your address "+
				"through this console: %s", acl.Host, elsewhere)
		}
	}
	return ""
}

// hostNames returns the names under which browsers may reach an HTTP listener of the node without credentials.
func hostNames(address string, cfg *config.Node, given *settings.Settings) []string {
	names := []string{given.Process("console.hosts"), given.Process("console.url"), cfg.Registry.AdvertisedURL}
	if !weborigin.Loopback(address) {
		machine, _ := os.Hostname()
		names = append(names, machine, address)
		for _, l := range slices.Concat(cfg.Advertised, cfg.Listeners) {
			names = append(names, l.Host)
		}
	}
	return parseHosts(strings.Join(names, ","))
}

// parseHosts parses a comma-separated list of host names. It strips any scheme, port and path, so that URLs can be
// pasted.
func parseHosts(list string) (out []string) {
	for one := range strings.SplitSeq(list, ",") {
		if _, address, ok := strings.Cut(one, "://"); ok {
			one = address
		}
		one, _, _ = strings.Cut(strings.TrimSpace(one), "/")
		if host, _, err := net.SplitHostPort(one); err == nil {
			one = host
		}
		if one != "" {
			out = append(out, one)
		}
	}
	return out
}

func (a *embeddedServices) startHealing(b *Services, node *runtime.Node, log *slog.Logger) {
	if b.Healing != nil && node.Config().Broker {
		a.stops = append(a.stops, b.Healing(node, log))
	}
}

// startServices starts the embedded services that do not need the admin listener.
func (s *startup) startServices(ctx context.Context, b *Services, a *embeddedServices, node *runtime.Node,
	log *slog.Logger) error {
	// The health check of compose-single.yaml relies on this order: if the registry responds, the resources exist.
	if err := s.createResources(ctx, node, log); err != nil || ctx.Err() != nil {
		return err
	}
	if err := s.serveHTTP(b, a, node, log); err != nil {
		return err
	}
	a.startMirrors(b, node, log)
	a.startHealing(b, node, log)
	return a.startTables(s.lake, node, log)
}
