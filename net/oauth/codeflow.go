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

// CodeFlow logs people in with their browser: OpenID Connect's code flow, with PKCE. What it gets is
// an access token to show to brokers. They check it, so nothing here trusts a token.
type CodeFlow struct {
	issuer    security.Issuer
	of        security.Provider
	client    *http.Client
	endpoints atomic.Pointer[oauth2.Endpoint] // nil: not discovered yet
}

// NewCodeFlow returns the flow of a client at an issuer. A public client has no secret.
func NewCodeFlow(issuer *security.Issuer, clientID string, secret security.Secret, scope string) (*CodeFlow, error) {
	if u, err := url.Parse(issuer.Name); err != nil || u.Host == "" {
		return nil, errors.New("sasl.oauthbearer.expected.issuer must be the identity provider's URL, such as " +
			"https://login.example.com: the console sends users there to sign in")
	}
	client, err := Client(&issuer.Endpoint)
	return &CodeFlow{issuer: *issuer, client: client,
		of: security.Provider{ClientID: clientID, Secret: secret, Scope: scope, Endpoint: issuer.Endpoint}}, err
}

// RequestAudience makes the flow request tokens for an audience. Call it before Begin.
func (f *CodeFlow) RequestAudience(audience string) { f.of.Audience = audience }

// Attempt is a login that has begun. The browser keeps it, and nobody else may see its verifier.
type Attempt struct{ State, Verifier string }

// config asks the issuer where its endpoints are, once.
func (f *CodeFlow) config(ctx context.Context, back string) (*oauth2.Config, error) {
	at := f.endpoints.Load()
	if at == nil {
		address := strings.TrimSuffix(f.issuer.Name, "/") + "/.well-known/openid-configuration"
		var said struct {
			Issuer string `json:"issuer"`
			Auth   string `json:"authorization_endpoint"`
			Token  string `json:"token_endpoint"`
		}
		content, err := get(ctx, f.client, address)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", address, err)
		}
		if json.Unmarshal(content, &said) != nil || said.Issuer != f.issuer.Name ||
			!strings.HasPrefix(said.Auth, "http") || !strings.HasPrefix(said.Token, "http") {
			return nil, fmt.Errorf("the OpenID configuration at %s is not valid for the issuer %s", address,
				f.issuer.Name)
		}
		at = &oauth2.Endpoint{AuthURL: said.Auth, TokenURL: said.Token}
		f.endpoints.Store(at)
	}
	return &oauth2.Config{ClientID: f.of.ClientID, ClientSecret: string(f.of.Secret), Endpoint: *at, RedirectURL: back,
		Scopes: strings.Fields(f.of.Scope)}, nil
}

// Begin returns where a browser is sent. The provider sends it on to back.
func (f *CodeFlow) Begin(ctx context.Context, back string) (to string, a Attempt, err error) {
	c, err := f.config(ctx, back)
	if err != nil {
		return "", a, err
	}
	a = Attempt{rand.Text(), oauth2.GenerateVerifier()}
	options := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(a.Verifier)}
	if f.of.Audience != "" {
		options = append(options, oauth2.SetAuthURLParam("audience", f.of.Audience))
	}
	return c.AuthCodeURL(a.State, options...), a, nil
}

// Finish trades the code with which a browser has come back for credentials. They last for as long
// as the provider renews their token.
func (f *CodeFlow) Finish(ctx context.Context, back, code string, a Attempt) (*security.Credentials, error) {
	c, err := f.config(ctx, back)
	if err != nil {
		return nil, err
	}
	s := &Source{of: f.of}
	if s.url, err = parse("the provider's token_endpoint", c.Endpoint.TokenURL); err != nil {
		return nil, err
	}
	through := context.WithValue(context.Background(), oauth2.HTTPClient, f.client)
	var last *oauth2.Token // a source asks once at a time
	s.ask = func() (next *oauth2.Token, err error) {
		switch {
		case last == nil:
			next, err = c.Exchange(through, code, oauth2.VerifierOption(a.Verifier))
		case last.RefreshToken == "":
			err = refusal{errors.New("the session has expired")}
		default:
			next, err = c.TokenSource(through, &oauth2.Token{RefreshToken: last.RefreshToken}).Token()
		}
		if err == nil {
			last = next
		}
		return next, err
	}
	if err := s.await(ctx); err != nil {
		return nil, err
	}
	login := &security.Credentials{Mechanism: security.OAuthBearer, Tokens: s}
	token, _ := s.Token()
	var claims map[string]any
	if parsed, err := jwt.ParseSigned(string(token), algorithms); err == nil &&
		parsed.UnsafeClaimsWithoutVerification(&claims) == nil { // a name to show; a broker says whether it is true
		login.User, _ = claims[f.issuer.UserClaim].(string)
	}
	return login, nil
}
