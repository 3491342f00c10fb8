package oauth

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"odradek/core/security"
	"odradek/net/wire"
)

// Source caches a client's token. It refreshes the token before it expires, but only while the token is being used, so
// a Source needs no Close.
type Source struct {
	provider security.Provider
	url      *url.URL
	request  func() (*oauth2.Token, error)

	mu       sync.Mutex
	token    security.Secret
	expiry   time.Time
	used     bool          // the token has been requested since it was fetched
	inFlight chan struct{} // closed when the running request ends; nil if there is none
	err      error         // error of the last request
	failures int
	retryAt  time.Time // earliest time for the next attempt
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
	s := &Source{provider: *c.Provider, url: u}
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
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.used = true; time.Now().Before(s.expiry) {
		return s.token, nil
	}
	return "", errors.Join(errors.New("the OAuth token has expired"), s.err)
}

// await waits until there is a valid token or the request for one has failed.
func (s *Source) await(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.expiry) {
		return nil
	}
	if s.inFlight == nil && time.Now().Before(s.retryAt) {
		return s.err
	}
	inFlight := s.begin()
	s.mu.Unlock()
	select {
	case <-inFlight:
	case <-ctx.Done():
	}
	s.mu.Lock()
	if ctx.Err() != nil {
		return fmt.Errorf("no token received from %s yet: %w", s.url.Redacted(), ctx.Err())
	}
	return s.err
}

// begin starts a token request unless one is running.
func (s *Source) begin() <-chan struct{} {
	if s.inFlight == nil {
		s.inFlight = make(chan struct{})
		go s.refresh()
	}
	return s.inFlight
}

// refreshAt is the percentage of a token's lifetime after which it is refreshed. Connections reauthenticate at 90%.
const refreshAt = 75

func (s *Source) refresh() {
	token, expiry, err := s.get()
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.inFlight)
	s.inFlight, s.err = nil, err
	wait := max(time.Until(expiry)/100*refreshAt, 100*time.Millisecond)
	if err == nil {
		s.used = s.used && expiry.Equal(s.expiry) // A token file may not have been updated yet.
		s.token, s.expiry, s.failures = token, expiry, 0
	} else {
		s.failures++
		wait = backoff(&s.provider.Endpoint, s.failures)
		s.retryAt = time.Now().Add(wait)
	}
	scheduledFor := s.expiry
	time.AfterFunc(wait, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.used && s.expiry.Equal(scheduledFor) && time.Now().Before(scheduledFor) {
			s.begin()
		}
	})
}

// defaultLifetime is the assumed lifetime of a token without an expiration time.
const defaultLifetime = 5 * time.Minute

// get requests a token from the provider, or reads it from the file.
func (s *Source) get() (security.Secret, time.Time, error) {
	t, err := s.request()
	if err != nil {
		return "", time.Time{}, s.explain(err)
	}
	// Expiry uses the local clock, and is set if the provider returned a lifetime.
	text, expiry := strings.TrimSpace(t.AccessToken), t.Expiry
	if text == "" || len(text) > security.TokenMax || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' }) {
		return "", time.Time{},
			permanentError{fmt.Errorf("%s returned no token, or an invalid token", s.url.Redacted())}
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
	return security.Secret(text), expiry, nil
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
