package security

import (
	"encoding/base64"
	"errors"
	"strings"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// A delegation token (KIP-48) stands for its owner in a login by SCRAM. Its id is the name, and the
// password is an HMAC of the id, by a key that all nodes have. The metadata hold neither.

// Known is what a login is judged by.
type Known struct {
	Image      *image.Image
	Delegation *config.Delegation // nil: delegation tokens are off
	Wall       record.UnixMillis
}

// Ends is when a delegation token does.
func Ends(t *image.DelegationTokenRecord) record.UnixMillis {
	return min(t.ExpirationTimestamp, t.MaxTimestamp)
}

// findToken finds what a client that shows a delegation token must prove. The password is salted
// only when the proof has come: a refusal is slow, and a login that is left half done is not.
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
	s.token, s.password = t, Secret(base64.StdEncoding.EncodeToString(k.Delegation.HMAC(t.TokenID)))
	s.credential = &image.UserScramCredentialRecord{Salt: s.hash([]byte(t.TokenID)), Iterations: IterationsMin}
	return nil
}

const userType = "User:"

// Token is the delegation token with which the client has logged in; nil: it has shown none.
func (l *Login) Token() *image.DelegationTokenRecord {
	if l.scram == nil {
		return nil
	}
	return l.scram.token
}
