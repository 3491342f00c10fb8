package cli

import (
	"log/slog"

	"odradek/core/config"
	"odradek/node/httpapi"
	"odradek/node/runtime"
	"odradek/node/settings"
)

// readProxy validates the settings of the HTTP API. It returns nil if the node does not serve it.
func readProxy(cfg *config.Node, given *settings.Settings, log *slog.Logger) (*httpapi.Endpoint, error) {
	if cfg.HTTPProxy.Listener == "" || !cfg.Broker {
		return nil, nil
	}
	endpoint, err := httpapi.New(httpapi.Options{Name: "http.proxy", Address: cfg.HTTPProxy.Listener,
		TLS: cfg.HTTPProxy.TLS, Hosts: hostNames(cfg.HTTPProxy.Listener, cfg, given), Log: log},
		cfg, given.Entries())
	if err != nil {
		return nil, UsageError{err}
	}
	return endpoint, nil
}

// listenHTTP binds the listeners of the HTTP API and the schema registry. Call closeHTTP even if it fails.
func (s *startup) listenHTTP(b *Services, o *runtime.Options) error {
	if b.Proxy == nil {
		s.proxy = nil
	}
	if s.proxy != nil {
		if err := s.proxy.Listen(); err != nil {
			return err
		}
	}
	return s.registry.listen(b, o)
}

// serveHTTP starts the schema registry and the HTTP API of a running node.
func (s *startup) serveHTTP(b *Services, a *embeddedServices, node *runtime.Node, log *slog.Logger) error {
	registry, err := s.registry.launch(a, node, log)
	if err != nil || s.proxy == nil {
		return err
	}
	handler, metrics, stop := b.Proxy(node, registry)
	a.metrics = append(a.metrics, metrics)
	s.proxy.Serve(node, handler)
	// The proxy stops first, because its requests use the registry.
	a.proxy, a.stops = s.proxy.URL(), append([]func(){s.proxy.Close, stop}, a.stops...)
	return nil
}

func (s *startup) closeHTTP() {
	s.proxy.Close()
	s.registry.endpoint.Close()
}
