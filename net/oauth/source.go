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

// Source keeps a client's token. It gets the next one before that expires, for as long as tokens are
// asked for, so nobody has to close it.
type Source struct {
	of  security.Provider
	url *url.URL
	ask func() (*oauth2.Token, error)

	mu       sync.Mutex
	token    security.Secret
	ends     time.Time
	used     bool          // since it was got
	getting  chan struct{} // closed when the provider has answered; nil: it is not being asked
	err      error         // of the last time
	failures int
	again    time.Time // not before
}

// Equip gives credentials that name a provider their source of tokens.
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
	s := &Source{of: *c.Provider, url: u}
	grant := clientcredentials.Config{ClientID: s.of.ClientID, ClientSecret: string(s.of.Secret), TokenURL: u.String(),
		Scopes: strings.Fields(s.of.Scope)}
	if s.of.Audience != "" {
		grant.EndpointParams = url.Values{"audience": {s.of.Audience}}
	}
	s.ask = func() (*oauth2.Token, error) {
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

// Before has dial wait for a token, where the credentials get theirs from a provider: a login cannot.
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

// Token returns the token that there is.
func (s *Source) Token() (security.Secret, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.used = true; time.Now().Before(s.ends) {
		return s.token, nil
	}
	return "", errors.Join(errors.New("the OAuth token has expired"), s.err)
}

// await returns when there is a token, or when the provider has given none.
func (s *Source) await(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.ends) {
		return nil
	}
	if s.getting == nil && time.Now().Before(s.again) {
		return s.err
	}
	getting := s.begin()
	s.mu.Unlock()
	select {
	case <-getting:
	case <-ctx.Done():
	}
	s.mu.Lock()
	if ctx.Err() != nil {
		return fmt.Errorf("no token received from %s yet: %w", s.url.Redacted(), ctx.Err())
	}
	return s.err
}

// begin asks the provider, unless that is under way.
func (s *Source) begin() <-chan struct{} {
	if s.getting == nil {
		s.getting = make(chan struct{})
		go s.refresh()
	}
	return s.getting
}

// refreshAt is the part of a token's life, in percent, after which the next one is got. Connections
// log in again at ninety.
const refreshAt = 75

func (s *Source) refresh() {
	token, ends, err := s.get()
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.getting)
	s.getting, s.err = nil, err
	wait := max(time.Until(ends)/100*refreshAt, 100*time.Millisecond)
	if err == nil {
		s.used = s.used && ends.Equal(s.ends) // a file may not have the next one yet
		s.token, s.ends, s.failures = token, ends, 0
	} else {
		s.failures++
		wait = backoff(&s.of.Endpoint, s.failures)
		s.again = time.Now().Add(wait)
	}
	of := s.ends
	time.AfterFunc(wait, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.used && s.ends.Equal(of) && time.Now().Before(of) {
			s.begin()
		}
	})
}

// unknownLife is how long a token is taken to hold that does not say.
const unknownLife = 5 * time.Minute

// get asks the provider, or reads the file.
func (s *Source) get() (security.Secret, time.Time, error) {
	t, err := s.ask()
	if err != nil {
		return "", time.Time{}, s.explain(err)
	}
	text, ends := strings.TrimSpace(t.AccessToken), t.Expiry // by this machine's clock, if the provider says
	if text == "" || len(text) > security.TokenMax || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' }) {
		return "", time.Time{}, refusal{fmt.Errorf("%s returned no token, or an invalid token", s.url.Redacted())}
	}
	var claims jwt.Claims
	if parsed, err := jwt.ParseSigned(text, algorithms); ends.IsZero() && err == nil &&
		parsed.UnsafeClaimsWithoutVerification(&claims) == nil && claims.Expiry != nil {
		ends = claims.Expiry.Time()
	}
	if ends.IsZero() {
		ends = time.Now().Add(unknownLife)
	}
	if least := time.Now().Add(time.Second); ends.Before(least) { // the broker says whether it holds
		ends = least
	}
	return security.Secret(text), ends, nil
}

// refusal is an error after which it does not help to try again.
type refusal struct{ error }

func (refusal) Is(target error) bool { return target == wire.ErrRefused }

// explain says why there is no token. Of a provider's answer it takes the code alone: the rest may
// repeat the request.
func (s *Source) explain(err error) error {
	answered := (*oauth2.RetrieveError)(nil)
	if !errors.As(err, &answered) {
		err = fmt.Errorf("no token received from %s: %w", s.url.Redacted(), plainly(err))
		if s.url.Scheme == "file" {
			return refusal{err}
		}
		return err
	}
	status := answered.Response.StatusCode
	err = fmt.Errorf("%s issued no token to client %q: HTTP status %d %.40q", s.url.Redacted(), s.of.ClientID, status,
		answered.ErrorCode)
	if status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout {
		return err
	}
	return refusal{fmt.Errorf("%w: check the token endpoint URL, the client ID and secret, and the client's account",
		err)}
}
