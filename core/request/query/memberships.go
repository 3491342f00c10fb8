package query

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security/access"
)

// ProtectMemberships removes the filters with which another tool would delete a membership in a group that has a DENY
// entry. Such a tool treats the membership as an ALLOW that it can safely revoke. The result adds the errors of those
// filters to the response for the remaining ones. It is nil if the request is unchanged.
func ProtectMemberships(img *image.Image, req *kmsg.DeleteACLsRequest, software string) func(kmsg.Response) {
	if software == ownSoftware {
		return nil
	}
	protected := deniedMemberships(img)
	var kept []kmsg.DeleteACLsRequestFilter
	messages := make([]*string, len(req.Filters))
	for i, q := range req.Filters {
		if a := protected.find(&q); a != nil {
			user, group, _ := access.Membership(a)
			messages[i] = new(fmt.Sprintf("The filter matches the membership of %.100q in the group %.100q, and "+
				"deleting it would exempt that user from the group's DENY ACLs. Exclude Member: principals from this "+
				"tool, or run: odradek user groups remove", user, group))
		} else {
			kept = append(kept, q)
		}
	}
	if len(kept) == len(req.Filters) {
		return nil
	}
	req.Filters = kept
	return func(body kmsg.Response) {
		resp := body.(*kmsg.DeleteACLsResponse)
		for i, message := range messages {
			if message != nil {
				resp.Results = slices.Insert(resp.Results, min(i, len(resp.Results)),
					kmsg.DeleteACLsResponseResult{ErrorCode: int16(errcode.PolicyViolation), ErrorMessage: message})
			}
		}
	}
}

// membershipIndex lists each membership under both its principal and its resource name.
type membershipIndex map[string][]*image.AccessControlEntryRecord

// deniedMemberships returns the memberships in the groups to which a DENY entry applies.
func deniedMemberships(img *image.Image) membershipIndex {
	denied, index := map[string]bool{}, membershipIndex{}
	for _, a := range img.SelectACLs(access.DeniesGroup) {
		denied[a.Principal] = true
	}
	if len(denied) == 0 {
		return nil
	}
	for a := range img.ACLs() {
		if _, _, ok := access.Membership(a); ok && (denied[a.ResourceName] || denied[access.GroupType+":*"]) {
			index[a.Principal], index[a.ResourceName] = append(index[a.Principal], a), append(index[a.ResourceName], a)
		}
	}
	return index
}

// find returns a membership that a filter would delete, or nil. The controller deletes none for a filter that has
// neither a principal nor a resource name.
func (m membershipIndex) find(q *kmsg.DeleteACLsRequestFilter) *image.AccessControlEntryRecord {
	f := access.Choice{Type: q.ResourceType, Pattern: q.ResourcePatternType, Name: q.ResourceName,
		Principal: q.Principal, Host: q.Host, Operation: q.Operation, Permission: q.PermissionType}
	if key := cmp.Or(q.Principal, q.ResourceName); key != nil {
		if i := slices.IndexFunc(m[*key], f.Matches); i >= 0 {
			return m[*key][i]
		}
	}
	return nil
}
