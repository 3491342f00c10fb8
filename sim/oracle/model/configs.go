package model

import (
	"math"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
)

type configEntry = kmsg.DescribeConfigsResponseResourceConfig

func (v *view) describeConfigs() kmsg.Response {
	req, resp := v.request.(*kmsg.DescribeConfigsRequest), &kmsg.DescribeConfigsResponse{}
	actual := v.actual.(*kmsg.DescribeConfigsResponse).Resources
	for i := range req.Resources {
		r := &req.Resources[i]
		entry := kmsg.DescribeConfigsResponseResource{ResourceType: r.ResourceType, ResourceName: r.ResourceName,
			ErrorCode: int16(v.configError(r.ResourceType, r.ResourceName))}
		if entry.ErrorCode == 0 {
			// A resource can be repeated, and denied ones may change their place.
			var got kmsg.DescribeConfigsResponseResource
			if at := slices.IndexFunc(actual, func(got kmsg.DescribeConfigsResponseResource) bool {
				return got.ResourceType == r.ResourceType && got.ResourceName == r.ResourceName
			}); at >= 0 {
				got, actual = actual[at], actual[at+1:]
			}
			entry.Configs = slices.DeleteFunc(v.describeProperties(r, got.Configs),
				func(c configEntry) bool { return len(r.ConfigNames) > 0 && !slices.Contains(r.ConfigNames, c.Name) })
		}
		for j := 0; j < len(entry.Configs) && !req.IncludeSynonyms; j++ {
			entry.Configs[j].ConfigSynonyms = nil
		}
		resp.Resources = append(resp.Resources, entry)
	}
	return resp
}

func (v *view) configError(kind kmsg.ConfigResourceType, name string) errcode.Code {
	valid := name != ""
	switch kind {
	case kmsg.ConfigResourceTypeTopic:
		if !v.may(describeConfigs, onTopic, name) {
			return errcode.TopicAuthorizationFailed
		}
		if _, ok := v.image.Topic(name); !ok {
			return errcode.Code(missingTopic(name))
		}
	case kmsg.ConfigResourceTypeGroupConfig:
		if !v.may(describeConfigs, kmsg.ACLResourceTypeGroup, name) {
			return errcode.GroupAuthorizationFailed
		}
	case kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger:
		valid = name == strconv.Itoa(int(v.broker.ID)) || name == "" && kind == kmsg.ConfigResourceTypeBroker
		fallthrough
	case kmsg.ConfigResourceTypeClientMetrics:
		if !v.may(describeConfigs, onCluster, clusterName) {
			return errcode.ClusterAuthorizationFailed
		}
	default:
		valid = false
	}
	if !valid {
		return errcode.InvalidRequest
	}
	return errcode.None
}

// describeQuotas applies a filter to the client quotas (KIP-546).
func (v *view) describeQuotas() kmsg.Response {
	req, resp := v.request.(*kmsg.DescribeClientQuotasRequest), &kmsg.DescribeClientQuotasResponse{}
	if resp.ErrorCode, resp.ErrorMessage = v.clusterError(describeConfigs); resp.ErrorCode != 0 {
		return resp
	}
	if resp.ErrorCode, resp.ErrorMessage = quotaFilterError(req); resp.ErrorCode != 0 {
		return resp
	}
	resp.Entries = []kmsg.DescribeClientQuotasResponseEntry{}
	for q := range v.image.Quotas() {
		var entry kmsg.DescribeClientQuotasResponseEntry
		matched := 0
		for _, e := range q.Entity {
			entry.Entity = append(entry.Entity,
				kmsg.DescribeClientQuotasResponseEntryEntity{Type: e.Type, Name: e.Name})
			for _, c := range req.Components {
				if c.EntityType == e.Type && (c.MatchType == 2 || format(c.Match) == format(e.Name)) {
					matched++
				}
			}
		}
		for _, value := range q.Values {
			entry.Values = append(entry.Values, kmsg.DescribeClientQuotasResponseEntryValue{Key: value.Key,
				Value: math.Float64frombits(value.ValueBits)})
		}
		if matched == len(req.Components) && (!req.Strict || matched == len(q.Entity)) {
			resp.Entries = append(resp.Entries, entry)
		}
	}
	return resp
}

// quotaFilterError validates a filter. The match types are 0 for a name, 1 for the default and 2 for both.
func quotaFilterError(req *kmsg.DescribeClientQuotasRequest) (int16, *string) {
	var types []string
	for _, c := range req.Components {
		switch {
		case c.EntityType == "" || slices.Contains(types, c.EntityType):
			return failure(errcode.InvalidRequest, "an entity type is empty or repeated")
		case c.EntityType != "user" && c.EntityType != "client-id" && c.EntityType != "ip":
			return failure(errcode.UnsupportedVersion, "unknown entity type")
		case c.MatchType < 0 || c.MatchType > 2 || (c.MatchType == 0) != (c.Match != nil):
			return failure(errcode.InvalidRequest, "the name does not fit the match type")
		}
		types = append(types, c.EntityType)
	}
	if len(types) > 1 && slices.Contains(types, "ip") {
		return failure(errcode.InvalidRequest, "ip is combined with another entity type")
	}
	return 0, nil
}

// hasRequestQuota reports whether a quota can throttle a request that transfers no records.
func (v *view) hasRequestQuota() bool {
	for q := range v.arrival.image.Quotas() {
		if slices.ContainsFunc(q.Values, func(q image.QuotaValue) bool { return q.Key == "request_percentage" }) {
			return true
		}
	}
	return false
}
