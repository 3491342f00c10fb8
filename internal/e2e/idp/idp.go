// Package idp is an OpenID Connect provider for tests, on the loopback interface. The library zitadel/oidc implements
// the protocol, and this package supplies only accounts and keys. Start reading at Start.
package idp

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"
)

// Audience is the audience of all tokens.
const Audience = "kafka"

// Provider is a running identity provider.
type Provider struct {
	*httptest.Server
	Unavailable atomic.Bool // if set, every request gets status 503

	tokenLifetime  time.Duration
	mu             sync.Mutex
	keys           []*key // the last key is the signing key
	closedAccounts map[string]bool
	issued         map[string]int
	claims         sync.Map // by account

	user, callback string // see SignIn
}

// Start starts a provider whose tokens have the given lifetime. Every name is a valid account, with the secret that
// Secret returns.
func Start(life time.Duration) (*Provider, error) {
	p := &Provider{tokenLifetime: life, closedAccounts: map[string]bool{}, issued: map[string]int{}}
	if err := p.Rotate(); err != nil {
		return nil, err
	}
	p.Server = httptest.NewUnstartedServer(nil)
	handler, err := op.NewProvider(&op.Config{CodeMethodS256: true, GrantTypeRefreshToken: true}, &storage{p: p},
		op.StaticIssuer("http://"+p.Listener.Addr().String()), op.WithAllowInsecure())
	if err != nil {
		p.Close()
		return nil, err
	}
	p.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p.Unavailable.Load() {
			http.Error(w, "away", http.StatusServiceUnavailable)
			return
		}
		handler.ServeHTTP(w, r)
	})
	p.Server.Start()
	return p, nil
}

// Secret returns the client secret of an account.
func Secret(account string) string { return "planted-secret-of-" + account }

// TokenURL returns the token endpoint.
func (p *Provider) TokenURL() string { return p.URL + "/oauth/token" }

// KeysURL returns the JWKS endpoint.
func (p *Provider) KeysURL() string { return p.URL + "/keys" }

// Rotate switches to a new signing key. The previous key stays in the key set.
func (p *Provider) Rotate() error {
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keys = append(p.keys, &key{fmt.Sprint("key-", len(p.keys)), private})
	return nil
}

// Signer returns the signing key, so that tests can forge tokens that the provider would not issue.
func (p *Provider) Signer() (id string, private *rsa.PrivateKey) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := p.keys[len(p.keys)-1]
	return last.id, last.private
}

// CloseAccount stops issuing tokens to an account.
func (p *Provider) CloseAccount(account string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closedAccounts[account] = true
}

// Issued returns the number of tokens issued to an account.
func (p *Provider) Issued(account string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.issued[account]
}

type key struct {
	id      string
	private *rsa.PrivateKey
}

func (k *key) ID() string                                  { return k.id }
func (k *key) Key() any                                    { return k.private }
func (k *key) SignatureAlgorithm() jose.SignatureAlgorithm { return jose.RS256 }

type publicKey struct{ *key }

func (k publicKey) Key() any                           { return &k.private.PublicKey }
func (k publicKey) Algorithm() jose.SignatureAlgorithm { return jose.RS256 }
func (k publicKey) Use() string                        { return "sig" }

// storage implements the parts of op.Storage that the client credentials and authorization code flows use.
type storage struct {
	op.Storage
	p        *Provider
	sessions sync.Map // browser sign-ins
}

func (s *storage) SigningKey(context.Context) (op.SigningKey, error) {
	id, private := s.p.Signer()
	return &key{id, private}, nil
}

func (s *storage) SignatureAlgorithms(context.Context) ([]jose.SignatureAlgorithm, error) {
	return []jose.SignatureAlgorithm{jose.RS256}, nil
}

func (s *storage) KeySet(context.Context) (keys []op.Key, _ error) {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	for _, k := range s.p.keys[max(len(s.p.keys)-2, 0):] {
		keys = append(keys, publicKey{k})
	}
	return keys, nil
}

func (s *storage) ClientCredentials(_ context.Context, id, secret string) (op.Client, error) {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	if secret != Secret(id) || s.p.closedAccounts[id] {
		return nil, errors.New("no such account")
	}
	return &account{id: id}, nil
}

func (s *storage) ClientCredentialsTokenRequest(_ context.Context, id string, scopes []string) (op.TokenRequest, error) {
	return &oidc.JWTTokenRequest{Subject: id, Audience: []string{Audience}, Scopes: scopes}, nil
}

func (s *storage) CreateAccessToken(_ context.Context, r op.TokenRequest) (string, time.Time, error) {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	s.p.issued[r.GetSubject()]++
	return rand.Text(), time.Now().Add(s.p.tokenLifetime), nil
}

func (s *storage) GetPrivateClaimsFromScopes(_ context.Context, user, _ string, _ []string) (map[string]any, error) {
	claims, _ := s.p.claims.Load(user)
	private, _ := claims.(map[string]any)
	return private, nil
}

// SetClaims adds claims to the tokens that an account gets from now on.
func (p *Provider) SetClaims(account string, claims map[string]any) {
	p.claims.Store(account, claims)
}

// account implements the parts of op.Client that those flows use.
type account struct {
	op.Client
	id string
}

func (a *account) GetID() string                       { return a.id }
func (a *account) AccessTokenType() op.AccessTokenType { return op.AccessTokenTypeJWT }
func (a *account) ClockSkew() time.Duration            { return 0 }
func (a *account) GrantTypes() []oidc.GrantType {
	return []oidc.GrantType{oidc.GrantTypeClientCredentials}
}

func (a *account) RestrictAdditionalAccessTokenScopes() func([]string) []string {
	return slices.Clone[[]string]
}
