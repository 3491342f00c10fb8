package model

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

type (
	alteredResource = kmsg.IncrementalAlterConfigsRequestResource
	alteredConfig   = kmsg.IncrementalAlterConfigsRequestResourceConfig
)

// configurableTypes lists the types of resources whose properties are stored in the metadata.
var configurableTypes = [...]kmsg.ConfigResourceType{kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker,
	kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigResourceTypeGroupConfig}

const minISRProperty = "min.insync.replicas"

// alterConfigs follows KIP-339.
func (r *ruling) alterConfigs() kmsg.Response {
	req, resp := r.request.(*kmsg.IncrementalAlterConfigsRequest), &kmsg.IncrementalAlterConfigsResponse{}
	for i, of := range req.Resources {
		out := kmsg.IncrementalAlterConfigsResponseResource{ResourceType: of.ResourceType,
			ResourceName: of.ResourceName}
		out.ErrorCode, out.ErrorMessage = adminResult(r.alterResource(req.Resources, i, false))
		resp.Resources = append(resp.Resources, out)
	}
	r.discardIf(req.ValidateOnly)
	return resp
}

// replaceConfigs models AlterConfigs, which also deletes the properties that it does not name (KIP-133).
func (r *ruling) replaceConfigs() kmsg.Response {
	req, resp := r.request.(*kmsg.AlterConfigsRequest), &kmsg.AlterConfigsResponse{}
	resources := make([]alteredResource, len(req.Resources))
	for i, of := range req.Resources {
		resources[i] = alteredResource{ResourceType: of.ResourceType, ResourceName: of.ResourceName}
		for _, c := range of.Configs {
			resources[i].Configs = append(resources[i].Configs, alteredConfig{Name: c.Name, Value: c.Value})
		}
	}
	for i, of := range resources {
		out := kmsg.AlterConfigsResponseResource{ResourceType: of.ResourceType, ResourceName: of.ResourceName}
		out.ErrorCode, out.ErrorMessage = adminResult(r.alterResource(resources, i, true))
		resp.Resources = append(resp.Resources, out)
	}
	r.discardIf(req.ValidateOnly)
	return resp
}

// alterResource changes all or none of the properties of one resource.
func (r *ruling) alterResource(all []alteredResource, i int, replaces bool) errcode.Code {
	of, kind := all[i], all[i].ResourceType
	if code := r.screenResource(all, i); code != errcode.None {
		return code
	}
	was := ownConfigs(r.current(), kind, of.ResourceName)
	is := maps.Clone(was)
	if replaces {
		clear(is)
	}
	for _, c := range of.Configs {
		switch c.Op {
		case kmsg.IncrementalAlterConfigOpSet:
			is[c.Name] = *c.Value
		case kmsg.IncrementalAlterConfigOpDelete:
			delete(is, c.Name)
		default:
			if !r.editList(kind, is, c) {
				return errcode.InvalidConfig
			}
		}
	}
	if code := r.configsError(of, was, is); code != errcode.None {
		return code
	}
	r.unset(configsFact(kind, of.ResourceName))
	for _, name := range slices.Sorted(maps.Keys(is)) {
		r.set(configsFact(kind, of.ResourceName)+name+":", is[name])
	}
	return errcode.None
}

// screenResource returns the errors that do not depend on the metadata.
func (r *ruling) screenResource(all []alteredResource, i int) errcode.Code {
	of, kind, name := all[i], all[i].ResourceType, all[i].ResourceName
	count, _ := mentions(all, i, func(a alteredResource) string { return configsFact(a.ResourceType, a.ResourceName) })
	malformed, unknownOp := count > 1 || !slices.Contains(configurableTypes[:], kind), false
	for j, c := range of.Configs {
		times, _ := mentions(of.Configs, j, func(c alteredConfig) string { return c.Name })
		malformed = malformed || times > 1 || c.Value == nil && c.Op != kmsg.IncrementalAlterConfigOpDelete
		unknownOp = unknownOp || c.Op < 0 || c.Op > kmsg.IncrementalAlterConfigOpSubtract
	}
	const alter = kmsg.ACLOperationAlterConfigs
	isTopic, isGroup := kind == kmsg.ConfigResourceTypeTopic, kind == kmsg.ConfigResourceTypeGroupConfig
	switch {
	case malformed:
	case isTopic && !r.permits(alter, onTopic, name):
		return errcode.TopicAuthorizationFailed
	case isGroup && !r.permits(alter, kmsg.ACLResourceTypeGroup, name):
		return errcode.GroupAuthorizationFailed
	case !isTopic && !isGroup && !r.permits(alter, onCluster, clusterName):
		return errcode.ClusterAuthorizationFailed
	case unknownOp, name == "" && !isTopic && kind != kmsg.ConfigResourceTypeBroker:
	case kind == kmsg.ConfigResourceTypeBroker && name != "":
		id, err := strconv.Atoi(name)
		if err != nil || id < 0 || r.viaBroker && int32(id) != r.broker.ID {
			break
		}
		if _, ok := r.current().Broker(record.NodeID(id)); !ok && !r.image.HasController(record.NodeID(id)) {
			return errcode.BrokerIDNotRegistered
		}
		fallthrough
	default:
		return errcode.None
	}
	return errcode.InvalidRequest
}

// editList applies APPEND or SUBTRACT, and returns false if the property is not a list.
func (r *ruling) editList(kind kmsg.ConfigResourceType, configs map[string]string, c alteredConfig) bool {
	old, set := configs[c.Name]
	if p := findProperty(kind, c.Name); p != nil && p.kind == listType {
		if !set {
			old = r.topicValue(nil, p.name)
		}
	} else if key, _ := config.Known(c.Name); kind == kmsg.ConfigResourceTypeBroker && key != nil {
		if key.Type != config.List {
			return false
		}
	} else if kind != kmsg.ConfigResourceTypeClientMetrics || c.Name != "metrics" && c.Name != "match" {
		return false
	}
	items := strings.FieldsFunc(old, func(r rune) bool { return r == ',' })
	for item := range strings.SplitSeq(*c.Value, ",") {
		if at := slices.Index(items, item); at < 0 && c.Op == kmsg.IncrementalAlterConfigOpAppend {
			items = append(items, item)
		} else if at >= 0 && c.Op == kmsg.IncrementalAlterConfigOpSubtract {
			items = slices.Delete(items, at, at+1)
		}
	}
	configs[c.Name] = strings.Join(items, ",")
	return true
}

// configsError validates the properties that a resource gets.
func (r *ruling) configsError(of alteredResource, was, is map[string]string) errcode.Code {
	if of.ResourceType == kmsg.ConfigResourceTypeTopic {
		t, exists := r.image.Topic(of.ResourceName)
		switch missing := errcode.Code(missingTopic(of.ResourceName)); {
		case of.ResourceName == "":
			return errcode.InvalidRequest
		case missing == errcode.InvalidTopicException:
			return missing
		case !r.validTopicConfigs(was, is):
			return errcode.InvalidConfig
		case !exists:
			return missing
		case r.image.Mirrored(t.ID).ReadOnly() && was["cleanup.policy"] != is["cleanup.policy"],
			r.breaksPolicy(t.Name, r.effective(was), r.effective(is)):
			return errcode.PolicyViolation
		}
		return errcode.None
	}
	worst := errcode.None // INVALID_REQUEST has the higher number, and takes precedence
	for _, name := range slices.Sorted(maps.Keys(is)) {
		if old, had := was[name]; !had || old != is[name] {
			worst = max(worst, r.propertyError(of.ResourceType, name, is[name]))
		}
	}
	// With ELRs, all brokers need the same min.insync.replicas (KIP-966).
	if of.ResourceType == kmsg.ConfigResourceTypeBroker && r.image.Feature(image.EligibleLeaders) > 0 {
		named := slices.ContainsFunc(of.Configs, func(c alteredConfig) bool { return c.Name == minISRProperty })
		_, had := was[minISRProperty]
		_, has := is[minISRProperty]
		if of.ResourceName != "" && named || of.ResourceName == "" && !has && (had || named) {
			worst = max(worst, errcode.InvalidConfig)
		}
	}
	return worst
}

// propertyError validates a property of a broker, a group or a client metrics subscription.
func (r *ruling) propertyError(kind kmsg.ConfigResourceType, name, value string) errcode.Code {
	switch kind {
	case kmsg.ConfigResourceTypeBroker: // Kafka returns INVALID_REQUEST for these (KAFKA-13609)
		key, _ := config.Known(name) // the table of broker properties
		if p := findProperty(kind, name); key == nil || !key.Dynamic() || p != nil && !p.accepts(value) ||
			p == nil && r.either() {
			return errcode.InvalidRequest
		}
	case kmsg.ConfigResourceTypeClientMetrics: // KIP-714
		ms, err := strconv.Atoi(value)
		if name == "interval.ms" && err != nil || name == "match" && r.either() {
			return errcode.InvalidConfig
		} else if name != "metrics" && name != "match" && (name != "interval.ms" || ms < 100 || ms > 3_600_000) {
			return errcode.InvalidRequest
		}
	case kmsg.ConfigResourceTypeGroupConfig:
		protocol, _, _ := strings.Cut(name, ".")
		if name == "share.isolation.level" {
			if value != "read_committed" && value != "read_uncommitted" {
				return errcode.InvalidConfig
			}
		} else if !slices.Contains([]string{"consumer", "share", "streams", "errors", "odradek"}, protocol) ||
			r.either() {
			return errcode.InvalidConfig
		}
	}
	return errcode.None
}

// listConfigResources follows KIP-1142.
func (v *view) listConfigResources() kmsg.Response {
	req, resp := v.request.(*kmsg.ListConfigResourcesRequest), &kmsg.ListConfigResourcesResponse{}
	if resp.ErrorCode, _ = v.clusterError(describeConfigs); resp.ErrorCode != 0 {
		return resp
	}
	kinds := slices.Compact(slices.Sorted(slices.Values(req.ResourceTypes)))
	if req.Version == 0 {
		kinds = []int8{16}
	} else if len(kinds) == 0 {
		kinds = []int8{2, 4, 8, 16, 32}
	}
	for _, kind := range kinds {
		var names []string
		switch kmsg.ConfigResourceType(kind) {
		case kmsg.ConfigResourceTypeTopic:
			for t := range v.image.Topics() {
				names = append(names, t.Name)
			}
		case kmsg.ConfigResourceTypeBroker, kmsg.ConfigResourceTypeBrokerLogger:
			for b := range v.image.Brokers() {
				names = append(names, strconv.Itoa(int(b.ID)))
			}
		case kmsg.ConfigResourceTypeClientMetrics, kmsg.ConfigResourceTypeGroupConfig:
			names = v.image.Configured(image.ResourceType(kind))
		default:
			return &kmsg.ListConfigResourcesResponse{ErrorCode: int16(errcode.UnsupportedVersion)}
		}
		for _, name := range names {
			resp.ConfigResources = append(resp.ConfigResources,
				kmsg.ListConfigResourcesResponseConfigResource{Name: name, Type: kind})
		}
	}
	return resp
}
