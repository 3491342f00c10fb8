package oauth

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"odradek/core/security"
	"odradek/core/security/access"
)

// algorithms lists only public-key algorithms. With a shared secret, anyone who can verify tokens can also forge them.
var algorithms = []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512,
	jose.ES256, jose.ES384, jose.ES512, jose.EdDSA}

const (
	userMax    = 1024 // maximum length of a user name in bytes
	rsaBitsMin = 2048
)

// Verify implements security.Verifier for the issuer's tokens. It may wait several seconds for keys.
func (k *Keys) Verify(token security.Secret) (user string, validMs int64, err error) {
	user, validMs, _, err = k.VerifyClaims(token)
	return user, validMs, err
}

// VerifyClaims is like Verify, but implements security.ClaimsVerifier.
func (k *Keys) VerifyClaims(token security.Secret) (user string, validMs int64, all map[string]any, err error) {
	var std jwt.Claims
	if err := k.open(token, &std, &all); err != nil {
		return "", 0, nil, err
	}
	now, skew := time.Now(), milliseconds(k.issuer.SkewMs)
	if err := k.check(&std, now, skew); err != nil {
		return "", 0, nil, err
	}
	user, _ = all[k.issuer.UserClaim].(string)
	switch user = strings.TrimSpace(user); {
	case user == "":
		return "", 0, nil, fmt.Errorf("the token has no user name in its claim %q (sasl.oauthbearer.sub.claim.name)",
			k.issuer.UserClaim)
	case len(user) > userMax || strings.ContainsFunc(user, unicode.IsControl) || user == access.Anonymous().Name:
		return "", 0, nil, fmt.Errorf("the token's claim %q is not a valid user name", k.issuer.UserClaim)
	}
	remaining := std.Expiry.Time().Sub(now)
	if remaining < time.Second { // The token may still be valid by the issuer's clock.
		remaining += skew
	}
	return user, max(remaining.Milliseconds(), 1), all, nil
}

// open verifies the token's signature and decodes its claims.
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
	for _, fresh := range []bool{false, true} { // Try again with fresh keys, because the issuer may have rotated them.
		keys, known := k.find(header.KeyID, fresh)
		for _, key := range keys {
			if key.Algorithm != "" && key.Algorithm != header.Algorithm || parsed.Claims(key.Key) != nil {
				continue
			}
			if parsed.UnsafeClaimsWithoutVerification(claims...) != nil { // The signature has just been verified.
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

// check validates the token's issuer, audience and validity period.
func (k *Keys) check(c *jwt.Claims, now time.Time, skew time.Duration) error {
	const clocks = ": check the clocks of the node and the identity provider (sasl.oauthbearer.clock.skew.seconds)"
	switch {
	case c.Expiry == nil || c.IssuedAt == nil:
		return errors.New("the token has no issue time (iat) or no expiration time (exp)")
	case len(k.issuer.Audiences) == 0 && len(c.Audience) > 0 && !k.issuer.ForAnyone:
		return errors.New("the token has an audience, but sasl.oauthbearer.expected.audience is not set on the node")
	}
	err := c.ValidateWithLeeway(jwt.Expected{Issuer: k.issuer.Name, AnyAudience: k.issuer.Audiences, Time: now}, skew)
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
