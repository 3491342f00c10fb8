package model

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// isImplicitFeature reports whether the quorum, or the first use of an Odradek extension, sets the level of a feature.
func isImplicitFeature(name string) bool {
	return name == image.KRaftFeature || strings.HasPrefix(name, "odradek.")
}

// updateFeatures applies all updates or none (KIP-584 and KIP-1022).
func (r *ruling) updateFeatures() kmsg.Response {
	req, resp := r.request.(*kmsg.UpdateFeaturesRequest), &kmsg.UpdateFeaturesResponse{}
	if resp.ErrorCode, resp.ErrorMessage = adminResult(r.clusterDenial(kmsg.ACLOperationAlter)); resp.ErrorCode != 0 {
		return resp
	}
	metadataVersion := r.current().Feature(image.MetadataVersion)
	last := map[string]int{} // the last update of a feature counts
	for i, u := range req.FeatureUpdates {
		if last[u.Feature] = i; u.Feature == image.MetadataVersion {
			metadataVersion = u.MaxVersionLevel
		}
	}
	for i, u := range req.FeatureUpdates {
		if req.Version == 0 {
			u.UpgradeType = 1
		}
		if last[u.Feature] == i && !r.updateFeature(&u, metadataVersion) {
			r.changes, resp.Results = nil, nil
			resp.ErrorCode, resp.ErrorMessage = adminResult(errcode.InvalidUpdateVersion)
			return resp
		}
		resp.Results = append(resp.Results,
			kmsg.UpdateFeaturesResponseResult{Feature: u.Feature, ErrorMessage: kmsg.StringPtr("NONE")})
	}
	r.discardIf(req.ValidateOnly)
	return resp
}

func (r *ruling) updateFeature(u *kmsg.UpdateFeaturesRequestFeatureUpdate, metadataVersion int16) (valid bool) {
	name, level, current, upgrades := u.Feature, u.MaxVersionLevel, r.image.Feature(u.Feature), u.UpgradeType == 1
	// These levels of metadata.version introduce records, from Kafka's MetadataVersion.
	losesRecords := slices.ContainsFunc([]int16{8, 11, 13, 14, 15, 17, 23, 30, 32, 33},
		func(first int16) bool { return level < first && first <= current })
	switch {
	case isImplicitFeature(name): // the oracles of the quorum, the tier and the mirrors check these
		r.anyRecords = true
		return r.either()
	case u.UpgradeType < 1 || u.UpgradeType > 3, !r.allSupport(r.image, name, level),
		!slices.ContainsFunc(image.Supported(), func(f image.FeatureRange) bool { return f.Name == name }),
		!supportsLevel(image.Supported(), name, level), level < current && upgrades, level > current && !upgrades,
		level > current && r.image.BrokerWithoutMarker(name, level) != nil,
		name == image.MetadataVersion && losesRecords:
		return false
	case name == image.EligibleLeaders && level != current && !r.switchELR(level > 0, metadataVersion):
		return false
	}
	if r.unset(featureFact(name)); level > 0 {
		r.set(featureFact(name), strconv.Itoa(int(level)))
	}
	return true
}

// switchELR states the conditions and consequences of enabling or disabling eligible leader replicas (KIP-966).
func (r *ruling) switchELR(enables bool, metadataVersion int16) (valid bool) {
	if !enables {
		for t := range r.image.Topics() {
			if slices.ContainsFunc(t.Partitions, func(p *image.Partition) bool { return len(p.Isr) == 0 }) {
				return false
			}
		}
		return true
	}
	for _, broker := range r.image.Configured(image.ResourceBroker) {
		r.unset(configsFact(kmsg.ConfigResourceTypeBroker, broker) + minISRProperty + ":")
	}
	value, _ := r.image.ConfigValue(image.ResourceBroker, "", minISRProperty)
	value = cmp.Or(value, r.decision.Node.Admin.Static[minISRProperty])
	for b := range r.image.Brokers() {
		if !image.Offers(b.Features, image.DeletionMarker) { // such a broker knows only Kafka's default
			value = cmp.Or(value, "1")
		}
	}
	if value != "" {
		r.set(configsFact(kmsg.ConfigResourceTypeBroker, "")+minISRProperty+":", value)
	}
	return metadataVersion >= 23
}

// allSupport reports whether the brokers and the other controllers are known to support a level of a feature.
func (r *ruling) allSupport(img *image.Image, name string, level int16) bool {
	all, self := true, record.NodeID(r.decision.Node.ID)
	for b := range img.Brokers() {
		all = all && supportsLevel(b.Features, name, level)
	}
	if img.Feature(image.MetadataVersion) < 15 { // controllers do not register yet
		return all && !isImplicitFeature(name)
	}
	for c := range img.Controllers() {
		all = all && (c.ControllerID == self || supportsLevel(c.Features, name, level))
	}
	for _, voter := range r.decision.Voters {
		all = all && (voter.ID == self || img.HasController(voter.ID))
	}
	return all
}

// supportsLevel reports whether a node supports a feature level. A feature that it does not list has only level 0.
func supportsLevel(features []image.FeatureRange, name string, level int16) bool {
	if i := slices.IndexFunc(features, func(f image.FeatureRange) bool { return f.Name == name }); i >= 0 {
		return features[i].Min <= level && level <= features[i].Max
	}
	return level == 0
}

// apiVersions follows KIP-511, KIP-584 and KIP-1242. It takes the ranges of versions from the broker's table.
func (v *view) apiVersions() kmsg.Response {
	req, resp := v.request.(*kmsg.ApiVersionsRequest), kmsg.NewPtrApiVersionsResponse()
	legal := func(name string) bool {
		const alphanumeric = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
		return name != "" && strings.Trim(name, ".-") == name && strings.Trim(name, alphanumeric+".-") == ""
	}
	switch {
	case req.Version >= 3 && !(legal(req.ClientSoftwareName) && legal(req.ClientSoftwareVersion)),
		req.Version >= 5 && (req.ClusterID == nil) != (req.NodeID == -1):
		resp.ErrorCode = int16(errcode.InvalidRequest)
		return resp
	case req.ClusterID != nil && (*req.ClusterID != v.broker.ClusterID || req.NodeID != v.broker.ID):
		resp.ErrorCode = int16(errcode.RebootstrapRequired)
		return resp
	case req.UnknownTags.Len() > 0:
		v.allowed["UnknownTags"] = nil // the client asks for Odradek's extensions
	}
	actual := v.actual.(*kmsg.ApiVersionsResponse)
	actual.ApiKeys = slices.DeleteFunc(actual.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
		return k.ApiKey >= int16(api.AlterTier) && k.ApiKey != int16(api.ManageIceberg)
	})
	resp.ApiKeys = make([]kmsg.ApiVersionsResponseApiKey, 0, len(api.Served))
	for _, row := range api.Served {
		if row.Key == api.Produce && v.image.Feature(image.TransactionVersion) < 2 {
			row.Max = 11
		}
		if row.Key != api.GetTelemetrySubscriptions && row.Key != api.PushTelemetry { // the host adds these
			resp.ApiKeys = append(resp.ApiKeys,
				kmsg.ApiVersionsResponseApiKey{ApiKey: int16(row.Key), MinVersion: row.Min, MaxVersion: row.Max})
		}
	}
	if v.broker.Admin.Static["iceberg.url"] != "" {
		resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(api.ManageIceberg)})
	}
	resp.FinalizedFeaturesEpoch = int64(v.image.Offset())
	for _, f := range image.Supported() {
		if f.Min > 0 || req.Version >= 4 { // KAFKA-17011
			resp.SupportedFeatures = append(resp.SupportedFeatures,
				kmsg.ApiVersionsResponseSupportedFeature{Name: f.Name, MinVersion: f.Min, MaxVersion: f.Max})
		}
		if level := v.image.Feature(f.Name); level > 0 && !isImplicitFeature(f.Name) {
			resp.FinalizedFeatures = append(resp.FinalizedFeatures,
				kmsg.ApiVersionsResponseFinalizedFeature{Name: f.Name, MinVersionLevel: level, MaxVersionLevel: level})
		}
	}
	actual.SupportedFeatures = slices.DeleteFunc(actual.SupportedFeatures,
		func(f kmsg.ApiVersionsResponseSupportedFeature) bool { return strings.HasPrefix(f.Name, "odradek.") })
	actual.FinalizedFeatures = slices.DeleteFunc(actual.FinalizedFeatures,
		func(f kmsg.ApiVersionsResponseFinalizedFeature) bool { return isImplicitFeature(f.Name) })
	return resp
}
