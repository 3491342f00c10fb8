package cli

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/node/httpapi"
	"odradek/node/runtime"
	"odradek/node/settings"
)

// StartRegistry starts the schema registry of a running broker.
type StartRegistry func(*runtime.Node, *slog.Logger) (Registry, error)

// Registry is a running schema registry. On a node without a registry listener, it only supports broker-side schema
// validation, and has no Handler and no Metrics.
type Registry struct {
	Handler http.Handler
	Metrics prometheus.Collector
	Stop    func()

	Validation prometheus.Collector // the metrics of schema validation, which work without the listener
}

// registryListener is the HTTP listener of the schema registry.
type registryListener struct {
	endpoint *httpapi.Endpoint // nil if the node does not serve the registry
	optional bool              // the listener is enabled only by default, so a failure is only a warning
	starter  StartRegistry
}

// readRegistry validates the registry's settings. A node that is only a controller ignores them, so that all nodes can
// share a configuration file.
func readRegistry(cfg *config.Node, given *settings.Settings, log *slog.Logger) (r registryListener, err error) {
	if cfg.Registry.Listener == "" || !cfg.Broker {
		return r, nil
	}
	r.optional = given.Origin(config.RegistryListenerKey) == settings.Embedded
	r.endpoint, err = httpapi.New(httpapi.Options{Name: "schema.registry", Address: cfg.Registry.Listener,
		TLS: cfg.Registry.TLS, Hosts: hostNames(cfg.Registry.Listener, cfg, given), Log: log},
		cfg, given.Entries())
	if missing := runtime.CheckBrokerEndpoint(cfg, given.Entries()); err == nil && missing != nil {
		err = fmt.Errorf("%s: %w", config.RegistryListenerKey, missing)
	}
	if err = r.tolerate(err, log); err != nil {
		return r, UsageError{err}
	}
	return r, nil
}

// addresses returns the address that must be free for the node to start, if there is one.
func (r *registryListener) addresses() []listenAddress {
	if r.endpoint == nil || r.optional {
		return nil
	}
	return httpAddress(config.RegistryListenerKey, r.endpoint.Address())
}

// tolerate handles a registry error. If the registry is enabled only by default, tolerate logs the error, disables the
// registry and returns nil. If the user configured the registry, it returns the error.
func (r *registryListener) tolerate(err error, log *slog.Logger) error {
	if err == nil || !r.optional {
		return err
	}
	log.Warn("schema-registry-disabled", "reason", err.Error())
	r.endpoint.Close()
	r.endpoint = nil
	return nil
}

// listen binds the listener before the node starts, so that the node advertises only an address that it has bound.
func (r *registryListener) listen(b *Services, o *runtime.Options) error {
	if b.Registry == nil {
		r.endpoint = nil
	} else {
		o.Schemas, r.starter = b.Registry()
	}
	if r.endpoint != nil {
		if err := r.tolerate(r.endpoint.Listen(), o.Log); err != nil {
			return err
		}
	}
	if r.endpoint != nil {
		o.Config = append(o.Config, contract.KeyValue{Key: config.RegistryListenerKey, Value: r.endpoint.Address()})
		if r.endpoint.NeedsTLS() { // the advertised URL then begins with https
			o.Config = append(o.Config, contract.KeyValue{Key: "schema.registry.ssl", Value: "true"})
		}
	} else if r.optional {
		o.Config = slices.DeleteFunc(o.Config,
			func(e contract.KeyValue) bool { return e.Key == config.RegistryListenerKey })
	}
	return nil
}

// launch starts schema validation on a running broker. It returns the registry's handler, if the node serves it.
func (r *registryListener) launch(a *embeddedServices, node *runtime.Node, log *slog.Logger) (http.Handler, error) {
	if r.starter == nil || !node.Config().Broker {
		return nil, nil
	}
	registry, err := r.starter(node, log)
	switch {
	case err != nil && r.endpoint == nil:
		return nil, nil // only producers to validated topics are affected, and they receive the error
	case err != nil:
		return nil, r.tolerate(fmt.Errorf("%s: %w", config.RegistryListenerKey, err), log)
	case r.endpoint != nil:
		r.endpoint.Serve(node, registry.Handler)
		a.guardedRegistry = r.endpoint.Guard(node, registry.Handler)
		a.registry, a.metrics = r.endpoint.URL(), append(a.metrics, registry.Metrics)
	}
	if registry.Validation != nil {
		a.metrics = append(a.metrics, registry.Validation)
	}
	a.stops = append(a.stops, r.endpoint.Close, registry.Stop)
	return registry.Handler, nil
}
