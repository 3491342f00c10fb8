package config

import (
	"crypto/hmac"
	"crypto/sha512"
)

// Delegation holds the delegation.token.* properties.
type Delegation struct {
	LifetimeMs int64 // the maximum lifetime, including renewals
	ExpiryMs   int64 // the renewal period
	CheckMs    int64 // the interval between checks for expired tokens
	key        *string
	alternate  *string // nil except during a rotation
}

const (
	delegationKey          = "delegation.token.secret.key"
	alternateDelegationKey = "delegation.token.alternate.secret.key"
)

// ParseDelegation parses a node's entries, including the secret key. It returns nil if delegation tokens are disabled.
func ParseDelegation(given []Entry) (*Delegation, error) {
	entries := Hide(given)
	for _, e := range given {
		if e.Key == delegationKey || e.Key == alternateDelegationKey {
			entries = append(entries, e)
		}
	}
	n, err := ParseNode(entries)
	if err != nil {
		return nil, err
	}
	return n.Delegation, nil
}

// readDelegation returns nil if delegation tokens are disabled. The placeholder of a hidden password is public, so it
// does not count as a key.
func readDelegation(v *values) *Delegation {
	key := v.text(delegationKey)
	if key == "" || key == Hidden {
		return nil
	}
	const most = 1 << 42 // about a century, in milliseconds
	d := &Delegation{key: &key, LifetimeMs: min(v.long("delegation.token.max.lifetime.ms"), most),
		ExpiryMs: min(v.long("delegation.token.expiry.time.ms"), most),
		CheckMs:  min(v.long("delegation.token.expiry.check.interval.ms"), most)}
	if alternate := v.text(alternateDelegationKey); alternate != "" && alternate != Hidden && alternate != key {
		d.alternate = &alternate
	}
	return d
}

// HMAC returns the password of a token.
func (d *Delegation) HMAC(id string) []byte { return tokenHMAC(*d.key, id) }

// AcceptedHMACs returns the password of a token, followed by its password under the alternate key if there is one.
func (d *Delegation) AcceptedHMACs(id string) [][]byte {
	if d.alternate == nil {
		return [][]byte{d.HMAC(id)}
	}
	return [][]byte{d.HMAC(id), tokenHMAC(*d.alternate, id)}
}

func tokenHMAC(key, id string) []byte {
	h := hmac.New(sha512.New, []byte(key))
	h.Write([]byte(id))
	return h.Sum(nil)
}
