package odradektest

import (
	"context"
	"net/http"

	"odradek/clientlib/odradektest/internal/rig"
)

// Registry also starts the schema registry, on a free port. Fault rules do not match the registry's own requests, but
// stopped brokers and full disks affect it.
func Registry() Option { return option(func(o *rig.Options) { o.Registry = true }) }

// RegistryURL returns the value for schema.registry.url. It needs the Registry option.
func (k *Broker) RegistryURL() (url string) {
	k.t.Helper()
	k.do("RegistryURL", func(context.Context) (err error) {
		url, _, err = k.c.Registry()
		return err
	})
	return url
}

// RegistryHTTPClient returns a client that reaches RegistryURL without a socket. You need it within synctest.Test.
func (k *Broker) RegistryHTTPClient() (client *http.Client) {
	k.t.Helper()
	k.do("RegistryHTTPClient", func(context.Context) (err error) {
		_, client, err = k.c.Registry()
		return err
	})
	return client
}
