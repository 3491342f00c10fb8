package model

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
)

const (
	describe        = kmsg.ACLOperationDescribe
	describeConfigs = kmsg.ACLOperationDescribeConfigs
	onTopic         = kmsg.ACLResourceTypeTopic
	onCluster       = kmsg.ACLResourceTypeCluster
	clusterName     = "kafka-cluster"

	// omitted is the value of a set of authorized operations that the response does not report.
	omitted int32 = -1 << 31
)

// may applies the rules of Kafka's StandardAuthorizer to the ACLs at the arrival of the request.
func (v *view) may(op kmsg.ACLOperation, on kmsg.ACLResourceType, name string) bool {
	isClient := func(user string) bool { return strings.TrimSpace(user) == v.client.Principal }
	if !v.broker.Authorizer || slices.ContainsFunc(strings.Split(v.broker.SuperUsers, ";"), isClient) {
		return true
	}
	principals, covered, allowed := v.principals(), false, false
	for a := range v.arrival.image.ACLs() {
		if a.ResourceType != int8(on) || !covers(a, name) {
			continue
		}
		covered = true
		if !slices.Contains(principals, a.Principal) || a.Host != "*" && a.Host != v.client.Host {
			continue
		}
		has := kmsg.ACLOperation(a.Operation)
		named := has == op || has == kmsg.ACLOperationAll
		if a.PermissionType == int8(kmsg.ACLPermissionTypeAllow) {
			allowed = allowed || named || op == describeConfigs && has == kmsg.ACLOperationAlterConfigs ||
				op == describe && slices.Contains([]kmsg.ACLOperation{kmsg.ACLOperationRead, kmsg.ACLOperationWrite,
					kmsg.ACLOperationDelete, kmsg.ACLOperationAlter}, has)
		} else if named {
			return false
		}
	}
	return allowed || !covered && v.broker.AllowEveryone
}

// covers reports whether the resource pattern of an ACL includes a name.
func covers(a *image.AccessControlEntryRecord, name string) bool {
	if a.PatternType == int8(kmsg.ACLResourcePatternTypePrefixed) {
		return strings.HasPrefix(name, a.ResourceName)
	}
	return a.ResourceName == name || a.ResourceName == "*"
}

// principals returns the principals by which an ACL can name the client, with its groups (design record 85).
func (v *view) principals() (list []string) {
	for _, group := range v.client.Groups {
		list = append(list, "Group:"+group)
	}
	member := "Member:" + strings.TrimPrefix(v.client.Principal, "User:")
	for a := range v.arrival.image.ACLs() {
		if a.Principal == member && a.ResourceType == int8(kmsg.ACLResourceTypeUser) {
			list = append(list, a.ResourceName)
		}
	}
	if len(list) > 0 {
		list = append(list, "Group:*")
	}
	return append(list, v.client.Principal, "User:*")
}

// operations returns the client's authorized operations on a topic or the cluster, as a bit field (KIP-430).
func (v *view) operations(requested bool, on kmsg.ACLResourceType, name string) (bits int32) {
	if !requested {
		return omitted
	}
	if on == onCluster && !v.may(describe, on, name) {
		return 0
	}
	ops := []kmsg.ACLOperation{kmsg.ACLOperationCreate, kmsg.ACLOperationAlter, describe, describeConfigs,
		kmsg.ACLOperationAlterConfigs}
	if on == onTopic {
		ops = append(ops, kmsg.ACLOperationRead, kmsg.ACLOperationWrite, kmsg.ACLOperationDelete)
	} else {
		ops = append(ops, kmsg.ACLOperationClusterAction, kmsg.ACLOperationIdempotentWrite)
	}
	for _, op := range ops {
		if v.may(op, on, name) {
			bits |= 1 << op
		}
	}
	return bits
}

// failure returns an error code with the message that must accompany it.
func failure(code errcode.Code, cause string) (int16, *string) { return int16(code), &cause }

// clusterError returns the error for a client that lacks a permission on the cluster, or 0.
func (v *view) clusterError(op kmsg.ACLOperation) (int16, *string) {
	if v.may(op, onCluster, clusterName) {
		return 0, nil
	}
	return failure(errcode.ClusterAuthorizationFailed, "no permission on the cluster")
}

func (v *view) describeACLs() kmsg.Response {
	req, resp := v.request.(*kmsg.DescribeACLsRequest), &kmsg.DescribeACLsResponse{}
	if req.ResourceType == 0 || req.ResourcePatternType == 0 || req.Operation == 0 || req.PermissionType == 0 {
		return nil // Kafka cannot parse such a request
	}
	if resp.ErrorCode, resp.ErrorMessage = v.clusterError(describe); resp.ErrorCode != 0 {
		return resp
	}
	if !v.broker.Authorizer {
		resp.ErrorCode, resp.ErrorMessage = failure(errcode.SecurityDisabled, "the broker has no authorizer")
		return resp
	}
	for a := range v.image.ACLs() {
		if !selectsACL(req, a) {
			continue
		}
		kind, pattern := kmsg.ACLResourceType(a.ResourceType), kmsg.ACLResourcePatternType(a.PatternType)
		at := slices.IndexFunc(resp.Resources, func(r kmsg.DescribeACLsResponseResource) bool {
			return r.ResourceType == kind && r.ResourceName == a.ResourceName && r.ResourcePatternType == pattern
		})
		if at < 0 {
			at, resp.Resources = len(resp.Resources), append(resp.Resources, kmsg.DescribeACLsResponseResource{
				ResourceType: kind, ResourceName: a.ResourceName, ResourcePatternType: pattern})
		}
		resp.Resources[at].ACLs = append(resp.Resources[at].ACLs, kmsg.DescribeACLsResponseResourceACL{
			Principal: a.Principal, Host: a.Host, Operation: kmsg.ACLOperation(a.Operation),
			PermissionType: kmsg.ACLPermissionType(a.PermissionType)})
	}
	return resp
}

// selectsACL applies the filter of a request (KIP-140, KIP-290).
func selectsACL(f *kmsg.DescribeACLsRequest, a *image.AccessControlEntryRecord) bool {
	number := func(filter, value int8) bool { return filter == 1 || filter == value } // 1 is ANY
	text := func(filter *string, value string) bool { return filter == nil || *filter == value }
	resource := number(int8(f.ResourcePatternType), a.PatternType) && text(f.ResourceName, a.ResourceName)
	if f.ResourcePatternType == kmsg.ACLResourcePatternTypeMatch {
		resource = f.ResourceName == nil || covers(a, *f.ResourceName)
	}
	return resource && number(int8(f.ResourceType), a.ResourceType) && text(f.Principal, a.Principal) &&
		text(f.Host, a.Host) && number(int8(f.Operation), a.Operation) &&
		number(int8(f.PermissionType), a.PermissionType)
}

func (v *view) describeCredentials() kmsg.Response {
	req := v.request.(*kmsg.DescribeUserSCRAMCredentialsRequest)
	resp := &kmsg.DescribeUserSCRAMCredentialsResponse{}
	type result = kmsg.DescribeUserSCRAMCredentialsResponseResult
	if resp.ErrorCode, resp.ErrorMessage = v.clusterError(describe); resp.ErrorCode != 0 {
		v.allowed["User"] = []any{""} // Kafka does not repeat the names
		for _, u := range req.Users {
			resp.Results = append(resp.Results,
				result{User: u.Name, ErrorCode: resp.ErrorCode, ErrorMessage: resp.ErrorMessage})
		}
		return resp
	}
	var names []string
	requested := map[string]int{}
	for _, u := range req.Users {
		names = append(names, u.Name)
		requested[u.Name]++
	}
	stored := map[string][]kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo{}
	for c := range v.image.ScramCredentials() {
		stored[c.Name] = append(stored[c.Name], kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo{
			Mechanism: c.Mechanism, Iterations: c.Iterations})
		if len(req.Users) == 0 {
			names = append(names, c.Name)
		}
	}
	for _, name := range distinct(names) {
		r := result{User: name}
		if requested[name] > 1 {
			r.ErrorCode, r.ErrorMessage = failure(errcode.DuplicateResource, "the request names the user twice")
		} else if r.CredentialInfos = stored[name]; r.CredentialInfos == nil {
			r.ErrorCode, r.ErrorMessage = failure(errcode.ResourceNotFound, "the user has no credential")
		}
		resp.Results = append(resp.Results, r)
	}
	return resp
}

// distinct sorts names in place, and removes duplicates.
func distinct(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}

// isUnknownToAuthorizer reports whether the authorizer rejects a topic ID, because it cannot find the topic's name.
func (v *view) isUnknownToAuthorizer(id [16]byte) bool {
	_, known := v.arrival.image.TopicByID(id)
	return v.broker.Authorizer && id != [16]byte{} && !known
}
