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

// describeConfigs models the errors and all properties of a topic. Of other resources, it models the dynamic entries.
func (v *view) describeConfigs() kmsg.Response {
	req, resp := v.request.(*kmsg.DescribeConfigsRequest), &kmsg.DescribeConfigsResponse{}
	for _, r := range req.Resources {
		entry := kmsg.DescribeConfigsResponseResource{ResourceType: r.ResourceType, ResourceName: r.ResourceName,
			ErrorCode: int16(v.configError(r.ResourceType, r.ResourceName))}
		add := func(resource string, source kmsg.ConfigSource) {
			for _, e := range v.image.Config(image.ResourceType(r.ResourceType), resource) {
				overridden := slices.ContainsFunc(entry.Configs, func(c configEntry) bool { return c.Name == e.Name })
				if !overridden && (len(r.ConfigNames) == 0 || slices.Contains(r.ConfigNames, e.Name)) {
					entry.Configs = append(entry.Configs, configEntry{Name: e.Name, Value: &e.Value, Source: source})
				}
			}
		}
		sources := dynamicSources(r.ResourceType)
		if entry.ErrorCode == 0 && r.ResourceType == kmsg.ConfigResourceTypeTopic {
			entry.Configs = slices.DeleteFunc(
				v.broker.topicSettings(v.image, ownConfigs(v.image, r.ResourceType, r.ResourceName)),
				func(c configEntry) bool { return len(r.ConfigNames) > 0 && !slices.Contains(r.ConfigNames, c.Name) })
		} else if entry.ErrorCode == 0 && r.ResourceName != "" && len(sources) > 0 {
			add(r.ResourceName, sources[0])
		}
		if entry.ErrorCode == 0 && r.ResourceType == kmsg.ConfigResourceTypeBroker {
			add("", sources[1])
		}
		resp.Resources = append(resp.Resources, entry)
	}
	actual := v.actual.(*kmsg.DescribeConfigsResponse).Resources
	for i, r := range actual {
		if r.ResourceType == kmsg.ConfigResourceTypeTopic {
			continue
		}
		actual[i].Configs = slices.DeleteFunc(r.Configs, func(c configEntry) bool {
			return r.ErrorCode == 0 && !slices.Contains(dynamicSources(r.ResourceType), c.Source)
		})
		for j := range actual[i].Configs {
			actual[i].Configs[j].ConfigType = 0 // the model knows only the types of topic properties
		}
	}
	return resp
}

// dynamicSources returns the sources of the entries that the metadata holds for a type of resource.
func dynamicSources(kind kmsg.ConfigResourceType) []kmsg.ConfigSource {
	switch kind {
	case kmsg.ConfigResourceTypeBroker:
		return []kmsg.ConfigSource{kmsg.ConfigSourceDynamicBrokerConfig, kmsg.ConfigSourceDynamicDefaultBrokerConfig}
	case kmsg.ConfigResourceTypeClientMetrics:
		return []kmsg.ConfigSource{kmsg.ConfigSourceClientMetricsConfig}
	case kmsg.ConfigResourceTypeGroupConfig:
		return []kmsg.ConfigSource{kmsg.ConfigSourceGroupConfig}
	}
	return nil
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
