package oauth

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"odradek/core/access"
	"odradek/core/security"
)

// algorithms are those with a public key. With a shared one, whoever checks tokens can make them.
var algorithms = []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512,
	jose.ES256, jose.ES384, jose.ES512, jose.EdDSA}

const (
	userMax    = 1024 // bytes of a name
	rsaBitsMin = 2048
)

// Verify is the security.Verifier of the issuer's tokens. It may wait some seconds for keys.
func (k *Keys) Verify(token security.Secret) (user string, holdsMs int64, err error) {
	user, holdsMs, _, err = k.VerifyClaims(token)
	return user, holdsMs, err
}

// VerifyClaims is Verify as a security.ClaimsVerifier.
func (k *Keys) VerifyClaims(token security.Secret) (user string, holdsMs int64, all map[string]any, err error) {
	var std jwt.Claims
	if err := k.open(token, &std, &all); err != nil {
		return "", 0, nil, err
	}
	now, skew := time.Now(), milliseconds(k.of.SkewMs)
	if err := k.check(&std, now, skew); err != nil {
		return "", 0, nil, err
	}
	user, _ = all[k.of.UserClaim].(string)
	switch user = strings.TrimSpace(user); {
	case user == "":
		return "", 0, nil, fmt.Errorf("the token has no user name in its claim %q (sasl.oauthbearer.sub.claim.name)",
			k.of.UserClaim)
	case len(user) > userMax || strings.ContainsFunc(user, unicode.IsControl) || user == access.Anonymous().Name:
		return "", 0, nil, fmt.Errorf("the token's claim %q is not a valid user name", k.of.UserClaim)
	}
	holds := std.Expiry.Time().Sub(now)
	if holds < time.Second { // by the issuer's clock it may hold on
		holds += skew
	}
	return user, max(holds.Milliseconds(), 1), all, nil
}

// open looks at the signature, and then reads the claims.
func (k *Keys) open(token security.Secret, claims ...any) error {
	parsed, err := jwt.ParseSigned(string(token), algorithms)
	if other := (*jose.ErrUnexpectedSignatureAlgorithm)(nil); errors.As(err, &other) {
		return errors.New("the token's signature algorithm (alg) is not supported: use one of the RS, PS, ES or " +
			"EdDSA algorithms")
	}
	if err != nil {
		return errors.New("the token is not a signed JSON Web Token")
	}
	header := parsed.Headers[0]
	for _, fresh := range []bool{false, true} { // the issuer may have a new key
		keys, known := k.find(header.KeyID, fresh)
		for _, key := range keys {
			if key.Algorithm != "" && key.Algorithm != header.Algorithm || parsed.Claims(key.Key) != nil {
				continue
			}
			if parsed.UnsafeClaimsWithoutVerification(claims...) != nil { // it was verified just now
				return errors.New("a claim in the token has the wrong type")
			}
			return nil
		}
		switch {
		case !known:
			err = errors.New("the node has not fetched the identity provider's keys yet: see the node's log for " +
				"the cause")
		case keys == nil:
			err = errors.New("the token is signed by a key that the identity provider does not list")
		default:
			err = errors.New("the token's signature is invalid, or the signing key does not match its algorithm")
		}
	}
	return err
}

// check looks at who has issued a token, for whom, and for when.
func (k *Keys) check(c *jwt.Claims, now time.Time, skew time.Duration) error {
	const clocks = ": check the clocks of the node and the identity provider (sasl.oauthbearer.clock.skew.seconds)"
	switch {
	case c.Expiry == nil || c.IssuedAt == nil:
		return errors.New("the token has no issue time (iat) or no expiration time (exp)")
	case len(k.of.Audiences) == 0 && len(c.Audience) > 0 && !k.of.ForAnyone:
		return errors.New("the token has an audience, but sasl.oauthbearer.expected.audience is not set on the node")
	}
	err := c.ValidateWithLeeway(jwt.Expected{Issuer: k.of.Name, AnyAudience: k.of.Audiences, Time: now}, skew)
	switch {
	case errors.Is(err, jwt.ErrInvalidIssuer):
		return errors.New("the token's issuer does not match sasl.oauthbearer.expected.issuer")
	case errors.Is(err, jwt.ErrInvalidAudience):
		return errors.New("the token's audience does not match sasl.oauthbearer.expected.audience")
	case errors.Is(err, jwt.ErrExpired):
		return fmt.Errorf("the token expired %v ago", now.Sub(c.Expiry.Time()).Round(time.Second))
	case errors.Is(err, jwt.ErrNotValidYet):
		return errors.New("the token is not valid yet" + clocks)
	case errors.Is(err, jwt.ErrIssuedInTheFuture):
		return errors.New("the token was issued in the future" + clocks)
	}
	return err
}
