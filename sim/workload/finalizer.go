package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// finalizer is an operator who requests higher feature levels without waiting until all nodes are upgraded. The
// controller must reject the request while a node runs a release that lacks a level, because that node would halt.
type finalizer struct {
	pacing
	driver       *Driver
	rng          prng.Source
	targetLevels []scenario.Level
	done         bool
}

func (c *Client) addFinalizer() {
	f := &finalizer{driver: c.W, rng: scenario.Source(c.W.Opt.Seed, scenario.ForFinalizer),
		pacing:       pacing{nextAt: c.W.Opt.Upgrade.Asks},
		targetLevels: []scenario.Level{{Name: image.MetadataVersion, To: image.MetadataVersionLatest}}}
	if spec := c.W.Opt.Profile.Own; spec != nil {
		f.targetLevels = slices.DeleteFunc(slices.Clone(spec.Levels),
			func(l scenario.Level) bool { return l.To == l.From })
	}
	f.done = len(f.targetLevels) == 0
	c.add("f", f).to = func() string { return scenario.Pick(&f.rng, f.driver.Bootstrap()...) }
}

func (f *finalizer) Poll(now Time) kmsg.Request {
	if f.busy || f.done || now < f.nextAt || f.driver.Phase > cluster.PhaseDrain {
		return nil
	}
	if f.nextAt = now + 1 + Time(f.rng.N(uint64(Second))); !f.allRegistered() {
		return nil
	}
	f.busy = true
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.Version, req.TimeoutMillis = 2, 1000
	for _, l := range f.targetLevels {
		req.FeatureUpdates = append(req.FeatureUpdates,
			kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: l.Name, MaxVersionLevel: l.To, UpgradeType: 1})
	}
	return req
}

// allRegistered reports whether the controller knows every node that may lack a level, because it cannot check an
// unregistered one. At low levels controllers do not register, so the operator waits until they are upgraded.
func (f *finalizer) allRegistered() bool {
	if f.driver.Alone() {
		return true
	}
	return f.driver.Newest != nil && !slices.ContainsFunc(f.driver.Nodes, func(n *cluster.Node) bool {
		if f.driver.Opt.Nodes[n.ID].Broker {
			_, known := f.driver.Newest.Broker(n.Self())
			return !known
		}
		return f.driver.Newest.Feature(image.MetadataVersion) < image.MetadataVersionControllers &&
			f.driver.Opt.Profile.Release != nil && (!n.Upgraded || n.P != nil && n.P.Core.Released())
	})
}

func (f *finalizer) Answered(_ kmsg.Request, resp kmsg.Response) {
	f.busy = false
	switch code := errcode.Code(resp.(*kmsg.UpdateFeaturesResponse).ErrorCode); code {
	case errcode.None:
		f.done = true
		f.driver.Reach(mark.LevelRaised)
	case errcode.InvalidUpdateVersion:
		f.driver.Reach(mark.LevelRefused)
	case errcode.NotController, errcode.RequestTimedOut:
	default:
		f.driver.Fail(cluster.Correctness, "metadata",
			fmt.Sprintf("an UpdateFeatures request returned the unexpected error %v", code))
	}
}

// Unfinished implements the final check. If all nodes are upgraded, the levels must be finalized once faults have
// stopped, and every node must have them.
func (f *finalizer) Unfinished() string {
	if f.driver.Phase > cluster.PhaseDrain {
		return ""
	}
	if !f.done {
		if slices.ContainsFunc(f.driver.Nodes, func(n *cluster.Node) bool { return !n.Upgraded }) && f.driver.Mixed() {
			return ""
		}
		return "all nodes are upgraded, but the feature levels have not been raised"
	}
	for _, n := range f.driver.Nodes {
		for _, l := range f.targetLevels {
			if n.Serving() && n.P.View.Image != nil && n.P.View.Image.Feature(l.Name) != l.To {
				return fmt.Sprintf(
					"the upgrade of feature %s to level %d was reported as successful, but %s has level %d",
					l.Name, l.To, n.Name,
					n.P.View.Image.Feature(l.Name))
			}
		}
	}
	return ""
}
