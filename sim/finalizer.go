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

// finalizer is an operator who asks for today's metadata.version, and does not wait until all nodes are
// upgraded. Controllers must refuse while a release runs that lacks the level: else that one halts.
type finalizer struct {
	w     *World
	rng   prng.Source
	again Time
	busy  bool
	done  bool
}

func (c *client) addFinalizer() {
	f := &finalizer{w: c.w, rng: source(c.w.opt.Seed, forFinalizer)}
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
	req.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{
		{Feature: image.MetadataVersion, MaxVersionLevel: image.MetadataVersionLatest, UpgradeType: 1}}
	return req
}

// allRegistered reports whether the controller knows of every broker: it cannot ask one that it does not.
func (f *finalizer) allRegistered() bool {
	return f.w.newest != nil && !slices.ContainsFunc(f.w.nodes, func(n *node) bool {
		_, known := f.w.newest.Broker(n.self())
		return f.w.opt.Nodes[n.id].Broker && !known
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

// unfinished: where all are upgraded the level is granted, once faults have stopped.
func (f *finalizer) unfinished() string {
	if f.done || f.w.phase > phaseDrain || slices.ContainsFunc(f.w.nodes, func(n *node) bool { return !n.upgraded }) {
		return ""
	}
	return "all nodes are upgraded, and metadata.version is not raised"
}
