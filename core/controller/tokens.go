package controller

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/core/security"
	"odradek/core/security/access"
)

// Delegation tokens are limited because any user can create them, and every node keeps all of them in memory.
const (
	maxTokens         = 100_000
	maxRenewers       = 100
	maxPrincipalBytes = 1024
)

// TokenIndex finds delegation tokens by their HMAC, which is not stored in any record. Only the active controller keeps
// one, because it creates all new tokens. The zero value is ready to use.
type TokenIndex struct {
	ids   map[string]string
	count int // of the tokens, each of which can have two HMACs
}

func (s *State) tokenIndex(img *image.Image) *TokenIndex {
	if s.Tokens.ids == nil {
		s.Tokens.ids = map[string]string{}
		for t := range img.Tokens() {
			s.Tokens.add(s.Config.Delegation, t.TokenID)
		}
	}
	return s.Tokens
}

func (x *TokenIndex) add(d *config.Delegation, id string) {
	x.count++
	for _, hmac := range d.AcceptedHMACs(id) {
		x.ids[string(hmac)] = id
	}
}

func (x *TokenIndex) remove(d *config.Delegation, id string) {
	before := len(x.ids)
	for _, hmac := range d.AcceptedHMACs(id) {
		delete(x.ids, string(hmac))
	}
	if len(x.ids) < before {
		x.count--
	}
}

// CreateDelegationToken creates a token. The connection has already authorized the request.
func (s *State) CreateDelegationToken(img *image.Image,
	req *kmsg.CreateDelegationTokenRequest) ([]image.Record, *kmsg.CreateDelegationTokenResponse) {
	resp := req.ResponseKind().(*kmsg.CreateDelegationTokenResponse)
	requester, owner, d := s.Asker.Principal, request.TokenOwner(req, &s.Asker), s.Config.Delegation
	resp.PrincipalType, resp.PrincipalName = owner.Type, owner.Name
	resp.TokenRequesterPrincipalType, resp.TokenRequesterPrincipalName = requester.Type, requester.Name
	t := &image.DelegationTokenRecord{Owner: owner.String(), Requester: requester.String(), IssueTimestamp: s.Wall}
	principals := []access.Principal{owner}
	for _, r := range req.Renewers {
		principals = append(principals, access.Principal{Type: r.PrincipalType, Name: r.PrincipalName})
		t.Renewers = append(t.Renewers, principals[len(principals)-1].String())
	}
	code := errcode.None
	switch {
	case slices.ContainsFunc(principals, func(p access.Principal) bool { return p.Type != "User" }):
		code = errcode.InvalidPrincipalType
	case d == nil:
		code = errcode.TokenAuthDisabled
	case img.Feature(image.MetadataVersion) < tokensSince:
		code = errcode.UnsupportedVersion
	case len(t.Renewers) > maxRenewers || s.tokenIndex(img).count >= maxTokens ||
		slices.ContainsFunc(principals, func(p access.Principal) bool { return len(p.Name) > maxPrincipalBytes }):
		code = errcode.PolicyViolation
	}
	if resp.ErrorCode = int16(code); code != errcode.None {
		return nil, resp
	}
	t.TokenID, t.MaxTimestamp = s.NewID().String(), s.deadline(req.MaxLifetimeMillis, d.LifetimeMs)
	t.ExpirationTimestamp = min(t.MaxTimestamp, s.deadline(0, d.ExpiryMs))
	resp.TokenID, resp.HMAC = t.TokenID, d.HMAC(t.TokenID)
	resp.IssueTimestamp, resp.ExpiryTimestamp = int64(t.IssueTimestamp), int64(t.ExpirationTimestamp)
	resp.MaxTimestamp = int64(t.MaxTimestamp)
	s.tokenIndex(img).add(d, t.TokenID)
	return []image.Record{t}, resp
}

// tokensSince is the first metadata.version with delegation token records (3.6-IV2).
const tokensSince = 14

// deadline returns the current time plus requestedMs. It uses maxMs instead if requestedMs is larger or not positive.
func (s *State) deadline(requestedMs, maxMs int64) record.UnixMillis {
	if requestedMs > 0 {
		maxMs = min(requestedMs, maxMs)
	}
	return s.Wall + record.UnixMillis(maxMs)
}

// authorizedToken looks up a token and checks that the requester may renew or expire it.
func (s *State) authorizedToken(img *image.Image, hmac []byte) (*image.DelegationTokenRecord, errcode.Code) {
	if s.Config.Delegation == nil {
		return nil, errcode.TokenAuthDisabled
	}
	t, ok := img.Token(s.tokenIndex(img).ids[string(hmac)])
	switch requester := s.Asker.Principal.String(); {
	case !ok:
		return nil, errcode.TokenNotFound
	case t.Owner != requester && !slices.Contains(t.Renewers, requester):
		return nil, errcode.TokenOwnerMismatch
	}
	return t, errcode.None
}

// setExpiry changes the expiration time of an unexpired token, up to its maximum lifetime.
func (s *State) setExpiry(t *image.DelegationTokenRecord, until record.UnixMillis) ([]image.Record, int16, int64) {
	if security.Ends(t) < s.Wall {
		return nil, int16(errcode.TokenExpired), 0
	}
	next := *t
	if next.ExpirationTimestamp = min(until, t.MaxTimestamp); next.ExpirationTimestamp == t.ExpirationTimestamp {
		return nil, 0, int64(t.ExpirationTimestamp)
	}
	return []image.Record{&next}, 0, int64(next.ExpirationTimestamp)
}

// RenewDelegationToken extends a token by another renewal period.
func (s *State) RenewDelegationToken(img *image.Image,
	req *kmsg.RenewDelegationTokenRequest) (records []image.Record, resp *kmsg.RenewDelegationTokenResponse) {
	resp = req.ResponseKind().(*kmsg.RenewDelegationTokenResponse)
	t, code := s.authorizedToken(img, req.HMAC)
	if resp.ErrorCode = int16(code); code == errcode.None {
		records, resp.ErrorCode, resp.ExpiryTimestamp = s.setExpiry(t,
			s.deadline(req.RenewTimeMillis, s.Config.Delegation.ExpiryMs))
	}
	return records, resp
}

// ExpireDelegationToken makes a token expire after the requested period, or immediately if the period is negative.
func (s *State) ExpireDelegationToken(img *image.Image,
	req *kmsg.ExpireDelegationTokenRequest) (records []image.Record, resp *kmsg.ExpireDelegationTokenResponse) {
	resp = req.ResponseKind().(*kmsg.ExpireDelegationTokenResponse)
	t, code := s.authorizedToken(img, req.HMAC)
	switch resp.ErrorCode = int16(code); {
	case code != errcode.None:
	case req.ExpiryPeriodMillis < 0:
		s.Tokens.remove(s.Config.Delegation, t.TokenID)
		records, resp.ExpiryTimestamp = []image.Record{&image.RemoveDelegationTokenRecord{TokenID: t.TokenID}}, int64(s.Wall)
	default:
		left := int64(t.MaxTimestamp - s.Wall)
		records, resp.ErrorCode, resp.ExpiryTimestamp = s.setExpiry(t,
			s.Wall+record.UnixMillis(min(req.ExpiryPeriodMillis, left)))
	}
	return records, resp
}

// ExpiredTokens returns up to one batch of records that remove expired tokens.
func (s *State) ExpiredTokens(img *image.Image) (records []image.Record) {
	for t := range img.Tokens() {
		if security.Ends(t) < s.Wall && len(records) < MaxRecords {
			records = append(records, &image.RemoveDelegationTokenRecord{TokenID: t.TokenID})
			s.Tokens.remove(s.Config.Delegation, t.TokenID)
		}
	}
	return records
}
