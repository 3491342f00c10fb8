package model

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"math"
	"math/bits"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
)

// aclRejection returns the error of every part of a request that changes ACLs, or None.
func (r *ruling) aclRejection() errcode.Code {
	if r.decision.Node.Admin.Static["authorizer.class.name"] == "" {
		return errcode.SecurityDisabled
	}
	return r.clusterDenial(kmsg.ACLOperationAlter)
}

func (r *ruling) createACLs() kmsg.Response {
	req, resp := r.request.(*kmsg.CreateACLsRequest), &kmsg.CreateACLsResponse{}
	rejection := r.aclRejection()
	// The controller rejects a DENY for a group until it knows that all nodes enforce it (design record 85).
	if rejection == errcode.None && slices.ContainsFunc(req.Creations, func(c kmsg.CreateACLsRequestCreation) bool {
		return strings.HasPrefix(c.Principal, "Member:") ||
			strings.HasPrefix(c.Principal, "Group:") && c.PermissionType == kmsg.ACLPermissionTypeDeny
	}) && (!r.allEnforceGroups(r.image) || !r.allEnforceGroups(r.arrival.image)) && r.either() {
		rejection = errcode.PolicyViolation
	}
	for _, c := range req.Creations {
		var out kmsg.CreateACLsResponseResult
		code := rejection
		if code == errcode.None {
			code = r.createACL(image.AccessControlEntryRecord{ResourceType: int8(c.ResourceType),
				ResourceName: c.ResourceName, PatternType: int8(c.ResourcePatternType), Principal: c.Principal,
				Host: c.Host, Operation: int8(c.Operation), PermissionType: int8(c.PermissionType)})
		}
		out.ErrorCode, out.ErrorMessage = adminResult(code)
		resp.Results = append(resp.Results, out)
	}
	return resp
}

func (r *ruling) allEnforceGroups(img *image.Image) bool {
	return r.allSupport(img, "odradek.group.acls", 1)
}

// createACL validates an ACL (KIP-140). The lowest codes mean UNKNOWN, ANY and MATCH, which only filters may use.
func (r *ruling) createACL(a image.AccessControlEntryRecord) errcode.Code {
	const levelCIDR = 32
	_, invalidRange := netip.ParsePrefix(a.Host)
	switch isRange := strings.Contains(a.Host, "/"); {
	case a.ResourceType < 2 || a.PatternType < 3 || a.Operation < 2 || a.PermissionType < 2, a.ResourceName == "",
		a.ResourceType == int8(onCluster) && a.ResourceName != clusterName, !strings.Contains(a.Principal, ":"),
		a.Host == "":
		return errcode.InvalidRequest
	case r.current().Feature(image.MetadataVersion) < levelCIDR && isRange:
		return errcode.UnsupportedVersion
	case isRange && invalidRange != nil:
		return errcode.InvalidRequest
	}
	r.set(aclFact(a), "present")
	return errcode.None
}

func (r *ruling) deleteACLs() kmsg.Response {
	req, resp := r.request.(*kmsg.DeleteACLsRequest), &kmsg.DeleteACLsResponse{}
	rejection := r.aclRejection()
	for _, f := range req.Filters {
		var out kmsg.DeleteACLsResponseResult
		if out.ErrorCode, out.ErrorMessage = adminResult(rejection); rejection == errcode.None {
			out.MatchingACLs = r.deleteMatching(&kmsg.DescribeACLsRequest{ResourceType: f.ResourceType,
				ResourceName: f.ResourceName, ResourcePatternType: f.ResourcePatternType, Principal: f.Principal,
				Host: f.Host, Operation: f.Operation, PermissionType: f.PermissionType})
		}
		resp.Results = append(resp.Results, out)
	}
	return resp
}

func (r *ruling) deleteMatching(filter *kmsg.DescribeACLsRequest) (list []kmsg.DeleteACLsResponseResultMatchingACL) {
	for a := range r.current().ACLs() {
		if selectsACL(filter, a) {
			r.unset(aclFact(*a))
			list = append(list, kmsg.DeleteACLsResponseResultMatchingACL{ResourceName: a.ResourceName,
				ResourceType: kmsg.ACLResourceType(a.ResourceType), Principal: a.Principal, Host: a.Host,
				ResourcePatternType: kmsg.ACLResourcePatternType(a.PatternType),
				Operation:           kmsg.ACLOperation(a.Operation),
				PermissionType:      kmsg.ACLPermissionType(a.PermissionType)})
		}
	}
	return list
}

// alterQuotas follows KIP-546. Only the first valid entry of an entity applies.
func (r *ruling) alterQuotas() kmsg.Response {
	req, resp := r.request.(*kmsg.AlterClientQuotasRequest), &kmsg.AlterClientQuotasResponse{}
	denial, altered := r.clusterDenial(kmsg.ACLOperationAlterConfigs), map[string]bool{}
	for _, e := range req.Entries {
		var out kmsg.AlterClientQuotasResponseEntry
		var entity []image.QuotaEntity
		for _, part := range e.Entity {
			out.Entity = append(out.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
			entity = append(entity, image.QuotaEntity{Type: part.Type, Name: part.Name})
		}
		slices.SortStableFunc(entity, func(a, b image.QuotaEntity) int { return cmp.Compare(a.Type, b.Type) })
		code := denial
		if code == errcode.None && (!isValidQuotaChange(entity, e.Ops) || altered[image.QuotaKey(entity)]) {
			code = errcode.InvalidRequest
		}
		out.ErrorCode, out.ErrorMessage = adminResult(code)
		if resp.Entries = append(resp.Entries, out); code != errcode.None {
			continue
		}
		altered[image.QuotaKey(entity)] = true
		for _, op := range e.Ops {
			if r.unset(quotaFact(entity, op.Key)); !op.Remove {
				r.set(quotaFact(entity, op.Key), strconv.FormatUint(math.Float64bits(op.Value), 16))
			}
		}
	}
	r.discardIf(req.ValidateOnly)
	return resp
}

func isValidQuotaChange(entity []image.QuotaEntity, ops []kmsg.AlterClientQuotasRequestEntryOp) bool {
	types := ""
	for _, e := range entity {
		types += e.Type + " "
		if e.Name == nil {
			continue
		}
		if _, err := netip.ParseAddr(*e.Name); *e.Name == "" || e.Type == "ip" && err != nil {
			return false
		}
	}
	for i, op := range ops {
		// The bits of positive floating-point numbers have the same order as their values.
		value := math.Float64bits(op.Value)
		valid, exponent := int64(value) > 0, int(value>>52)-1023
		whole := exponent >= 0 && bits.TrailingZeros64(value) >= 52-exponent
		switch op.Key {
		case "producer_byte_rate", "consumer_byte_rate":
			valid = valid && types != "ip " && whole && value <= (1023+63)<<52
		case "request_percentage", "controller_mutation_rate":
			valid = valid && types != "ip "
		default:
			valid = valid && types == "ip " && op.Key == "connection_creation_rate" && whole && exponent < 31
		}
		times, _ := mentions(ops, i, func(op kmsg.AlterClientQuotasRequestEntryOp) string { return op.Key })
		if times > 1 || !valid && !op.Remove {
			return false
		}
	}
	return slices.Contains([]string{"ip ", "user ", "client-id ", "client-id user "}, types)
}

// alterCredentials follows KIP-554. A request may name a user once.
func (r *ruling) alterCredentials() kmsg.Response {
	req, resp := r.request.(*kmsg.AlterUserSCRAMCredentialsRequest), &kmsg.AlterUserSCRAMCredentialsResponse{}
	type change = kmsg.AlterUserSCRAMCredentialsRequestUpsertion
	var changes []change
	for _, d := range req.Deletions {
		changes = append(changes, change{Name: d.Name, Mechanism: d.Mechanism})
	}
	changes = append(changes, req.Upsertions...)
	const levelSCRAM = 11
	for i, c := range changes {
		count, first := mentions(changes, i, func(c change) string { return c.Name })
		_, exists := r.image.ScramCredential(c.Name, c.Mechanism)
		code, deletes := r.clusterDenial(kmsg.ACLOperationAlter), i < len(req.Deletions)
		switch {
		case !first:
			continue
		case code != errcode.None:
		case r.current().Feature(image.MetadataVersion) < levelSCRAM:
			code = errcode.UnsupportedVersion
		case c.Name == "":
			code = errcode.UnacceptableCredential
		case c.Mechanism != 1 && c.Mechanism != 2:
			code = errcode.UnsupportedSaslMechanism
		case deletes && !exists:
			code = errcode.ResourceNotFound
		case !deletes && (c.Iterations < 4096 || c.Iterations > 16384):
			code = errcode.UnacceptableCredential
		case count > 1:
			code = errcode.DuplicateResource
		case deletes:
			r.unset(credentialFact(c.Name, c.Mechanism))
		default:
			r.set(credentialFact(c.Name, c.Mechanism), credentialText(storedCredential(&c)))
		}
		out := kmsg.AlterUserSCRAMCredentialsResponseResult{User: c.Name}
		out.ErrorCode, out.ErrorMessage = adminResult(code)
		resp.Results = append(resp.Results, out)
	}
	return resp
}

// storedCredential derives the keys of RFC 5802, section 3.
func storedCredential(c *kmsg.AlterUserSCRAMCredentialsRequestUpsertion) *image.UserScramCredentialRecord {
	hash := sha256.New
	if c.Mechanism == 2 {
		hash = sha512.New
	}
	key := func(text string) []byte {
		mac := hmac.New(hash, c.SaltedPassword)
		mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	stored := hash()
	stored.Write(key("Client Key"))
	return &image.UserScramCredentialRecord{Iterations: c.Iterations, Salt: c.Salt, StoredKey: stored.Sum(nil),
		ServerKey: key("Server Key")}
}
