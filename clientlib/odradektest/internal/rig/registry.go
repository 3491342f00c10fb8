package rig

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"

	"odradek/core/config"
	"odradek/internal/services/registry"
	"odradek/internal/services/registry/validation"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

// registryInMemory is the address of the schema registry on the in-memory network.
const registryInMemory = "registry.invalid:8081"

// registryFront is the single schema registry address of the cluster. Like a load balancer, it passes each request to a
// running broker, so the URL keeps working when a test stops brokers.
type registryFront struct {
	address   string
	server    *http.Server
	transport *http.Transport
}

// nodeRegistry is the schema registry of one running broker.
type nodeRegistry struct {
	store   *registry.Store
	handler http.Handler
}

// openRegistry opens the cluster's schema registry address. Call it after the brokers are in c.nodes, and before they
// start.
func (c *Cluster) openRegistry() error {
	brokers := c.brokers()
	front := &registryFront{address: registryInMemory}
	front.server = &http.Server{ReadHeaderTimeout: Timeout,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			for _, n := range brokers {
				if running := n.registry.Load(); running != nil && n.serving() != nil {
					running.handler.ServeHTTP(w, r)
					return
				}
			}
			httpapi.WriteError(w, http.StatusServiceUnavailable, "No broker of the test cluster is running.")
		})}
	front.server.ConnState = func(_ net.Conn, state http.ConnState) { // no goroutine may outlive a synctest bubble
		switch state {
		case http.StateNew:
			c.running.Add(1)
		case http.StateClosed:
			c.running.Done()
		}
	}
	front.transport = &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return c.network.dial(ctx, clientNodeID, registryInMemory)
	}}
	c.registry = front
	inMemory, err := c.network.listen(clientNodeID, registryInMemory)
	if err != nil {
		return err
	}
	c.running.Go(func() { _ = front.server.Serve(inMemory) })
	if c.options.InMemory {
		return nil
	}
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	front.address = socket.Addr().String()
	c.running.Go(func() { _ = front.server.Serve(socket) })
	return nil
}

func (c *Cluster) closeRegistry() {
	if c.registry != nil {
		_ = c.registry.server.Close()
		c.registry.transport.CloseIdleConnections()
	}
}

// Registry returns the URL of the schema registry, and an HTTP client that reaches it without a socket.
func (c *Cluster) Registry() (url string, client *http.Client, err error) {
	if c.registry == nil {
		return "", nil, errors.New("the schema registry is not enabled: pass odradektest.Registry() to Start")
	}
	return "http://" + c.registry.address, &http.Client{Transport: c.registry.transport}, nil
}

// startRegistry starts schema validation, and the REST API if the cluster has a registry.
func (n *node) startRegistry(broker *runtime.Node, validator *validation.Validator) error {
	if n.id == Controller {
		return nil
	}
	log, cfg := slog.New(nodeLog{n}), broker.Config()
	store, err := registry.NewStore(broker, log)
	validator.Attach(store, err)
	if n.c.registry == nil {
		if err == nil {
			n.registry.Store(&nodeRegistry{store: store})
		}
		return nil
	}
	if err != nil {
		return err
	}
	var entries []config.Entry
	for _, setting := range n.c.settings(n) {
		entries = append(entries, config.Entry{Key: setting.Key, Value: setting.Value})
	}
	endpoint, err := httpapi.New(httpapi.Options{Name: "schema.registry", Address: n.c.registry.address, Log: log},
		cfg, entries)
	if err != nil {
		return err
	}
	n.registry.Store(&nodeRegistry{store, endpoint.Guard(broker, registry.NewServer(store))})
	return nil
}

func (n *node) stopRegistry() {
	if running := n.registry.Swap(nil); running != nil {
		running.store.Close()
	}
}
