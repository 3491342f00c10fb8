package clientlib

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// Features are the cluster's feature levels (KIP-584), such as the version of the metadata log.
type Features struct {
	Epoch int64     // increases with each metadata change
	List  []Feature // sorted by name
}

// Feature is the state of one feature. If Min and Max are both 0, at least one broker does not support it.
type Feature struct {
	Name     string
	Level    int16 // the finalized level, in effect on every node; 0 if there is none
	Min, Max int16 // the range of levels that every broker supports
}

// Features queries every broker, and returns the finalized levels and the ranges that all brokers support.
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
		byName := map[string]Feature{}
		for _, f := range resp.SupportedFeatures {
			byName[f.Name] = Feature{Name: f.Name, Min: f.MinVersion, Max: f.MaxVersion}
		}
		supported = append(supported, byName)
		if resp.FinalizedFeaturesEpoch <= out.Epoch {
			continue
		}
		out.Epoch = resp.FinalizedFeaturesEpoch // use the broker with the newest metadata
		clear(levels)
		for _, f := range resp.FinalizedFeatures {
			levels[f.Name] = f.MaxVersionLevel
		}
	}
	out.List = commonFeatures(supported)
	for i := range out.List {
		out.List[i].Level = levels[out.List[i].Name]
	}
	return out, nil
}

// commonFeatures returns, for each feature that any broker supports, the range of levels that all brokers support.
func commonFeatures(supported []map[string]Feature) (out []Feature) {
	for _, byName := range supported {
		for name := range byName { // any order: sorted below
			if slices.ContainsFunc(out, func(f Feature) bool { return f.Name == name }) {
				continue
			}
			f := byName[name]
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

// RaiseFeatures finalizes higher feature levels atomically: either all levels change or none does. With validateOnly,
// the controller only checks the request.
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
	for name, level := range levels { // any order: sorted below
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
