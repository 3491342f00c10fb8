package clientlib

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// DelegationToken lets a client act as the token's owner without the owner's credentials. Principals have the form
// User:NAME.
type DelegationToken struct {
	ID               string // the SCRAM user name
	HMAC             []byte // the SCRAM password, in Base64
	Owner, Requester string
	Renewers         []string
	Issued, Expires  time.Time
	MaxExpiry        time.Time // no renewal extends the token beyond this time
}

// NewDelegationToken describes a token to create. In a principal, the prefix User: is optional.
type NewDelegationToken struct {
	Owner       string // empty: the client's own principal
	Renewers    []string
	MaxLifetime time.Duration // 0: the broker's delegation.token.max.lifetime.ms
}

const userType = "User"

func userName(principal string) string { return strings.TrimPrefix(principal, userType+":") }

// millisOrDefault converts a duration for a request in which -1 selects the default.
func millisOrDefault(d time.Duration) int64 { return cmp.Or(d.Milliseconds(), -1) }

var tokenHints = map[errcode.Code]string{
	errcode.TokenAuthDisabled:        "set the same delegation.token.secret.key on all nodes",
	errcode.TokenRequestNotAllowed:   "authenticate with SASL or a client certificate, and not with a delegation token",
	errcode.TokenOwnerMismatch:       "only the owner and the renewers of a token can renew or expire it",
	errcode.TokenAuthorizationFailed: "you need an ACL that allows CREATE_TOKENS on the owner",
	errcode.TokenExpired:             "create a new token",
}

func tokenError(op, broker string, code int16) error {
	err := refusal(op, "", -1, broker, code, nil)
	if e, ok := errors.AsType[*proto.Error](err); ok {
		e.Hint = tokenHints[e.Code]
	}
	return err
}

// CreateDelegationToken creates a token.
func (a *Admin) CreateDelegationToken(ctx context.Context, t NewDelegationToken) (DelegationToken, error) {
	req := kmsg.NewPtrCreateDelegationTokenRequest()
	req.MaxLifetimeMillis = millisOrDefault(t.MaxLifetime)
	if t.Owner != "" {
		req.OwnerPrincipalType, req.OwnerPrincipalName = new(userType), new(userName(t.Owner))
	}
	var renewers []string
	for _, r := range t.Renewers {
		req.Renewers = append(req.Renewers,
			kmsg.CreateDelegationTokenRequestRenewer{PrincipalType: userType, PrincipalName: userName(r)})
		renewers = append(renewers, userType+":"+userName(r))
	}
	resp, broker, err := ask(ctx, a, req, proto.Any(),
		func(r *kmsg.CreateDelegationTokenResponse) errcode.Code { return moved(r.ErrorCode) })
	if err == nil {
		err = tokenError("CreateDelegationToken", broker, resp.ErrorCode)
	}
	if err != nil {
		return DelegationToken{}, err
	}
	return DelegationToken{ID: resp.TokenID, HMAC: resp.HMAC, Owner: resp.PrincipalType + ":" + resp.PrincipalName,
		Requester: resp.TokenRequesterPrincipalType + ":" + resp.TokenRequesterPrincipalName, Renewers: renewers,
		Issued: time.UnixMilli(resp.IssueTimestamp), Expires: time.UnixMilli(resp.ExpiryTimestamp),
		MaxExpiry: time.UnixMilli(resp.MaxTimestamp)}, nil
}

// DelegationTokens lists the tokens that the client may describe, oldest first. With principals, it lists only the
// tokens that one of them owns, has requested or may renew.
func (a *Admin) DelegationTokens(ctx context.Context, principals ...string) (tokens []DelegationToken, _ error) {
	req := kmsg.NewPtrDescribeDelegationTokenRequest()
	for _, p := range principals {
		req.Owners = append(req.Owners,
			kmsg.DescribeDelegationTokenRequestOwner{PrincipalType: userType, PrincipalName: userName(p)})
	}
	resp, broker, err := ask[*kmsg.DescribeDelegationTokenResponse](ctx, a, req, proto.Any(), nil)
	if err != nil {
		return nil, err
	}
	for _, d := range resp.TokenDetails {
		t := DelegationToken{ID: d.TokenID, HMAC: d.HMAC, Owner: d.PrincipalType + ":" + d.PrincipalName,
			Requester: d.TokenRequesterPrincipalType + ":" + d.TokenRequesterPrincipalName,
			Issued:    time.UnixMilli(d.IssueTimestamp), Expires: time.UnixMilli(d.ExpiryTimestamp),
			MaxExpiry: time.UnixMilli(d.MaxTimestamp)}
		for _, r := range d.Renewers {
			t.Renewers = append(t.Renewers, r.PrincipalType+":"+r.PrincipalName)
		}
		tokens = append(tokens, t)
	}
	slices.SortFunc(tokens, func(a, b DelegationToken) int {
		return cmp.Or(a.Issued.Compare(b.Issued), cmp.Compare(a.ID, b.ID))
	})
	return tokens, tokenError("DescribeDelegationToken", broker, resp.ErrorCode)
}

// RenewDelegationToken makes a token valid for a period from now, and returns its new expiry. A period of 0 selects
// the broker's delegation.token.expiry.time.ms.
func (a *Admin) RenewDelegationToken(ctx context.Context, hmac []byte, period time.Duration) (time.Time, error) {
	req := &kmsg.RenewDelegationTokenRequest{HMAC: hmac, RenewTimeMillis: millisOrDefault(period)}
	resp, broker, err := ask(ctx, a, req, proto.Any(),
		func(r *kmsg.RenewDelegationTokenResponse) errcode.Code { return moved(r.ErrorCode) })
	if err != nil {
		return time.Time{}, err
	}
	return time.UnixMilli(resp.ExpiryTimestamp), tokenError("RenewDelegationToken", broker, resp.ErrorCode)
}

// ExpireDelegationToken ends a token after a period, and returns its new expiry. A period of 0 deletes the token.
func (a *Admin) ExpireDelegationToken(ctx context.Context, hmac []byte, period time.Duration) (time.Time, error) {
	req := &kmsg.ExpireDelegationTokenRequest{HMAC: hmac, ExpiryPeriodMillis: millisOrDefault(period)}
	resp, broker, err := ask(ctx, a, req, proto.Any(),
		func(r *kmsg.ExpireDelegationTokenResponse) errcode.Code { return moved(r.ErrorCode) })
	if err != nil {
		return time.Time{}, err
	}
	return time.UnixMilli(resp.ExpiryTimestamp), tokenError("ExpireDelegationToken", broker, resp.ErrorCode)
}
