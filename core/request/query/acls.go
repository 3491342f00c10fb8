package query

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/security/access"
)

// Without an authorizer, ACL requests get the same errors as in Kafka. Tools recognize them as "no ACLs".

// noAuthorizer is Kafka's error message for an ACL change without an authorizer.
const noAuthorizer = "No Authorizer is configured."

// DescribeACLs returns the ACLs that match a filter, grouped by resource.
func DescribeACLs(v *View, req *kmsg.DescribeACLsRequest) *kmsg.DescribeACLsResponse {
	response := req.ResponseKind().(*kmsg.DescribeACLsResponse)
	if v.Config.ManagesACLs() {
		describeACLs(v, req, response)
		return response
	}
	message := "No Authorizer is configured on the broker"
	response.ErrorCode, response.ErrorMessage = int16(errcode.SecurityDisabled), &message
	return response
}

// CreateACLs returns SECURITY_DISABLED for each ACL.
func CreateACLs(req *kmsg.CreateACLsRequest) *kmsg.CreateACLsResponse {
	response := req.ResponseKind().(*kmsg.CreateACLsResponse)
	for range req.Creations {
		result, message := kmsg.NewCreateACLsResponseResult(), noAuthorizer
		result.ErrorCode, result.ErrorMessage = int16(errcode.SecurityDisabled), &message
		response.Results = append(response.Results, result)
	}
	return response
}

// DeleteACLs returns SECURITY_DISABLED for each filter.
func DeleteACLs(req *kmsg.DeleteACLsRequest) *kmsg.DeleteACLsResponse {
	response := req.ResponseKind().(*kmsg.DeleteACLsResponse)
	for range req.Filters {
		result, message := kmsg.NewDeleteACLsResponseResult(), noAuthorizer
		result.ErrorCode, result.ErrorMessage = int16(errcode.SecurityDisabled), &message
		response.Results = append(response.Results, result)
	}
	return response
}

func describeACLs(v *View, req *kmsg.DescribeACLsRequest, response *kmsg.DescribeACLsResponse) {
	f := access.Choice{Type: req.ResourceType, Pattern: req.ResourcePatternType, Name: req.ResourceName, Principal: req.Principal, Host: req.Host, Operation: req.Operation,
		Permission: req.PermissionType}
	if unknownField := f.Unknown(); unknownField != "" {
		message := "Unknown " + unknownField + "."
		response.ErrorCode, response.ErrorMessage = int16(errcode.InvalidRequest), &message
		return
	}
	type resource struct {
		kind    int8
		name    string
		pattern int8
	}
	indexes := map[resource]int{}
	for _, a := range v.Image.SelectACLs(f.Matches) {
		of := resource{a.ResourceType, a.ResourceName, a.PatternType}
		at, ok := indexes[of]
		if !ok {
			at = len(response.Resources)
			indexes[of] = at
			r := kmsg.NewDescribeACLsResponseResource()
			r.ResourceType, r.ResourceName, r.ResourcePatternType = kmsg.ACLResourceType(of.kind), of.name, kmsg.ACLResourcePatternType(of.pattern)
			response.Resources = append(response.Resources, r)
		}
		out := kmsg.NewDescribeACLsResponseResourceACL()
		out.Principal, out.Host, out.Operation, out.PermissionType = a.Principal, a.Host, kmsg.ACLOperation(a.Operation), kmsg.ACLPermissionType(a.PermissionType)
		response.Resources[at].ACLs = append(response.Resources[at].ACLs, out)
	}
}
