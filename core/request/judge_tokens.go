package request

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
)

// BarredFromTokens reports whether a request is about delegation tokens, and of somebody who may not
// ask, with ACLs or without: a token makes no other, and nobody has one who has not said who he is.
func BarredFromTokens(key api.Key, s *access.Subject) bool {
	return key >= api.CreateDelegationToken && key <= api.DescribeDelegationToken &&
		(s.ByToken || s.Principal == access.Anonymous())
}

// TokenOwner is for whom a token is to stand.
func TokenOwner(req *kmsg.CreateDelegationTokenRequest, asker *access.Subject) access.Principal {
	if req.OwnerPrincipalName == nil || *req.OwnerPrincipalName == "" {
		return asker.Principal
	}
	owner := access.Principal{Name: *req.OwnerPrincipalName}
	if req.OwnerPrincipalType != nil {
		owner.Type = *req.OwnerPrincipalType
	}
	return owner
}

func createToken(j *Judge, needs []Need, req kmsg.Request) (kmsg.Response, After) {
	owner := TokenOwner(req.(*kmsg.CreateDelegationTokenRequest), j.Subject)
	if owner != j.Subject.Principal && !j.has(&needs[0], owner.String()) {
		return Refuse(req, needs[0].Code), nil
	}
	return nil, nil
}

// describeTokens leaves those that the client owns, has asked for, may renew or may describe: the
// answer has their passwords.
func describeTokens(j *Judge, needs []Need, _ kmsg.Request) (kmsg.Response, After) {
	type detail = kmsg.DescribeDelegationTokenResponseTokenDetail
	return nil, func(answer kmsg.Response) {
		resp := answer.(*kmsg.DescribeDelegationTokenResponse)
		resp.TokenDetails = slices.DeleteFunc(resp.TokenDetails, func(t detail) bool {
			named := []access.Principal{{Type: t.PrincipalType, Name: t.PrincipalName},
				{Type: t.TokenRequesterPrincipalType, Name: t.TokenRequesterPrincipalName}}
			for _, r := range t.Renewers {
				named = append(named, access.Principal{Type: r.PrincipalType, Name: r.PrincipalName})
			}
			return !slices.Contains(named, j.Subject.Principal) && !j.has(&needs[0], t.TokenID) &&
				!j.has(&needs[1], named[0].String())
		})
	}
}
