package config

import (
	"crypto/hmac"
	"crypto/sha512"
)

// Delegation is what the keys delegation.token.* say.
type Delegation struct {
	LifetimeMs int64 // the most, with all renewals
	ExpiryMs   int64 // from one renewal to the next
	CheckMs    int64 // between two looks for expired tokens
	key        *string
}

// readDelegation returns nil where delegation tokens are off.
func readDelegation(v *values) *Delegation {
	key := v.text("delegation.token.secret.key")
	if key == "" {
		return nil
	}
	const most = 1 << 42 // ms: a century
	return &Delegation{key: &key, LifetimeMs: min(v.long("delegation.token.max.lifetime.ms"), most),
		ExpiryMs: min(v.long("delegation.token.expiry.time.ms"), most),
		CheckMs:  min(v.long("delegation.token.expiry.check.interval.ms"), most)}
}

// HMAC is the password of a token.
func (d *Delegation) HMAC(id string) []byte {
	h := hmac.New(sha512.New, []byte(*d.key))
	h.Write([]byte(id))
	return h.Sum(nil)
}
