package main

import (
	"fmt"
	"runtime"
	"slices"
	"strings"

	"odradek/core"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/releases/translate"

	oldcore "released/core"
	oldaccess "released/core/access"
	oldconfig "released/core/config"
	oldcontract "released/core/contract"
	oldimage "released/core/image"
	oldquery "released/core/query"
	oldrecord "released/core/record"
	oldstream "released/core/stream"
	oldwire "released/net/wire"
)

// process is the core of an earlier release, together with the state that its connections use.
type process struct {
	types    *translate.Translator
	core     *oldcore.Core
	fx       oldcontract.Effects
	wall     func() record.UnixMillis
	preparer oldrecord.Preparer
	view     oldquery.View
	rights   *oldaccess.Settings
	env      *oldwire.Env
}

// Step overwrites fx, because the simulator executes the outputs of each step separately.
func (p *process) Step(now contract.Now, ev *contract.Event, fx *contract.Effects) {
	old := translate.To[oldcontract.Event](p.types, ev)
	if old.Kind == oldcontract.EvBoot {
		p.boot(old.Boot)
	}
	p.step(oldcontract.Now{Mono: oldcontract.Instant(now.Mono), Wall: oldrecord.UnixMillis(now.Wall)}, &old)
	if p.fx.Publish != nil {
		p.publish(p.fx.Publish, true)
	}
	*fx = translate.To[contract.Effects](p.types, &p.fx)
}

// step adds the release and the source location to a panic, because a debugger cannot find the release's sources.
func (p *process) step(now oldcontract.Now, ev *oldcontract.Event) {
	defer func() {
		if r := recover(); r != nil {
			panic(fmt.Sprintf("in the released main %s: %v, at %s", commit, r, strings.Join(releasedCalls(), " in ")))
		}
	}()
	p.fx.Reset()
	p.core.Step(now, ev, &p.fx)
}

// releasedCalls returns the innermost stack frames that are in the release's code.
func releasedCalls() (places []string) {
	for depth := 0; len(places) < 3; depth++ {
		_, file, line, ok := runtime.Caller(depth)
		if !ok {
			break
		}
		if _, path, is := strings.Cut(file, "released/core/"); is {
			places = append(places, fmt.Sprintf("core/%s:%d", path, line))
		}
	}
	return places
}

func (p *process) boot(b *oldcontract.Boot) {
	var entries []oldconfig.Entry
	for _, kv := range b.Config {
		entries = append(entries, oldconfig.Entry{Key: kv.Key, Value: kv.Value})
	}
	cfg, err := oldconfig.ParseNode(entries)
	if err != nil && commit != newest {
		named := func(kv oldcontract.KeyValue) bool { return strings.Contains(err.Error(), kv.Key) }
		if slices.ContainsFunc(b.Config, named) {
			b.Config = slices.DeleteFunc(b.Config, named)
			p.boot(b)
			return
		}
	}
	must("the previous release cannot read its configuration", err)
	p.view = oldquery.View{Self: b.NodeID, ClusterID: b.ClusterID, Config: cfg}
	p.rights, _ = oldaccess.SettingsOf(cfg)
	p.publish(oldimage.Empty(), false)
}

func (p *process) publish(img *oldimage.Image, loaded bool) {
	before := p.env
	p.view.Image = img
	p.env = oldwire.NewEnv(&p.view, p.prepare, nil)
	p.env.Authorize(p.rights, before, loaded)
}

func (p *process) prepare(policy *oldrecord.Policy, data []byte, frame oldrecord.FrameID) (oldrecord.Batch,
	*oldrecord.Refusal) {
	return p.preparer.Prepare(policy, oldrecord.UnixMillis(p.wall()), data, frame)
}

func (p *process) Deadline() (contract.Instant, bool) {
	at, ok := p.core.Deadline()
	return contract.Instant(at), ok
}

func (p *process) Look(id stream.ID) (core.PartitionState, bool) {
	state, here := p.core.Look(translate.To[oldstream.ID](p.types, &id))
	return translate.To[core.PartitionState](p.types, &state), here
}

func (p *process) Quorum() core.QuorumState {
	state := p.core.Quorum()
	return translate.To[core.QuorumState](p.types, &state)
}

// Coordinates omits the coordinators' state machines, because they are not plain data.
func (p *process) Coordinates() (list []core.Coordinated) {
	for _, at := range p.core.Coordinates() {
		list = append(list, core.Coordinated{Stream: translate.To[stream.ID](p.types, &at.Stream),
			End: record.Offset(at.End)})
	}
	return list
}

func (p *process) Waits() []string { return p.core.Waits() }
