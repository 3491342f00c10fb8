package oauth

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"odradek/core/security"
	"odradek/internal/base/renewing"
	"odradek/net/wire"
)

// Source caches a client's token. It refreshes the token before it expires, but only while the token is being used, so
// a Source needs no Close.
type Source struct {
	provider security.Provider
	url      *url.URL
	request  func() (*oauth2.Token, error)
	tokens   renewing.Cache[security.Secret]
}

// newSource returns a Source whose request the caller must set.
func newSource(provider *security.Provider, u *url.URL) *Source {
	s := &Source{provider: *provider, url: u}
	s.tokens = renewing.Cache[security.Secret]{Request: s.get, RenewAhead: true, AlwaysBackOff: true,
		Backoff: func(failures int) time.Duration { return backoff(&s.provider.Endpoint, failures) }}
	return s
}

// Equip attaches a token source to credentials that name a provider.
func Equip(c *security.Credentials) error {
	if c == nil || c.Provider == nil || c.Tokens != nil {
		return nil
	}
	u, err := parse("sasl.oauthbearer.token.endpoint.url", c.Provider.URL)
	if err != nil {
		return err
	}
	client, err := Client(&c.Provider.Endpoint)
	if err != nil {
		return err
	}
	s := newSource(c.Provider, u)
	grant := clientcredentials.Config{ClientID: s.provider.ClientID, ClientSecret: string(s.provider.Secret),
		TokenURL: u.String(),
		Scopes:   strings.Fields(s.provider.Scope)}
	if s.provider.Audience != "" {
		grant.EndpointParams = url.Values{"audience": {s.provider.Audience}}
	}
	s.request = func() (*oauth2.Token, error) {
		if u.Scheme == "file" {
			text, err := readFile(u)
			return &oauth2.Token{AccessToken: text}, err
		}
		return grant.Token(context.WithValue(context.Background(), oauth2.HTTPClient, client))
	}
	c.Tokens = s
	return nil
}

// Dial opens a connection.
type Dial = func(ctx context.Context, address string) (net.Conn, error)

// Before wraps dial so that it first waits for a token, if the credentials use a provider. The SASL exchange itself
// cannot wait.
func Before(c *security.Credentials, dial Dial) Dial {
	if c == nil {
		return dial
	}
	s, ok := c.Tokens.(*Source)
	if !ok {
		return dial
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		if err := s.await(ctx); err != nil {
			return nil, err
		}
		return dial(ctx, address)
	}
}

// Token returns the cached token without blocking.
func (s *Source) Token() (security.Secret, error) {
	token, ok, err := s.tokens.Peek()
	if !ok {
		return "", errors.Join(errors.New("the OAuth token has expired"), err)
	}
	return token, nil
}

// await waits until there is a valid token or the request for one has failed.
func (s *Source) await(ctx context.Context) error {
	_, err := s.tokens.Get(ctx)
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("no token received from %s yet: %w", s.url.Redacted(), ctx.Err())
	}
	return err
}

// refreshAt is the percentage of a token's lifetime after which it is refreshed. Connections reauthenticate at 90%.
const refreshAt = 75

// defaultLifetime is the assumed lifetime of a token without an expiration time.
const defaultLifetime = 5 * time.Minute

// get requests a token from the provider, or reads it from the file.
func (s *Source) get() (lease renewing.Lease[security.Secret], _ error) {
	t, err := s.request()
	if err != nil {
		return lease, s.explain(err)
	}
	// Expiry uses the local clock, and is set if the provider returned a lifetime.
	text, expiry := strings.TrimSpace(t.AccessToken), t.Expiry
	if text == "" || len(text) > security.TokenMax || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' }) {
		return lease, permanentError{fmt.Errorf("%s returned no token, or an invalid token", s.url.Redacted())}
	}
	var claims jwt.Claims
	if parsed, err := jwt.ParseSigned(text, algorithms); expiry.IsZero() && err == nil &&
		parsed.UnsafeClaimsWithoutVerification(&claims) == nil && claims.Expiry != nil {
		expiry = claims.Expiry.Time()
	}
	if expiry.IsZero() {
		expiry = time.Now().Add(defaultLifetime)
	}
	// Let the broker decide whether the token has expired.
	if earliest := time.Now().Add(time.Second); expiry.Before(earliest) {
		expiry = earliest
	}
	lease.Value, lease.Expires = security.Secret(text), expiry
	lease.RenewAt = time.Now().Add(time.Until(expiry) / 100 * refreshAt)
	return lease, nil
}

// permanentError marks an error for which a retry cannot help.
type permanentError struct{ error }

func (permanentError) Is(target error) bool { return target == wire.ErrRefused }

// explain describes why there is no token. It includes only the error code of the provider's response, because the rest
// may echo the request.
func (s *Source) explain(err error) error {
	httpErr := (*oauth2.RetrieveError)(nil)
	if !errors.As(err, &httpErr) {
		err = fmt.Errorf("no token received from %s: %w", s.url.Redacted(), withoutURL(err))
		if s.url.Scheme == "file" {
			return permanentError{err}
		}
		return err
	}
	status := httpErr.Response.StatusCode
	err = fmt.Errorf("%s issued no token to client %q: HTTP status %d %.40q", s.url.Redacted(), s.provider.ClientID,
		status,
		httpErr.ErrorCode)
	if status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout {
		return err
	}
	return permanentError{fmt.Errorf(
		"%w: check the token endpoint URL, the client ID and secret, and the client's account", err)}
}
