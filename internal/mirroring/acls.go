package mirroring

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/mirror"
)

type acl struct {
	kind            kmsg.ACLResourceType
	name            string
	pattern         kmsg.ACLResourcePatternType
	principal, host string
	operation       kmsg.ACLOperation
	permission      kmsg.ACLPermissionType
}

func compareACLs(a, b acl) int {
	return cmp.Or(cmp.Compare(a.permission, b.permission), cmp.Compare(a.kind, b.kind), cmp.Compare(a.name, b.name),
		cmp.Compare(a.pattern, b.pattern), cmp.Compare(a.principal, b.principal), cmp.Compare(a.host, b.host),
		cmp.Compare(a.operation, b.operation))
}

// isWriteFence reports whether an ACL denies all users write access to all topics. Operators add this ACL to the source
// before a promotion. It is not copied, because it would also block producers on the promoted cluster.
func (a *acl) isWriteFence() bool {
	return a.kind == kmsg.ACLResourceTypeTopic && a.name == "*" && a.principal == "User:*" && a.host == "*" &&
		a.operation == kmsg.ACLOperationWrite && a.permission == kmsg.ACLPermissionTypeDeny
}

// listACLs returns the ACLs whose principal matches one of the patterns, with or without the "User:" prefix. DENY
// entries are sorted first.
func (s *Session) listACLs(side Side, patterns []string) (list []acl, err error) {
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType, req.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	req.Operation, req.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	resp, err := sendRequest[*kmsg.DescribeACLsResponse](s, call{side: side, to: proto.Any(), req: req})
	if err != nil {
		return nil, err
	}
	for _, r := range resp.Resources {
		for _, e := range r.ACLs {
			a := acl{r.ResourceType, r.ResourceName, r.ResourcePatternType, e.Principal, e.Host, e.Operation,
				e.PermissionType}
			if !a.isWriteFence() && (mirror.Matches(patterns, a.principal) ||
				mirror.Matches(patterns, strings.TrimPrefix(a.principal, "User:"))) {
				list = append(list, a)
			}
		}
	}
	slices.SortFunc(list, compareACLs)
	return list, errorForCode(side, "DescribeACLs", noPartition, resp.ErrorCode, stringOrEmpty(resp.ErrorMessage))
}

// without returns the ACLs in list that are not in other, which must be sorted.
func without(list, other []acl) []acl {
	return slices.DeleteFunc(slices.Clone(list), func(a acl) bool {
		_, found := slices.BinarySearchFunc(other, a, compareACLs)
		return found
	})
}

// aclsPerRequest keeps each request below the record limit of one metadata batch.
const aclsPerRequest = 1000

// syncACLs makes the matching local ACLs equal to those of the source. It adds DENY entries first and removes them
// last, so that no principal temporarily gains permissions during the update.
func (s *Session) syncACLs(patterns []string) error {
	if len(patterns) == 0 {
		return nil
	}
	sourceACLs, err := s.listACLs(Source, patterns)
	if err != nil {
		return err
	}
	localACLs, err := s.listACLs(Local, patterns)
	if err != nil {
		return err
	}
	missing, extra := without(sourceACLs, localACLs), without(localACLs, sourceACLs)
	denials := func(list []acl) int {
		n, _ := slices.BinarySearchFunc(list, kmsg.ACLPermissionTypeAllow,
			func(a acl, p kmsg.ACLPermissionType) int { return cmp.Compare(a.permission, p) })
		return n
	}
	added, removed := denials(missing), denials(extra)
	denied, revoked := s.createACLs(missing[:added]), s.deleteACLs(extra[removed:])
	if err := cmp.Or(denied, revoked); err != nil {
		return err
	}
	return cmp.Or(s.createACLs(missing[added:]), s.deleteACLs(extra[:removed]))
}

func (s *Session) createACLs(all []acl) (first error) {
	for list := range slices.Chunk(all, aclsPerRequest) {
		req := kmsg.NewPtrCreateACLsRequest()
		for _, a := range list {
			req.Creations = append(req.Creations, kmsg.CreateACLsRequestCreation{ResourceType: a.kind,
				ResourceName: a.name, ResourcePatternType: a.pattern, Principal: a.principal, Host: a.host,
				Operation: a.operation, PermissionType: a.permission})
		}
		resp, err := sendRequest[*kmsg.CreateACLsResponse](s, call{to: proto.Any(), req: req})
		if err != nil {
			return err
		}
		for _, r := range resp.Results {
			first = cmp.Or(first,
				errorForCode(Local, "CreateACLs", noPartition, r.ErrorCode, stringOrEmpty(r.ErrorMessage)))
		}
	}
	return first
}

func (s *Session) deleteACLs(all []acl) (first error) {
	for list := range slices.Chunk(all, aclsPerRequest) {
		req := kmsg.NewPtrDeleteACLsRequest()
		for _, a := range list {
			req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{ResourceType: a.kind,
				ResourceName: &a.name, ResourcePatternType: a.pattern, Principal: &a.principal, Host: &a.host,
				Operation: a.operation, PermissionType: a.permission})
		}
		resp, err := sendRequest[*kmsg.DeleteACLsResponse](s, call{to: proto.Any(), req: req})
		if err != nil {
			return err
		}
		for _, r := range resp.Results {
			first = cmp.Or(first,
				errorForCode(Local, "DeleteACLs", noPartition, r.ErrorCode, stringOrEmpty(r.ErrorMessage)))
		}
	}
	return first
}
