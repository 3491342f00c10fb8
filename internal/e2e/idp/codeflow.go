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

// ConsoleID is the one client that browsers come from. It is public, so it must use PKCE.
const ConsoleID = "console"

// SignIn says who every browser is from now on, and where the console may have them sent back to.
func (p *Provider) SignIn(person, callback string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.person, p.callback = person, callback
}

// visit is a person's login, from the first request to the last refresh token.
type visit struct {
	id, person string
	asked      *oidc.AuthRequest
}

func (v *visit) GetID() string                      { return v.id }
func (v *visit) GetACR() string                     { return "" }
func (v *visit) GetAMR() []string                   { return nil }
func (v *visit) GetAudience() []string              { return []string{Audience} }
func (v *visit) GetAuthTime() time.Time             { return time.Now() }
func (v *visit) GetClientID() string                { return v.asked.ClientID }
func (v *visit) GetNonce() string                   { return v.asked.Nonce }
func (v *visit) GetRedirectURI() string             { return v.asked.RedirectURI }
func (v *visit) GetResponseType() oidc.ResponseType { return v.asked.ResponseType }
func (v *visit) GetResponseMode() oidc.ResponseMode { return v.asked.ResponseMode }
func (v *visit) GetScopes() []string                { return v.asked.Scopes }
func (v *visit) GetState() string                   { return v.asked.State }
func (v *visit) GetSubject() string                 { return v.person }
func (v *visit) Done() bool                         { return true }
func (v *visit) SetCurrentScopes([]string)          {}
func (v *visit) GetCodeChallenge() *oidc.CodeChallenge {
	return &oidc.CodeChallenge{Challenge: v.asked.CodeChallenge, Method: v.asked.CodeChallengeMethod}
}

// keep remembers a visit by an id, a code or a refresh token.
func (s *storage) keep(key string, v *visit) string {
	s.visits.Store(key, v)
	return key
}

// take finds it, once.
func (s *storage) take(key string) (*visit, error) {
	kept, ok := s.visits.LoadAndDelete(key)
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	if !ok || s.p.closed[kept.(*visit).person] {
		return nil, errors.New("no such login")
	}
	return kept.(*visit), nil
}

func (s *storage) CreateAuthRequest(_ context.Context, r *oidc.AuthRequest, _ string) (op.AuthRequest, error) {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	v := &visit{rand.Text(), s.p.person, r}
	s.keep(v.id, v)
	return v, nil
}

func (s *storage) AuthRequestByID(_ context.Context, id string) (op.AuthRequest, error) {
	v, err := s.take(id)
	if err == nil {
		s.keep(id, v)
	}
	return v, err
}

func (s *storage) SaveAuthCode(_ context.Context, id, code string) error {
	v, err := s.take(id)
	s.keep(code, v)
	return err
}

func (s *storage) AuthRequestByCode(_ context.Context, code string) (op.AuthRequest, error) {
	return s.AuthRequestByID(context.Background(), code)
}

func (s *storage) DeleteAuthRequest(_ context.Context, id string) error {
	s.visits.Range(func(key, v any) bool {
		if v.(*visit).id == id && !strings.HasPrefix(key.(string), refreshPrefix) {
			s.visits.Delete(key)
		}
		return true
	})
	return nil
}

const refreshPrefix = "refresh-"

func (s *storage) CreateAccessAndRefreshTokens(ctx context.Context, r op.TokenRequest,
	_ string) (id, refresh string, ends time.Time, err error) {
	id, ends, err = s.CreateAccessToken(ctx, r)
	return id, s.keep(refreshPrefix+rand.Text(), r.(*visit)), ends, err
}

func (s *storage) TokenRequestByRefreshToken(_ context.Context, token string) (op.RefreshTokenRequest, error) {
	return s.take(token)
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
	return &console{account{id: id}, s.p.callback}, nil
}

type console struct {
	account
	callback string
}

func (c *console) RedirectURIs() []string              { return []string{c.callback} }
func (c *console) ApplicationType() op.ApplicationType { return op.ApplicationTypeNative }
func (c *console) AuthMethod() oidc.AuthMethod         { return oidc.AuthMethodNone }
func (c *console) ResponseTypes() []oidc.ResponseType {
	return []oidc.ResponseType{oidc.ResponseTypeCode}
}
func (c *console) LoginURL(id string) string            { return "/authorize/callback?id=" + id }
func (c *console) IDTokenLifetime() time.Duration       { return time.Hour }
func (c *console) DevMode() bool                        { return false }
func (c *console) IsScopeAllowed(string) bool           { return false }
func (c *console) IDTokenUserinfoClaimsAssertion() bool { return false }
func (c *console) GrantTypes() []oidc.GrantType {
	return []oidc.GrantType{oidc.GrantTypeCode, oidc.GrantTypeRefreshToken}
}

func (c *console) RestrictAdditionalIdTokenScopes() func([]string) []string {
	return c.RestrictAdditionalAccessTokenScopes()
}
