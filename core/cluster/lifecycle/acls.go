package lifecycle

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
)

// awaitACLs delays the response to an ACL change until this broker enforces the change, for at most
// visibilityTimeoutMs. The client's next request would otherwise be authorized by the old ACLs.
func (l *Lifecycle) awaitACLs(r *contract.Request, response kmsg.Response, remainingMs int64) {
	id := l.NewID()
	l.delayedResponses = append(l.delayedResponses, delayedResponse{id: id, request: r, response: response})
	l.After(env.Key(env.TimerAutoCreated, id), min(max(remainingMs, 0), visibilityTimeoutMs))
}

// aclChangePending reports whether a response confirms an ACL change that is not in the metadata image yet.
func aclChangePending(img *image.Image, req kmsg.Request, response kmsg.Response) bool {
	var acls []image.AccessControlEntryRecord
	created, isCreation := response.(*kmsg.CreateACLsResponse)
	if isCreation {
		acls = createdACLs(req.(*kmsg.CreateACLsRequest), created)
	} else if deleted, ok := response.(*kmsg.DeleteACLsResponse); ok {
		acls = deletedACLs(deleted)
	}
	if len(acls) == 0 {
		return false
	}
	present := img.ExistingACLs(acls)
	for _, a := range acls {
		if present[a] != isCreation {
			return true
		}
	}
	return false
}

func createdACLs(req *kmsg.CreateACLsRequest, resp *kmsg.CreateACLsResponse) (acls []image.AccessControlEntryRecord) {
	for i := range min(len(req.Creations), len(resp.Results)) {
		if c := &req.Creations[i]; resp.Results[i].ErrorCode == 0 {
			acls = append(acls, image.AccessControlEntryRecord{ResourceType: int8(c.ResourceType),
				ResourceName: c.ResourceName, PatternType: int8(c.ResourcePatternType), Principal: c.Principal,
				Host: c.Host, Operation: int8(c.Operation), PermissionType: int8(c.PermissionType)})
		}
	}
	return acls
}

func deletedACLs(resp *kmsg.DeleteACLsResponse) (acls []image.AccessControlEntryRecord) {
	for i := range resp.Results {
		for _, m := range resp.Results[i].MatchingACLs {
			if m.ErrorCode == 0 {
				acls = append(acls, image.AccessControlEntryRecord{ResourceType: int8(m.ResourceType),
					ResourceName: m.ResourceName, PatternType: int8(m.ResourcePatternType), Principal: m.Principal,
					Host: m.Host, Operation: int8(m.Operation), PermissionType: int8(m.PermissionType)})
			}
		}
	}
	return acls
}
