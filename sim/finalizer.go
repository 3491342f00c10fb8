package sim

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/prng"
	"odradek/sim/mark"
)

// finalizer is an operator who asks for higher levels, and does not wait until all nodes are
// upgraded. Controllers must refuse while a release runs that lacks a level: else that one halts.
type finalizer struct {
	w     *Driver
	rng   prng.Source
	wants []Level
	again Time
	busy  bool
	done  bool
}

func (c *client) addFinalizer() {
	f := &finalizer{w: c.w, rng: source(c.w.opt.Seed, forFinalizer), again: c.w.opt.Upgrade.Asks,
		wants: []Level{{Name: image.MetadataVersion, To: image.MetadataVersionLatest}}}
	if own := c.w.opt.Profile.Own; own != nil {
		f.wants = slices.DeleteFunc(slices.Clone(own.Levels), func(l Level) bool { return l.To == l.From })
	}
	f.done = len(f.wants) == 0
	c.add("f", f).to = func() string { return pick(&f.rng, f.w.bootstrap()...) }
}

func (f *finalizer) poll(now Time) kmsg.Request {
	if f.busy || f.done || now < f.again || f.w.phase > phaseDrain {
		return nil
	}
	if f.again = now + 1 + Time(f.rng.N(uint64(Second))); !f.allRegistered() {
		return nil
	}
	f.busy = true
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.Version, req.TimeoutMillis = 2, 1000
	for _, l := range f.wants {
		req.FeatureUpdates = append(req.FeatureUpdates,
			kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: l.Name, MaxVersionLevel: l.To, UpgradeType: 1})
	}
	return req
}

// allRegistered reports whether the controller knows of every node that may lack a level: it cannot
// ask one that it does not. At low levels no controller registers, so the operator waits for those.
func (f *finalizer) allRegistered() bool {
	if f.w.alone() {
		return true
	}
	return f.w.newest != nil && !slices.ContainsFunc(f.w.nodes, func(n *node) bool {
		if f.w.opt.Nodes[n.id].Broker {
			_, known := f.w.newest.Broker(n.self())
			return !known
		}
		return f.w.newest.Feature(image.MetadataVersion) < image.MetadataVersionControllers &&
			f.w.opt.Profile.Release != nil && (!n.upgraded || n.p != nil && n.p.core.released())
	})
}

func (f *finalizer) answered(_ kmsg.Request, resp kmsg.Response) {
	f.busy = false
	switch code := errcode.Code(resp.(*kmsg.UpdateFeaturesResponse).ErrorCode); code {
	case errcode.None:
		f.done = true
		f.w.reach(mark.LevelRaised)
	case errcode.InvalidUpdateVersion:
		f.w.reach(mark.LevelRefused)
	case errcode.NotController, errcode.RequestTimedOut:
	default:
		f.w.fail(Correctness, "metadata", fmt.Sprintf("an operator's UpdateFeatures is answered %v", code))
	}
}

func (f *finalizer) lost() { f.busy = false }

func (f *finalizer) deadline(now Time) (Time, bool) { return f.again, f.again > now }

// unfinished: where all are upgraded the levels are granted once faults have stopped, and every
// node has them.
func (f *finalizer) unfinished() string {
	if f.w.phase > phaseDrain {
		return ""
	}
	if !f.done {
		if slices.ContainsFunc(f.w.nodes, func(n *node) bool { return !n.upgraded }) && f.w.mixed() {
			return ""
		}
		return "all nodes are upgraded, and no level is raised"
	}
	for _, n := range f.w.nodes {
		for _, l := range f.wants {
			if n.serving() && n.p.view.Image != nil && n.p.view.Image.Feature(l.Name) != l.To {
				return fmt.Sprintf("%s=%d was granted, and %s has %d", l.Name, l.To, n.name,
					n.p.view.Image.Feature(l.Name))
			}
		}
	}
	return ""
}
