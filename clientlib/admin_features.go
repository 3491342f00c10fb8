package clientlib

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// Features are what the nodes of a cluster agree upon, such as which records the metadata log holds (KIP-584).
type Features struct {
	Epoch int64     // of the levels: it rises with each change of metadata
	List  []Feature // by name
}

// Feature is one of Features. Levels 0 to 0 mean that some broker does not have it.
type Feature struct {
	Name     string
	Level    int16 // that is finalized: in force on every node; 0: none is
	Min, Max int16 // that every broker can run
}

// Features asks every broker which levels it can run, and tells those that all can, with what is finalized.
func (a *Admin) Features(ctx context.Context) (Features, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return Features{}, err
	}
	out := Features{Epoch: -1}
	levels := map[string]int16{}
	supported := make([]map[string]Feature, 0, len(cluster.Brokers))
	for _, b := range cluster.Brokers {
		req := kmsg.NewPtrApiVersionsRequest()
		req.ClientSoftwareName, req.ClientSoftwareVersion = proto.SoftwareName, proto.SoftwareVersion
		resp, broker, err := ask[*kmsg.ApiVersionsResponse](ctx, a, req, proto.Broker(b.ID), nil)
		if err == nil {
			err = refusal("ApiVersions", "", -1, broker, resp.ErrorCode, nil)
		}
		if err != nil {
			return Features{}, err
		}
		has := map[string]Feature{}
		for _, f := range resp.SupportedFeatures {
			has[f.Name] = Feature{Name: f.Name, Min: f.MinVersion, Max: f.MaxVersion}
		}
		supported = append(supported, has)
		if resp.FinalizedFeaturesEpoch <= out.Epoch {
			continue
		}
		out.Epoch = resp.FinalizedFeaturesEpoch // who knows the latest counts
		clear(levels)
		for _, f := range resp.FinalizedFeatures {
			levels[f.Name] = f.MaxVersionLevel
		}
	}
	out.List = common(supported)
	for i := range out.List {
		out.List[i].Level = levels[out.List[i].Name]
	}
	return out, nil
}

// common returns the levels that all brokers have of each feature that one of them has.
func common(supported []map[string]Feature) (out []Feature) {
	for _, has := range supported {
		for name := range has { // any order: sorted below
			if slices.ContainsFunc(out, func(f Feature) bool { return f.Name == name }) {
				continue
			}
			f := has[name]
			for _, other := range supported {
				f.Min, f.Max = max(f.Min, other[name].Min), min(f.Max, other[name].Max)
			}
			if f.Min > f.Max {
				f.Min, f.Max = 0, 0
			}
			out = append(out, f)
		}
	}
	slices.SortFunc(out, func(a, b Feature) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// RaiseFeatures finalizes higher levels: those of all that are named, or of none. With validateOnly it is only said whether that can be done.
func (a *Admin) RaiseFeatures(ctx context.Context, validateOnly bool, levels map[string]int16) error {
	return a.updateFeatures(ctx, validateOnly, levels, 1)
}

// LowerFeatures is RaiseFeatures for lower levels. It makes only downgrades that lose no metadata. Level 0 disables a
// feature.
func (a *Admin) LowerFeatures(ctx context.Context, validateOnly bool, levels map[string]int16) error {
	return a.updateFeatures(ctx, validateOnly, levels, 2)
}

func (a *Admin) updateFeatures(ctx context.Context, validateOnly bool, levels map[string]int16, kind int8) error {
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.TimeoutMillis, req.ValidateOnly = a.brokerTimeout(ctx), validateOnly
	for name, level := range levels { // any order: Kafka's is one, too
		u := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		u.Feature, u.MaxVersionLevel, u.UpgradeType = name, level, kind
		req.FeatureUpdates = append(req.FeatureUpdates, u)
	}
	slices.SortFunc(req.FeatureUpdates, func(a, b kmsg.UpdateFeaturesRequestFeatureUpdate) int { return cmp.Compare(a.Feature, b.Feature) })
	resp, broker, err := ask(ctx, a, req, proto.Controller(), func(r *kmsg.UpdateFeaturesResponse) errcode.Code { return moved(r.ErrorCode) })
	if err != nil {
		return err
	}
	if err := refusal("UpdateFeatures", "", -1, broker, resp.ErrorCode, resp.ErrorMessage); err != nil {
		return err
	}
	for i := range resp.Results { // before version 2
		if err := refusal("UpdateFeatures", "", -1, broker, resp.Results[i].ErrorCode, resp.Results[i].ErrorMessage); err != nil {
			return err
		}
	}
	return nil
}
