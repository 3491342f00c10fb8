package query

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security/quota"
)

// quotaTypes lists the entity types of quotas.
var quotaTypes = []string{quota.User, quota.ClientID, quota.IP}

// DescribeClientQuotas lists the quotas that the metadata log holds.
func DescribeClientQuotas(v *View, req *kmsg.DescribeClientQuotasRequest) *kmsg.DescribeClientQuotasResponse {
	response := req.ResponseKind().(*kmsg.DescribeClientQuotasResponse)
	if code, message := checkQuotaFilter(req.Components); code != errcode.None {
		response.ErrorCode, response.ErrorMessage = int16(code), &message
		return response
	}
	response.Entries = []kmsg.DescribeClientQuotasResponseEntry{}
	for q := range v.Image.Quotas() {
		if req.Strict && len(q.Entity) != len(req.Components) || !quotaMatches(q, req.Components) {
			continue
		}
		out := kmsg.NewDescribeClientQuotasResponseEntry()
		for _, e := range q.Entity {
			out.Entity = append(out.Entity, kmsg.DescribeClientQuotasResponseEntryEntity{Type: e.Type, Name: e.Name})
		}
		for _, value := range q.Values {
			out.Values = append(out.Values, kmsg.DescribeClientQuotasResponseEntryValue{Key: value.Key, Value: math.Float64frombits(value.ValueBits)})
		}
		response.Entries = append(response.Entries, out)
	}
	return response
}

// These are the match types of a filter component.
const (
	quotaExact     kmsg.QuotasMatchType = 0
	quotaDefault   kmsg.QuotasMatchType = 1
	quotaSpecified kmsg.QuotasMatchType = 2
)

// checkQuotaFilter validates a filter. It uses Kafka's error messages.
func checkQuotaFilter(components []kmsg.DescribeClientQuotasRequestComponent) (errcode.Code, string) {
	var seen []string
	for i := range components {
		c := &components[i]
		switch {
		case c.EntityType == "":
			return errcode.InvalidRequest, "Invalid empty entity type."
		case slices.Contains(seen, c.EntityType):
			return errcode.InvalidRequest, "Entity type " + c.EntityType + " cannot appear more than once in the filter."
		case !slices.Contains(quotaTypes, c.EntityType):
			return errcode.UnsupportedVersion, "Unsupported entity type " + c.EntityType
		case c.MatchType == quotaExact && c.Match == nil:
			return errcode.InvalidRequest, "Request specified MATCH_TYPE_EXACT, but set match string to null."
		case (c.MatchType == quotaDefault || c.MatchType == quotaSpecified) && c.Match != nil:
			return errcode.InvalidRequest, "Request specified a match type without a name, but also specified a match string."
		case c.MatchType < quotaExact || c.MatchType > quotaSpecified:
			return errcode.InvalidRequest, "Unknown match type"
		}
		seen = append(seen, c.EntityType)
	}
	if slices.Contains(seen, "ip") && len(seen) > 1 {
		return errcode.InvalidRequest, "Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component."
	}
	return errcode.None, ""
}

func quotaMatches(q *image.Quota, components []kmsg.DescribeClientQuotasRequestComponent) bool {
	for i := range components {
		c := &components[i]
		at := slices.IndexFunc(q.Entity, func(e image.QuotaEntity) bool { return e.Type == c.EntityType })
		if at < 0 {
			return false
		}
		name := q.Entity[at].Name
		if c.MatchType != quotaSpecified && (name == nil) != (c.Match == nil) || c.MatchType == quotaExact && name != nil && *name != *c.Match {
			return false
		}
	}
	return true
}
