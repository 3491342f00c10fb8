package awskeys

import (
	"context"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"

	"odradek/internal/base/renewing"
)

// renewalLead is the longest time by which a renewal precedes the expiry of keys.
const renewalLead = 5 * time.Minute

// Keys are access keys that another service has issued.
type Keys struct {
	ID, Secret, SessionToken string
	Expires                  time.Time // zero if it is unknown
}

// Renewable starts with some keys, and calls renew before they expire and after a service has rejected them.
func Renewable(first Keys, renew func(context.Context) (Keys, error)) *Cache {
	c := cacheOf(func(ctx context.Context) (lease, error) {
		keys, err := renew(ctx)
		return keys.lease(), err
	})
	c.keys.Set(first.lease())
	return c
}

func (k Keys) lease() lease {
	l := lease{RenewAt: renewing.Never, Expires: k.Expires, Value: credentials.Value{AccessKeyID: k.ID,
		SecretAccessKey: k.Secret, SessionToken: k.SessionToken, Expiration: k.Expires,
		SignerType: credentials.SignatureV4}}
	if !k.Expires.IsZero() {
		l.RenewAt = k.Expires.Add(-min(time.Until(k.Expires)/2, renewalLead))
	}
	return l
}
