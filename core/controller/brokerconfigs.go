package controller

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// checkBrokerConfigs validates the new configs of one broker, or the cluster-wide defaults if name is empty.
func checkBrokerConfigs(img *image.Image, name string, before, after []config.Entry, changes []change) *Problem {
	// INVALID_CONFIG would fit better, but Kafka returns this code and clients expect it (KAFKA-13609).
	err := cmp.Or(config.CheckBrokerChange(before, after), config.CheckBrokerScope(name, before, after))
	if err != nil {
		return problem(errcode.InvalidRequest, "%s", config.KafkaText(err))
	}
	for _, e := range after {
		if !slices.Contains(before, e) && config.IgnoredByOtherReleases(img, e.Key) {
			return problem(errcode.InvalidRequest, "Cannot update these configs dynamically: [%s]. A node runs "+
				"Apache Kafka or an earlier release, so set the property in each broker's file", e.Key)
		}
	}
	for _, e := range config.ListenerEntries(after) {
		if slices.Contains(before, e) {
			continue
		}
		for _, id := range nodesWithEarlierRelease(img) {
			if strconv.Itoa(int(id)) == name {
				return problem(errcode.InvalidRequest, "cannot set %s, because node %d runs an earlier release "+
					"that would ignore it: upgrade that node first", e.Key, id)
			}
			if config.Secret(e.Key) {
				return problem(errcode.InvalidRequest, "cannot set %s, because node %d runs an earlier release "+
					"that would log its value: upgrade that node, or unregister it if it was removed", e.Key, id)
			}
		}
	}
	return checkMinInsync(img, name, before, changes)
}

// releaseFeatures distinguish this release from earlier ones, which ignore dynamic listener properties and log their
// values.
var releaseFeatures = []string{image.ShareVersion, "streams.version"}

// nodesWithEarlierRelease returns the registered Odradek nodes that do not implement one of releaseFeatures. A broker
// implements a feature if it also registers the feature's marker. A controller needs no marker, because both Odradek
// and Kafka controllers register only the features that they implement.
func nodesWithEarlierRelease(img *image.Image) (ids []record.NodeID) {
	for _, feature := range releaseFeatures {
		if !image.HasMarker(feature) {
			continue
		}
		for b := range img.Brokers() {
			if b.LacksMarker(feature, 1) {
				ids = append(ids, b.ID)
			}
		}
		for c := range img.Controllers() {
			has := slices.ContainsFunc(c.Features, func(f image.FeatureRange) bool { return f.Name == feature })
			if _, isBroker := img.Broker(c.ControllerID); !isBroker && !has {
				ids = append(ids, c.ControllerID)
			}
		}
	}
	return ids
}

// Proposal is a change to broker properties that only the addressed node can validate, because it needs that node's
// files, sockets or name resolution.
type Proposal struct {
	Resource string         // the node's ID, or empty for the cluster default
	After    []config.Entry // all dynamic properties of the resource after the change
	Keys     []string       // the properties that the request names
	Problem  *Problem       // why the controller would reject the change
}

// Proposals returns the resources of an AlterConfigs or IncrementalAlterConfigs request that this node must validate.
// cfg is the node's static configuration. Proposals replaces append and subtract operations in the request with the
// resulting values, because the controller does not have this node's static values.
//
// It skips malformed resources. These have not been authorized, because Kafka reports a validation error for them
// instead of an authorization error.
func Proposals(cfg *config.Node, img *image.Image, body kmsg.Request) (out []Proposal) {
	s, seen := &State{Config: cfg, Self: cfg.NodeID}, map[resource]int{}
	switch req := body.(type) {
	case *kmsg.IncrementalAlterConfigsRequest:
		for _, r := range req.Resources {
			seen[resource{r.ResourceType, r.ResourceName}]++
		}
		for _, r := range req.Resources {
			p, ok := s.propose(img, resource{r.ResourceType, r.ResourceName}, seen, incremental(r.Configs))
			if !ok {
				continue
			}
			out = append(out, p)
			for i, c := range r.Configs {
				if value, set := find(p.After, c.Name); set && config.IsListenerKey(c.Name) {
					r.Configs[i].Op, r.Configs[i].Value = kmsg.IncrementalAlterConfigOpSet, &value
				}
			}
		}
	case *kmsg.AlterConfigsRequest:
		for _, r := range req.Resources {
			seen[resource{r.ResourceType, r.ResourceName}]++
		}
		for _, r := range req.Resources {
			if p, ok := s.propose(img, resource{r.ResourceType, r.ResourceName}, seen, replacing(img, &r)); ok {
				out = append(out, p)
			}
		}
	}
	return out
}

func (s *State) propose(img *image.Image, of resource, seen map[resource]int, changes []change) (p Proposal, ok bool) {
	if of.kind != kmsg.ConfigResourceTypeBroker || of.name != "" && of.name != strconv.Itoa(int(s.Self)) ||
		seen[of] > 1 || checkChanges(changes) != nil {
		return p, false
	}
	for _, c := range changes {
		p.Keys = append(p.Keys, c.name)
		ok = ok || config.IsListenerKey(c.name) || c.name == config.PerIPOverrides
	}
	if !ok {
		return p, false
	}
	var records []image.Record
	p.Resource = of.name
	if records, p.Problem = s.alter(img, of, seen, changes, 0); p.Problem != nil {
		return p, true
	}
	p.After = withConfigRecords(config.Entries(img, image.ResourceBroker, of.name), records)
	return p, true
}

// withConfigRecords applies the ConfigRecords of one resource to its entries, which it modifies.
func withConfigRecords(entries []config.Entry, records []image.Record) []config.Entry {
	for _, r := range records {
		c := r.(*image.ConfigRecord)
		entries = slices.DeleteFunc(entries, func(e config.Entry) bool { return e.Key == c.Name })
		if c.Value != nil {
			entries = append(entries, config.Entry{Key: c.Name, Value: *c.Value})
		}
	}
	return entries
}
