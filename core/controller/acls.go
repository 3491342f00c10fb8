package controller

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/access"
)

// maxACLsPerRequest limits the ACLs that one request creates or deletes, like Kafka's MAX_RECORDS_PER_USER_OP.
const maxACLsPerRequest = 10_000

// CreateACLs returns the records that create ACLs. Creating an ACL that already exists succeeds without a record.
func (s *State) CreateACLs(img *image.Image, req *kmsg.CreateACLsRequest) ([]image.Record, *kmsg.CreateACLsResponse) {
	response := req.ResponseKind().(*kmsg.CreateACLsResponse)
	if response.Results = s.rejectGroupACLs(img, req); response.Results != nil {
		return nil, response
	}
	asked := make([]image.AccessControlEntryRecord, len(req.Creations))
	for i := range asked {
		asked[i] = recordOfACL(&req.Creations[i])
	}
	existing := img.ExistingACLs(asked)
	var records []image.Record
	for i := range req.Creations {
		c := &req.Creations[i]
		out := kmsg.NewCreateACLsResponseResult()
		p := checkACL(c, img.Feature(image.MetadataVersion))
		if p == nil && len(records) == maxACLsPerRequest {
			p = problem(errcode.PolicyViolation, "A request can create at most %d ACLs", maxACLsPerRequest)
		}
		if p != nil {
			out.ErrorCode, out.ErrorMessage = int16(p.Code), &p.Message
			response.Results = append(response.Results, out)
			continue
		}
		response.Results = append(response.Results, out)
		a := asked[i]
		if existing[a] {
			continue
		}
		existing[a] = true
		a.ID = s.NewID()
		records = append(records, &a)
	}
	return records, response
}

func withoutID(a *image.AccessControlEntryRecord) image.AccessControlEntryRecord {
	out := *a
	out.ID = record.UUID{}
	return out
}

// checkACL validates an ACL. It uses Kafka's error messages.
func checkACL(c *kmsg.CreateACLsRequestCreation, level int16) *Problem {
	invalid := func(format string, args ...any) *Problem { return problem(errcode.InvalidRequest, format, args...) }
	switch {
	case c.ResourceType == kmsg.ACLResourceTypeCluster && c.ResourceName != access.ClusterName:
		return invalid("The only valid name for the CLUSTER resource is %s", access.ClusterName)
	case c.ResourceName == "":
		return invalid("Invalid empty resource name")
	case c.ResourceType <= kmsg.ACLResourceTypeAny || c.ResourceType > 7:
		return invalid("Invalid resourceType %v", c.ResourceType)
	case c.ResourcePatternType != kmsg.ACLResourcePatternTypeLiteral && c.ResourcePatternType != kmsg.ACLResourcePatternTypePrefixed:
		return invalid("Invalid patternType %v", c.ResourcePatternType)
	case c.Operation <= kmsg.ACLOperationAny || c.Operation > 15:
		return invalid("Invalid operation %v", c.Operation)
	case c.PermissionType != kmsg.ACLPermissionTypeAllow && c.PermissionType != kmsg.ACLPermissionTypeDeny:
		return invalid("Invalid permissionType %v", c.PermissionType)
	case !strings.Contains(c.Principal, ":"):
		return invalid("Could not parse principal from `%s` (no colon is present separating the principal type from the principal name)", c.Principal)
	case c.Host == "":
		return invalid("Host pattern cannot be null or empty")
	case strings.Contains(c.Host, "/") && level < image.MetadataVersionCIDR:
		return problem(errcode.UnsupportedVersion, "CIDR-based ACL host patterns require metadata version 4.4-IV1 or "+
			"higher. Raise it with: odradek cluster features upgrade")
	case strings.Contains(c.Host, "/") && !access.Network(c.Host).IsValid():
		return invalid("Invalid CIDR notation '%s': expected ADDRESS/PREFIX_LENGTH, such as 192.0.2.0/24", c.Host)
	}
	return nil
}

// DeleteACLs returns the records that delete the ACLs that match the filters.
func (s *State) DeleteACLs(img *image.Image, req *kmsg.DeleteACLsRequest) ([]image.Record, *kmsg.DeleteACLsResponse) {
	response := req.ResponseKind().(*kmsg.DeleteACLsResponse)
	named := aclsNamedBy(img, req)
	deleted := map[record.UUID]bool{}
	var records []image.Record
	for i := range req.Filters {
		q := &req.Filters[i]
		f := access.Choice{Type: q.ResourceType, Pattern: q.ResourcePatternType, Name: q.ResourceName, Principal: q.Principal, Host: q.Host, Operation: q.Operation, Permission: q.PermissionType}
		out := kmsg.NewDeleteACLsResponseResult()
		if invalidPart := f.Unknown(); invalidPart != "" {
			message := "Unknown " + invalidPart + "."
			out.ErrorCode, out.ErrorMessage = int16(errcode.InvalidRequest), &message
			response.Results = append(response.Results, out)
			continue
		}
		var candidates []*image.AccessControlEntryRecord
		if namesOneResource(q) {
			candidates = named[*q.ResourceName]
		} else {
			candidates = img.SelectACLs(f.Matches)
		}
		for _, a := range candidates {
			if !f.Matches(a) || s.keepsMembership(&f, a) {
				continue
			}
			m := kmsg.NewDeleteACLsResponseResultMatchingACL()
			m.ResourceType, m.ResourceName, m.ResourcePatternType = kmsg.ACLResourceType(a.ResourceType), a.ResourceName, kmsg.ACLResourcePatternType(a.PatternType)
			m.Principal, m.Host, m.Operation, m.PermissionType = a.Principal, a.Host, kmsg.ACLOperation(a.Operation), kmsg.ACLPermissionType(a.PermissionType)
			out.MatchingACLs = append(out.MatchingACLs, m)
			if !deleted[a.ID] {
				deleted[a.ID] = true
				records = append(records, &image.RemoveAccessControlEntryRecord{ID: a.ID})
			}
		}
		response.Results = append(response.Results, out)
	}
	if len(records) > maxACLsPerRequest { // a partial deletion would be easy to overlook
		return nil, rejectedDeletions(req)
	}
	return records, response
}

func rejectedDeletions(req *kmsg.DeleteACLsRequest) *kmsg.DeleteACLsResponse {
	response := req.ResponseKind().(*kmsg.DeleteACLsResponse)
	p := problem(errcode.InvalidRequest, "Cannot remove more than %d acls in a single delete operation.",
		maxACLsPerRequest)
	for range req.Filters {
		out := kmsg.NewDeleteACLsResponseResult()
		out.ErrorCode, out.ErrorMessage = int16(p.Code), &p.Message
		response.Results = append(response.Results, out)
	}
	return response
}

func namesOneResource(q *kmsg.DeleteACLsRequestFilter) bool {
	return q.ResourceName != nil && q.ResourcePatternType != kmsg.ACLResourcePatternTypeMatch
}

// aclsNamedBy returns the ACLs of the resources that the filters name. Tools send one filter for each ACL.
func aclsNamedBy(img *image.Image, req *kmsg.DeleteACLsRequest) map[string][]*image.AccessControlEntryRecord {
	names, named := map[string]bool{}, map[string][]*image.AccessControlEntryRecord{}
	for i := range req.Filters {
		if q := &req.Filters[i]; namesOneResource(q) {
			names[*q.ResourceName] = true
		}
	}
	for _, a := range img.SelectACLs(func(a *image.AccessControlEntryRecord) bool { return names[a.ResourceName] }) {
		named[a.ResourceName] = append(named[a.ResourceName], a)
	}
	return named
}
