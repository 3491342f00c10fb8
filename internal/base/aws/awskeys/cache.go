package awskeys

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/internal/base/renewing"
)

const (
	loadTimeout = time.Minute
	// renewalPercent is the part of their lifetime after which temporary keys are renewed.
	renewalPercent = 80
	// renewalWait is how long a renewal delays requests that still have valid keys.
	renewalWait = time.Second
	// renewalBackoff is the pause after a failed renewal, while the previous keys are still valid.
	renewalBackoff = 5 * time.Second
)

// Cache keeps a provider's keys, and renews them before they expire. If a renewal fails or is slow, the previous
// temporary keys remain in use until they expire or the service rejects them.
type Cache struct {
	keys renewing.Cache[credentials.Value]
	file *credentialsFile // nil unless the keys are from a file
}

type lease = renewing.Lease[credentials.Value]

func newCache(p provider) *Cache {
	c := cacheOf(func(ctx context.Context) (lease, error) {
		value, err := p.RetrieveWithCredContext(&credentials.CredContext{Context: ctx})
		l := lease{Value: value, Expires: value.Expiration}
		switch {
		case p.IsExpired(): // The next call asks the provider again.
		case l.Expires.IsZero():
			l.RenewAt = renewing.Never
		default:
			l.RenewAt = time.Now().Add(time.Until(l.Expires) / 100 * renewalPercent)
		}
		return l, err
	})
	c.file, _ = p.(*credentialsFile)
	return c
}

func cacheOf(load func(context.Context) (lease, error)) *Cache {
	request := func() (lease, error) {
		ctx, cancel := context.WithTimeout(context.Background(), loadTimeout)
		defer cancel()
		l, err := load(ctx)
		if isUndecodable(err) {
			err = errors.New("the response of the credential service has an unknown format: check the service's " +
				"endpoint and any proxy")
		}
		if err == nil && (l.Value.AccessKeyID == "" || l.Value.SecretAccessKey == "") {
			err = errors.New("the provider returned no access key")
		}
		return l, err
	}
	return &Cache{keys: renewing.Cache[credentials.Value]{Request: request, Patience: renewalWait,
		Backoff: func(int) time.Duration { return renewalBackoff }}}
}

// Get returns valid keys.
func (c *Cache) Get(ctx context.Context) (credentials.Value, error) { return c.keys.Get(ctx) }

// isUndecodable reports whether err is from a decoder, which the library returns for an error page, for example.
func isUndecodable(err error) bool {
	return errors.As(err, new(*json.SyntaxError)) || errors.As(err, new(*xml.SyntaxError)) ||
		errors.As(err, new(xml.UnmarshalError))
}

// Renew makes the next Get request new keys, but keeps the current ones in case that fails. Call it after a denial
// that can have other causes than the keys.
func (c *Cache) Renew() { c.invalidate(false) }

// Expire discards keys that a service has rejected as invalid.
func (c *Cache) Expire() { c.invalidate(true) }

func (c *Cache) invalidate(discard bool) {
	if c.file != nil {
		if keys := c.file.keys.Load(); keys != nil { // a profile's role has its own cache
			keys.invalidate(discard)
		}
	}
	if discard {
		c.keys.Set(lease{})
	} else {
		c.keys.Renew(0)
	}
}
