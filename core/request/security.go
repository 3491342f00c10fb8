package request

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/security/access"
)

// securitySpecs are the requests for authentication, ACLs, users and delegation tokens.
var securitySpecs = []*Spec{
	&saslHandshakeSpec, &saslAuthenticateSpec, &describeACLsSpec, &createACLsSpec, &deleteACLsSpec,
	&describeUserSCRAMSpec, &alterUserSCRAMSpec, &createDelegationTokenSpec, &renewDelegationTokenSpec,
	&expireDelegationTokenSpec, &describeDelegationTokenSpec,
}

var saslHandshakeSpec = Spec{
	Key:   api.SASLHandshake,
	Shape: Shape{Text()},
	Needs: public,
}

var saslAuthenticateSpec = Spec{
	Key:   api.SASLAuthenticate,
	Shape: Shape{Bytes()},
	Needs: public,
}

var describeACLsSpec = Spec{
	Key: api.DescribeACLs,
	Shape: Shape{Fixed(1), Text().OrNull(0), Fixed(1).Since(1), Text().OrNull(0), Text().OrNull(0), Fixed(1),
		Fixed(1)},
	Needs:  describesCluster,
	Errors: singleError(func(r *kmsg.DescribeACLsResponse, v Visit) { v(&r.ErrorCode, &r.ErrorMessage) }),
}

var createACLsSpec = Spec{
	Key:   api.CreateACLs,
	Shape: Shape{Array(Fixed(1), Text(), Fixed(1).Since(1), Text(), Text(), Fixed(1), Fixed(1))},
	Needs: altersCluster,
	Errors: errorPerItem(
		func(q *kmsg.CreateACLsRequest, r *kmsg.CreateACLsResponse) {
			r.Results = make([]kmsg.CreateACLsResponseResult, len(q.Creations))
		},
		func(r *kmsg.CreateACLsResponse, visit Visit) {
			for i := range r.Results {
				visit(&r.Results[i].ErrorCode, &r.Results[i].ErrorMessage)
			}
		}, nil),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.CreateACLsRequest) {
			for _, c := range q.Creations {
				a.addResource(aclText(c.PermissionType, c.Principal, c.Operation, c.ResourceType, c.ResourceName))
			}
		}),
	},
}

var deleteACLsSpec = Spec{
	Key: api.DeleteACLs,
	Shape: Shape{Array(Fixed(1), Text().OrNull(0), Fixed(1).Since(1), Text().OrNull(0), Text().OrNull(0), Fixed(1),
		Fixed(1))},
	Needs: altersCluster,
	Errors: errorPerItem(
		func(q *kmsg.DeleteACLsRequest, r *kmsg.DeleteACLsResponse) {
			r.Results = make([]kmsg.DeleteACLsResponseResult, len(q.Filters))
		},
		func(r *kmsg.DeleteACLsResponse, visit Visit) {
			for i := range r.Results {
				visit(&r.Results[i].ErrorCode, &r.Results[i].ErrorMessage)
			}
		},
		func(r *kmsg.DeleteACLsResponse) {
			for i := range r.Results {
				r.Results[i].MatchingACLs = nil
			}
		}),
	Audit: &Audit{
		Outcome: auditOutcome(func(a *Act, r *kmsg.DeleteACLsResponse) {
			for _, result := range r.Results {
				a.recordTopLevelCode(result.ErrorCode) // a filter that matches nothing changes nothing
				for _, m := range result.MatchingACLs {
					a.recordCode(m.ErrorCode)
					a.addResource(aclText(m.PermissionType, m.Principal, m.Operation, m.ResourceType, m.ResourceName))
				}
			}
		}),
	},
}

// aclText describes an ACL for the audit log.
func aclText(permission kmsg.ACLPermissionType, principal string, operation kmsg.ACLOperation,
	on kmsg.ACLResourceType, name string) string {
	return strings.Join([]string{permission.String(), principal, operation.String(), on.String(), name}, " ")
}

var describeUserSCRAMSpec = Spec{
	Key:   api.DescribeUserSCRAM,
	Shape: Shape{Array(Text()).OrNull(0)},
	Needs: describesCluster,
	Errors: errorPerItem(
		func(q *kmsg.DescribeUserSCRAMCredentialsRequest, r *kmsg.DescribeUserSCRAMCredentialsResponse) {
			for _, u := range q.Users {
				r.Results = append(r.Results, kmsg.DescribeUserSCRAMCredentialsResponseResult{User: u.Name})
			}
		},
		func(r *kmsg.DescribeUserSCRAMCredentialsResponse, visit Visit) {
			visit(&r.ErrorCode, &r.ErrorMessage)
			for i := range r.Results {
				visit(&r.Results[i].ErrorCode, &r.Results[i].ErrorMessage)
			}
		}, nil),
}

var alterUserSCRAMSpec = Spec{
	Key:   api.AlterUserSCRAM,
	Shape: Shape{Array(Text(), Fixed(1)), Array(Text(), Fixed(1), Fixed(4), Bytes(), Bytes())},
	Needs: altersCluster,
	Errors: errorPerItem(
		func(q *kmsg.AlterUserSCRAMCredentialsRequest, r *kmsg.AlterUserSCRAMCredentialsResponse) {
			named := map[string]bool{}
			add := func(name string) {
				if !named[name] {
					named[name] = true
					r.Results = append(r.Results, kmsg.AlterUserSCRAMCredentialsResponseResult{User: name})
				}
			}
			for _, d := range q.Deletions {
				add(d.Name)
			}
			for i := range q.Upsertions {
				add(q.Upsertions[i].Name)
			}
		},
		func(r *kmsg.AlterUserSCRAMCredentialsResponse, visit Visit) {
			for i := range r.Results {
				visit(&r.Results[i].ErrorCode, &r.Results[i].ErrorMessage)
			}
		}, nil),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.AlterUserSCRAMCredentialsRequest) {
			for _, u := range q.Upsertions {
				a.addResource(u.Name)
			}
			for _, d := range q.Deletions {
				a.addResource(d.Name)
			}
		}),
	},
}

var createDelegationTokenSpec = Spec{
	Key:       api.CreateDelegationToken,
	Shape:     Shape{Text().OrNull(0).Since(3), Text().OrNull(0).Since(3), Array(Text(), Text()), Fixed(8)},
	Needs:     []Need{{Others, []Right{{createTokens, owner}}, Whole, errcode.TokenAuthorizationFailed}},
	Authorize: authorizeCreateDelegationToken,
	Errors:    singleError(func(r *kmsg.CreateDelegationTokenResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.CreateDelegationTokenRequest) {
			a.addResource(TokenOwner(q, &a.Who).String())
		}),
	},
}

func authorizeCreateDelegationToken(j *Judge, s *Spec, req kmsg.Request) (kmsg.Response, After) {
	owner := TokenOwner(req.(*kmsg.CreateDelegationTokenRequest), j.Subject)
	if owner != j.Subject.Principal && !j.permits(&s.Needs[0], owner.String()) {
		return s.reject(req, s.Needs[0].Code), nil
	}
	return nil, nil
}

var renewDelegationTokenSpec = Spec{
	Key:   api.RenewDelegationToken,
	Shape: Shape{Bytes(), Fixed(8)},
	// Only the owner and the renewers may renew or expire a token, and they need no ACL.
	Needs:  public,
	Errors: singleError(func(r *kmsg.RenewDelegationTokenResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Audit:  &Audit{},
}

var expireDelegationTokenSpec = Spec{
	Key:    api.ExpireDelegationToken,
	Shape:  Shape{Bytes(), Fixed(8)},
	Needs:  public,
	Errors: singleError(func(r *kmsg.ExpireDelegationTokenResponse, v Visit) { v(&r.ErrorCode, nil) }),
	Audit:  &Audit{},
}

var describeDelegationTokenSpec = Spec{
	Key:   api.DescribeDelegationToken,
	Shape: Shape{Array(Text(), Text()).OrNull(0)},
	Needs: []Need{
		{Others, []Right{{describe, token}}, Filter, errcode.None},
		{Others, []Right{{kmsg.ACLOperationDescribeTokens, owner}}, Filter, errcode.None},
	},
	Authorize: authorizeDescribeDelegationToken,
	Errors:    singleError(func(r *kmsg.DescribeDelegationTokenResponse, v Visit) { v(&r.ErrorCode, nil) }),
}

// authorizeDescribeDelegationToken keeps the tokens that the client owns, requested, may renew or
// may describe. The response contains their secrets.
func authorizeDescribeDelegationToken(j *Judge, s *Spec, _ kmsg.Request) (kmsg.Response, After) {
	type detail = kmsg.DescribeDelegationTokenResponseTokenDetail
	return nil, func(response kmsg.Response) {
		resp := response.(*kmsg.DescribeDelegationTokenResponse)
		resp.TokenDetails = slices.DeleteFunc(resp.TokenDetails, func(t detail) bool {
			named := []access.Principal{{Type: t.PrincipalType, Name: t.PrincipalName},
				{Type: t.TokenRequesterPrincipalType, Name: t.TokenRequesterPrincipalName}}
			for _, r := range t.Renewers {
				named = append(named, access.Principal{Type: r.PrincipalType, Name: r.PrincipalName})
			}
			return !slices.Contains(named, j.Subject.Principal) && !j.permits(&s.Needs[0], t.TokenID) &&
				!j.permits(&s.Needs[1], named[0].String())
		})
	}
}

// BarredFromTokens reports whether a client may not send a delegation token request, with or
// without ACLs: it is anonymous, or it authenticated with a token.
func BarredFromTokens(key api.Key, s *access.Subject) bool {
	return key >= api.CreateDelegationToken && key <= api.DescribeDelegationToken &&
		(s.ByToken || s.Principal == access.Anonymous())
}

// TokenOwner returns the principal that owns the token which a request creates.
func TokenOwner(req *kmsg.CreateDelegationTokenRequest, requester *access.Subject) access.Principal {
	if req.OwnerPrincipalName == nil || *req.OwnerPrincipalName == "" {
		return requester.Principal
	}
	owner := access.Principal{Name: *req.OwnerPrincipalName}
	if req.OwnerPrincipalType != nil {
		owner.Type = *req.OwnerPrincipalType
	}
	return owner
}
