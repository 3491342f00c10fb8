package query

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// DescribeDelegationToken lists the tokens that the given principals own, requested or may renew. Without principals,
// it lists all tokens. If authorization is enabled, the connection removes those that the client may not see.
func DescribeDelegationToken(v *View, req *kmsg.DescribeDelegationTokenRequest) *kmsg.DescribeDelegationTokenResponse {
	resp := req.ResponseKind().(*kmsg.DescribeDelegationTokenResponse)
	if v.Config.Delegation == nil {
		resp.ErrorCode = int16(errcode.TokenAuthDisabled)
		return resp
	}
	named := make(map[string]bool, len(req.Owners))
	for _, o := range req.Owners {
		named[o.PrincipalType+":"+o.PrincipalName] = true
	}
	for t := range v.Image.Tokens() {
		if req.Owners != nil && !named[t.Owner] && !named[t.Requester] &&
			!slices.ContainsFunc(t.Renewers, func(r string) bool { return named[r] }) {
			continue
		}
		out := kmsg.DescribeDelegationTokenResponseTokenDetail{TokenID: t.TokenID,
			HMAC: v.Config.Delegation.HMAC(t.TokenID), IssueTimestamp: int64(t.IssueTimestamp),
			ExpiryTimestamp: int64(t.ExpirationTimestamp), MaxTimestamp: int64(t.MaxTimestamp)}
		out.PrincipalType, out.PrincipalName, _ = strings.Cut(t.Owner, ":")
		out.TokenRequesterPrincipalType, out.TokenRequesterPrincipalName, _ = strings.Cut(t.Requester, ":")
		for _, renewer := range t.Renewers {
			var r kmsg.DescribeDelegationTokenResponseTokenDetailRenewer
			r.PrincipalType, r.PrincipalName, _ = strings.Cut(renewer, ":")
			out.Renewers = append(out.Renewers, r)
		}
		resp.TokenDetails = append(resp.TokenDetails, out)
	}
	return resp
}
