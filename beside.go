package main

import (
	"log/slog"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/clientlib"
	client "odradek/clientlib/cli"
	"odradek/clientlib/console"
	"odradek/clientlib/httpproxy"
	"odradek/clientlib/lag"
	"odradek/clientlib/registry"
	"odradek/clientlib/registry/validation"
	"odradek/internal/mirroring/host"
	node "odradek/node/cli"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

// beside holds the services that run inside a node's process and connect to it as clients.
var beside = node.Beside{Console: consoleOf, Groups: groupsOf, Registry: registryOf, Proxy: proxyOf,
	Mirrors: mirrorsOf}

func through(d *runtime.Door) clientlib.Config {
	return clientlib.Config{Bootstrap: d.Address, Login: d.Login, Dial: d.Dial}
}

func consoleOf(p node.Pages) (http.Handler, func(), error) {
	cfg := through(&p.Door)
	cfg.ClientID = "odradek-console"
	options := console.Options{Cluster: cfg, Mechanisms: p.Door.Mechanisms, ReadOnly: p.ReadOnly,
		Provider: p.Provider, URL: p.URL, Bootstrap: p.Door.Address, Refuse: p.Refuse, Log: p.Log}
	if p.Registry != nil { // the node may be unable to reach its advertised URL, or to verify its own certificate
		options.Registry.URL, options.Registry.HTTPClient = "http://localhost", httpapi.LocalClient(p.Registry)
	}
	c, err := console.New(options)
	if err != nil {
		return nil, nil, err
	}
	return c, c.Close, nil
}

func groupsOf(d runtime.Door) (prometheus.Collector, func(), error) {
	cfg := through(&d)
	cfg.ClientID = "odradek-lag"
	client, err := clientlib.New(cfg)
	if err != nil {
		return nil, nil, err
	}
	ours := func(g *clientlib.ListedGroup) bool {
		return g.Coordinator == d.NodeID && g.Type != clientlib.ShareGroupType
	}
	return lag.NewCollector(lag.New(client, ours)), client.Close, nil
}

func registryOf() (runtime.Schemas, node.StartRegistry) {
	validator := new(validation.Validator)
	return validator, func(broker *runtime.Node, log *slog.Logger) (node.Registry, error) {
		store, err := registry.NewStore(broker, log)
		if validator.Attach(store, err); err != nil {
			return node.Registry{}, err
		}
		if broker.Config().Registry.Listener == "" {
			return node.Registry{Stop: store.Close, Validation: validator.Metrics()}, nil
		}
		server := registry.NewServer(store)
		return node.Registry{Handler: server, Metrics: server.Metrics(), Stop: store.Close,
			Validation: validator.Metrics()}, nil
	}
}

func proxyOf(broker *runtime.Node, schemas http.Handler) (http.Handler, prometheus.Collector, func()) {
	proxy := httpproxy.New(broker, schemas)
	return proxy, proxy.Metrics(), proxy.Close
}

func mirrorsOf(broker *runtime.Node, door runtime.Door, log *slog.Logger) (prometheus.Collector, func()) {
	service := host.Start(host.Broker{Config: broker.Config(), Image: broker.Image, Client: through(&door),
		ReadSource: client.ReadClientFile, Log: log})
	broker.SetMirrorAnnotator(service.Annotate)
	return mirrorMetrics{service}, service.Stop
}
