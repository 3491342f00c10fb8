package security

import (
	"encoding/base64"
	"errors"
	"strings"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// A client can authenticate as the owner of a delegation token with SCRAM (KIP-48). The token ID is the user name, and
// the password is an HMAC of the ID with a key that all nodes share. The metadata contains neither the key nor the
// password.

// Known holds the cluster state and the current time, which the broker needs to authenticate a client.
type Known struct {
	Image      *image.Image
	Delegation *config.Delegation // nil if delegation tokens are disabled
	Wall       record.UnixMillis
}

// Ends returns the expiration time of a delegation token.
func Ends(t *image.DelegationTokenRecord) record.UnixMillis {
	return min(t.ExpirationTimestamp, t.MaxTimestamp)
}

// findToken looks up the delegation token that a client presents. It defers the expensive password hashing until the
// client's proof arrives. The broker delays its response to a failed authentication, but cannot slow down a client that
// abandons the exchange, so this first step must be cheap.
func (s *scramServer) findToken(k Known) error {
	t, ok := k.Image.Token(s.user)
	switch {
	case k.Delegation == nil:
		return errors.New("delegation tokens are disabled: delegation.token.secret.key is not set")
	case !ok:
		return errors.New("the delegation token does not exist")
	case Ends(t) <= k.Wall:
		return errors.New("the delegation token has expired")
	case !strings.HasPrefix(t.Owner, userType):
		return errors.New("the owner of the delegation token is not a User principal")
	}
	s.token = t
	for _, hmac := range k.Delegation.AcceptedHMACs(t.TokenID) {
		s.passwords = append(s.passwords, Secret(base64.StdEncoding.EncodeToString(hmac)))
	}
	s.credential = &image.UserScramCredentialRecord{Salt: s.hash([]byte(t.TokenID)), Iterations: IterationsMin}
	return nil
}

const userType = "User:"

// Token returns the delegation token with which the client authenticated, or nil.
func (l *Login) Token() *image.DelegationTokenRecord {
	if l.scram == nil {
		return nil
	}
	return l.scram.token
}
