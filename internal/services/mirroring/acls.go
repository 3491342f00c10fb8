package mirroring

import (
	"cmp"
	"fmt"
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

func (a acl) String() string {
	name := a.name
	if a.pattern == kmsg.ACLResourcePatternTypePrefixed {
		name += "*"
	}
	text := fmt.Sprintf("%v %v on %v %s for %s", a.permission, a.operation, a.kind, name, a.principal)
	if a.host != "*" {
		text += " from " + a.host
	}
	return text
}

// deniesWrites reports whether an ACL denies writes to any of the topics.
func (a acl) deniesWrites(topics []string) bool {
	return a.kind == kmsg.ACLResourceTypeTopic && a.permission == kmsg.ACLPermissionTypeDeny &&
		(a.operation == kmsg.ACLOperationWrite || a.operation == kmsg.ACLOperationAll) &&
		(a.name == "*" && a.operation == kmsg.ACLOperationWrite || slices.ContainsFunc(topics, func(topic string) bool {
			return a.name == "*" || a.name == topic ||
				a.pattern == kmsg.ACLResourcePatternTypePrefixed && strings.HasPrefix(topic, a.name)
		}))
}

// aclScope decides which ACLs a mirror keeps equal to the source's.
type aclScope struct {
	view               *mirrorView
	selected, promoted []string // topics
}

func newACLScope(v *mirrorView, source *cluster) aclScope {
	scope := aclScope{view: v, selected: v.newTopics(source)}
	for _, t := range v.selectTopics(nil) {
		scope.selected = append(scope.selected, t.Name)
		if t.State == mirror.Promoting || t.State == mirror.Promoted {
			scope.promoted = append(scope.promoted, t.Name)
		}
	}
	return scope
}

// excludes reports whether the mirror neither creates nor deletes an ACL. Operators fence a topic on the source before
// its promotion, and retire its ACLs there afterwards. Neither must block the clients in this cluster.
func (c *aclScope) excludes(a acl) bool {
	if patterns := c.view.Spec.ACLs; !mirror.Matches(patterns, a.principal) &&
		!mirror.Matches(patterns, strings.TrimPrefix(a.principal, "User:")) {
		return true
	}
	fenced := c.selected
	if a.operation == kmsg.ACLOperationAll { // it also stops the mirror, so it is a fence only after a promotion
		fenced = c.promoted
	}
	if a.principal == "User:*" && a.host == "*" && a.deniesWrites(fenced) {
		return true
	}
	_, promoted := slices.BinarySearch(c.promoted, a.name)
	return promoted && a.kind == kmsg.ACLResourceTypeTopic && a.pattern == kmsg.ACLResourcePatternTypeLiteral
}

func allACLsRequest() *kmsg.DescribeACLsRequest {
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType, req.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	req.Operation, req.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	return req
}

// aclsIn returns the ACLs of a response. DENY entries are sorted first.
func aclsIn(resp *kmsg.DescribeACLsResponse) (list []acl) {
	for _, r := range resp.Resources {
		for _, e := range r.ACLs {
			list = append(list, acl{r.ResourceType, r.ResourceName, r.ResourcePatternType, e.Principal, e.Host,
				e.Operation, e.PermissionType})
		}
	}
	slices.SortFunc(list, compareACLs)
	return list
}

func (s *Session) listACLs(side Side, to proto.Target) ([]acl, error) {
	resp, err := sendRequest[*kmsg.DescribeACLsResponse](s, call{side: side, to: to, req: allACLsRequest()})
	if err != nil {
		return nil, err
	}
	return aclsIn(resp), errorForCode(side, "DescribeACLs", noPartition, resp.ErrorCode,
		stringOrEmpty(resp.ErrorMessage))
}

// deniedWritesGap names the local ACLs that deny writes to the selected topics. They may be copies of a fence for one
// principal, or remain from the time when this cluster was the source.
func (s *Session) deniedWritesGap(v *mirrorView, patterns []string) []string {
	var topics, denials []string
	for _, t := range v.selectTopics(patterns) {
		topics = append(topics, t.Name)
	}
	list, err := s.listACLs(Local, v.newestBroker)
	if err != nil && !isUnsupported(err) {
		return []string{"cannot check whether an ACL denies writes to the promoted topics: " + err.Error()}
	}
	for _, a := range list {
		if a.deniesWrites(topics) {
			denials = append(denials, a.String())
		}
	}
	return gap("these ACLs deny writes to promoted topics: %s; remove those that were meant for the cutover", denials)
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
func (s *Session) syncACLs(v *mirrorView, source *cluster) error {
	if len(v.Spec.ACLs) == 0 || v.Closed {
		return nil
	}
	localACLs, err := s.listACLs(Local, v.newestBroker)
	if err != nil {
		return err
	}
	sourceACLs, err := s.listACLs(Source, proto.Any())
	if err != nil {
		return err
	}
	// The source can take long to respond, and a failover in that time ends the copying of ACLs.
	if v, err = s.describe(v.Name); err != nil || v.Closed {
		return err
	}
	scope := newACLScope(v, source)
	missing := slices.DeleteFunc(without(sourceACLs, localACLs), scope.excludes)
	extra := slices.DeleteFunc(without(localACLs, sourceACLs), scope.excludes)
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
