package idp

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"
)

// ConsoleID is the only client for browser sign-ins. It is a public client, so it must use PKCE.
const ConsoleID = "console"

// SignIn sets the user that the provider authenticates in every later browser sign-in, and the redirect URL that the
// console may use.
func (p *Provider) SignIn(user, callback string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.user, p.callback = user, callback
}

// authSession is one user's sign-in, from the first request to the last refresh token.
type authSession struct {
	id, user string
	request  *oidc.AuthRequest
}

func (v *authSession) GetID() string                      { return v.id }
func (v *authSession) GetACR() string                     { return "" }
func (v *authSession) GetAMR() []string                   { return nil }
func (v *authSession) GetAudience() []string              { return []string{Audience} }
func (v *authSession) GetAuthTime() time.Time             { return time.Now() }
func (v *authSession) GetClientID() string                { return v.request.ClientID }
func (v *authSession) GetNonce() string                   { return v.request.Nonce }
func (v *authSession) GetRedirectURI() string             { return v.request.RedirectURI }
func (v *authSession) GetResponseType() oidc.ResponseType { return v.request.ResponseType }
func (v *authSession) GetResponseMode() oidc.ResponseMode { return v.request.ResponseMode }
func (v *authSession) GetScopes() []string                { return v.request.Scopes }
func (v *authSession) GetState() string                   { return v.request.State }
func (v *authSession) GetSubject() string                 { return v.user }
func (v *authSession) Done() bool                         { return true }
func (v *authSession) SetCurrentScopes([]string)          {}
func (v *authSession) GetCodeChallenge() *oidc.CodeChallenge {
	return &oidc.CodeChallenge{Challenge: v.request.CodeChallenge, Method: v.request.CodeChallengeMethod}
}

// saveSession stores a session under an ID, an authorization code or a refresh token.
func (s *storage) saveSession(key string, v *authSession) string {
	s.sessions.Store(key, v)
	return key
}

// takeSession returns a stored session and removes it.
func (s *storage) takeSession(key string) (*authSession, error) {
	kept, ok := s.sessions.LoadAndDelete(key)
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	if !ok || s.p.closedAccounts[kept.(*authSession).user] {
		return nil, errors.New("no such login")
	}
	return kept.(*authSession), nil
}

func (s *storage) CreateAuthRequest(_ context.Context, r *oidc.AuthRequest, _ string) (op.AuthRequest, error) {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	v := &authSession{rand.Text(), s.p.user, r}
	s.saveSession(v.id, v)
	return v, nil
}

func (s *storage) AuthRequestByID(_ context.Context, id string) (op.AuthRequest, error) {
	v, err := s.takeSession(id)
	if err == nil {
		s.saveSession(id, v)
	}
	return v, err
}

func (s *storage) SaveAuthCode(_ context.Context, id, code string) error {
	v, err := s.takeSession(id)
	s.saveSession(code, v)
	return err
}

func (s *storage) AuthRequestByCode(_ context.Context, code string) (op.AuthRequest, error) {
	return s.AuthRequestByID(context.Background(), code)
}

func (s *storage) DeleteAuthRequest(_ context.Context, id string) error {
	s.sessions.Range(func(key, v any) bool {
		if v.(*authSession).id == id && !strings.HasPrefix(key.(string), refreshPrefix) {
			s.sessions.Delete(key)
		}
		return true
	})
	return nil
}

const refreshPrefix = "refresh-"

func (s *storage) CreateAccessAndRefreshTokens(ctx context.Context, r op.TokenRequest,
	_ string) (id, refresh string, ends time.Time, err error) {
	id, ends, err = s.CreateAccessToken(ctx, r)
	return id, s.saveSession(refreshPrefix+rand.Text(), r.(*authSession)), ends, err
}

func (s *storage) TokenRequestByRefreshToken(_ context.Context, token string) (op.RefreshTokenRequest, error) {
	return s.takeSession(token)
}

func (s *storage) SetUserinfoFromScopes(context.Context, *oidc.UserInfo, string, string, []string) error {
	return nil
}

func (s *storage) GetClientByClientID(_ context.Context, id string) (op.Client, error) {
	if id != ConsoleID {
		return nil, errors.New("no such client")
	}
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	return &consoleClient{account{id: id}, s.p.callback}, nil
}

type consoleClient struct {
	account
	callback string
}

func (c *consoleClient) RedirectURIs() []string              { return []string{c.callback} }
func (c *consoleClient) ApplicationType() op.ApplicationType { return op.ApplicationTypeNative }
func (c *consoleClient) AuthMethod() oidc.AuthMethod         { return oidc.AuthMethodNone }
func (c *consoleClient) ResponseTypes() []oidc.ResponseType {
	return []oidc.ResponseType{oidc.ResponseTypeCode}
}
func (c *consoleClient) LoginURL(id string) string            { return "/authorize/callback?id=" + id }
func (c *consoleClient) IDTokenLifetime() time.Duration       { return time.Hour }
func (c *consoleClient) DevMode() bool                        { return false }
func (c *consoleClient) IsScopeAllowed(string) bool           { return false }
func (c *consoleClient) IDTokenUserinfoClaimsAssertion() bool { return false }
func (c *consoleClient) GrantTypes() []oidc.GrantType {
	return []oidc.GrantType{oidc.GrantTypeCode, oidc.GrantTypeRefreshToken}
}

func (c *consoleClient) RestrictAdditionalIdTokenScopes() func([]string) []string {
	return c.RestrictAdditionalAccessTokenScopes()
}
