package oauth

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"

	"odradek/core/security"
)

// CodeFlow authenticates users in their browser, with the OpenID Connect authorization code flow and PKCE. The result
// is an access token to present to brokers. The brokers verify the token, so this code never has to trust it.
type CodeFlow struct {
	issuer    security.Issuer
	provider  security.Provider
	client    *http.Client
	endpoints atomic.Pointer[oauth2.Endpoint] // nil until discovered
}

// NewCodeFlow returns the flow for one client of an issuer. A public client has no secret.
func NewCodeFlow(issuer *security.Issuer, clientID string, secret security.Secret, scope string) (*CodeFlow, error) {
	if u, err := url.Parse(issuer.Name); err != nil || u.Host == "" {
		return nil, errors.New("sasl.oauthbearer.expected.issuer must be the identity provider's URL, such as " +
			"https://login.example.com: the console sends users there to sign in")
	}
	client, err := Client(&issuer.Endpoint)
	return &CodeFlow{issuer: *issuer, client: client,
		provider: security.Provider{ClientID: clientID, Secret: secret, Scope: scope, Endpoint: issuer.Endpoint}}, err
}

// RequestAudience makes the flow request tokens for an audience. Call it before Begin.
func (f *CodeFlow) RequestAudience(audience string) { f.provider.Audience = audience }

// Attempt is an authorization request in progress. The browser stores it, and its verifier must stay secret.
type Attempt struct{ State, Verifier string }

// config returns the OAuth configuration. The first successful call discovers the issuer's endpoints.
func (f *CodeFlow) config(ctx context.Context, redirectURL string) (*oauth2.Config, error) {
	endpoint := f.endpoints.Load()
	if endpoint == nil {
		address := strings.TrimSuffix(f.issuer.Name, "/") + "/.well-known/openid-configuration"
		var metadata struct {
			Issuer string `json:"issuer"`
			Auth   string `json:"authorization_endpoint"`
			Token  string `json:"token_endpoint"`
		}
		content, err := get(ctx, f.client, address)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", address, err)
		}
		if json.Unmarshal(content, &metadata) != nil || metadata.Issuer != f.issuer.Name ||
			!strings.HasPrefix(metadata.Auth, "http") || !strings.HasPrefix(metadata.Token, "http") {
			return nil, fmt.Errorf("the OpenID configuration at %s is not valid for the issuer %s", address,
				f.issuer.Name)
		}
		endpoint = &oauth2.Endpoint{AuthURL: metadata.Auth, TokenURL: metadata.Token}
		f.endpoints.Store(endpoint)
	}
	return &oauth2.Config{ClientID: f.provider.ClientID, ClientSecret: string(f.provider.Secret), Endpoint: *endpoint,
		RedirectURL: redirectURL,
		Scopes:      strings.Fields(f.provider.Scope)}, nil
}

// Begin returns the URL to which to redirect the browser. The provider later redirects the browser to redirectURL.
func (f *CodeFlow) Begin(ctx context.Context, redirectURL string) (to string, a Attempt, err error) {
	c, err := f.config(ctx, redirectURL)
	if err != nil {
		return "", a, err
	}
	a = Attempt{rand.Text(), oauth2.GenerateVerifier()}
	options := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(a.Verifier)}
	if f.provider.Audience != "" {
		options = append(options, oauth2.SetAuthURLParam("audience", f.provider.Audience))
	}
	return c.AuthCodeURL(a.State, options...), a, nil
}

// Finish exchanges the authorization code from the redirect for credentials. They stay valid for as long as the
// provider refreshes their token.
func (f *CodeFlow) Finish(ctx context.Context, redirectURL, code string, a Attempt) (*security.Credentials, error) {
	c, err := f.config(ctx, redirectURL)
	if err != nil {
		return nil, err
	}
	u, err := parse("the provider's token_endpoint", c.Endpoint.TokenURL)
	if err != nil {
		return nil, err
	}
	s := newSource(&f.provider, u)
	httpCtx := context.WithValue(context.Background(), oauth2.HTTPClient, f.client)
	var last *oauth2.Token // needs no lock: a Source makes one request at a time
	s.request = func() (next *oauth2.Token, err error) {
		switch {
		case last == nil:
			next, err = c.Exchange(httpCtx, code, oauth2.VerifierOption(a.Verifier))
		case last.RefreshToken == "":
			err = permanentError{errors.New("the session has expired")}
		default:
			next, err = c.TokenSource(httpCtx, &oauth2.Token{RefreshToken: last.RefreshToken}).Token()
		}
		if err == nil {
			last = next
		}
		return next, err
	}
	if err := s.await(ctx); err != nil {
		return nil, err
	}
	creds := &security.Credentials{Mechanism: security.OAuthBearer, Tokens: s}
	token, _ := s.Token()
	var claims map[string]any
	if parsed, err := jwt.ParseSigned(string(token), algorithms); err == nil &&
		// The name is only for display. The broker verifies the token.
		parsed.UnsafeClaimsWithoutVerification(&claims) == nil {
		creds.User, _ = claims[f.issuer.UserClaim].(string)
	}
	return creds, nil
}
