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

const delegationKey = "delegation.token.secret.key"

// ParseDelegation reads what a node was given, with its passwords; nil: delegation tokens are off.
func ParseDelegation(given []Entry) (*Delegation, error) {
	entries := Hide(given)
	for _, e := range given {
		if e.Key == delegationKey {
			entries = append(entries, e)
		}
	}
	n, err := ParseNode(entries)
	if err != nil {
		return nil, err
	}
	return n.Delegation, nil
}

// readDelegation returns nil where delegation tokens are off. What stands for a hidden key is none:
// everybody knows it.
func readDelegation(v *values) *Delegation {
	key := v.text(delegationKey)
	if key == "" || key == Hidden {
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
