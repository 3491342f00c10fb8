package awskeys

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// Cache keeps a provider's value until it expires or the service rejects it. Unlike with the library's
// cache, a request that waits for another one's refresh still ends with its context.
type Cache struct {
	provider provider
	lock     chan struct{} // guards provider and value
	value    credentials.Value
	valid    atomic.Bool
}

func newCache(p provider) *Cache {
	return &Cache{provider: p, lock: make(chan struct{}, 1)}
}

// Get returns valid keys.
func (c *Cache) Get(ctx context.Context) (credentials.Value, error) {
	select {
	case c.lock <- struct{}{}:
		defer func() { <-c.lock }()
	case <-ctx.Done():
		return credentials.Value{}, ctx.Err()
	}
	if c.valid.Load() && !c.provider.IsExpired() {
		return c.value, nil
	}
	value, err := c.provider.RetrieveWithCredContext(&credentials.CredContext{Context: ctx})
	if err == nil && (value.AccessKeyID == "" || value.SecretAccessKey == "") {
		err = errors.New("the provider returned no access key")
	}
	c.value = value
	c.valid.Store(err == nil)
	return value, err
}

// Expire makes the next Get request new keys.
func (c *Cache) Expire() { c.valid.Store(false) }
