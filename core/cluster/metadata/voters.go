package metadata

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/cluster/quorum"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// quorumConfig returns the quorum configuration. Its voters apply until the log defines them.
func (l *Log) quorumConfig(b *contract.Boot) quorum.Config {
	given := &l.Config.Quorum
	cfg := quorum.Config{Self: l.Self, Directory: l.logdir.Dirs[contract.MetadataDir].ID,
		BrokerOnly: !l.Config.Controller,
		ClusterID:  l.ClusterID, Listener: l.Config.ControllersListener(), AutoJoin: given.AutoJoin,
		Replaces: b.Quorum.Replaces && !b.Quorum.AcceptsLoss, Addresses: map[record.NodeID]quorum.Address{},
		ElectionMs: given.ElectionMs, FetchMs: given.FetchMs, BackoffMs: given.BackoffMs, RetryMs: given.RetryMs,
		MaxBytes: given.FetchMaxBytes, AwaitsAll: b.Quorum.AwaitsAll && !b.Quorum.AcceptsLoss,
		Limits: stream.RollLimits{Bytes: l.Config.Metadata.SegmentBytes, Ms: l.Config.Metadata.SegmentMs}}
	for _, e := range l.Config.ControllerEndpoints() {
		cfg.Endpoints = append(cfg.Endpoints, image.VoterEndpoint{Name: e.Name, Host: e.Host, Port: uint16(e.Port)})
	}
	for _, v := range slices.Concat(given.Bootstrap, given.Voters) {
		at := quorum.Address{Host: v.Host, Port: uint16(v.Port)}
		if at.Host == "" {
			continue
		}
		if !slices.Contains(cfg.Bootstrap, at) {
			cfg.Bootstrap = append(cfg.Bootstrap, at)
		}
		if v.ID != record.NoNode {
			cfg.Addresses[v.ID] = at
		}
	}
	if given.Static || !b.Quorum.Joins {
		cfg.Voters = l.Config.Voters()
	}
	switch cfg.Copies = l.stale.conflict == evidence.Discarded; {
	case cfg.Copies || given.Static || len(cfg.Endpoints) == 0: // without a listener, no other voter could connect
	case !b.Quorum.Joins:
		cfg.Founds = quorum.CreateImmediately
	case b.Quorum.Founds:
		cfg.Founds, cfg.AsksOnce = quorum.CreateIfNoneFound, b.Quorum.Standalone
	}
	return cfg
}

// Address returns the address of a voter or of the leader.
func (l *Log) Address(id record.NodeID) (addr string, ok bool) {
	at, ok := l.Quorum.Address(id)
	return config.Address(at.Host, int32(at.Port)), ok
}

// applyVoterChanges applies any voter changes in a newly appended batch.
func (l *Log) applyVoterChanges(t *TailBatch) {
	if l.Quorum.Take(t.at.Offset, t.controls) {
		l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.Settle(now, f) })
	}
}

// appendControls appends one batch of control records on the leader.
func (l *Log) appendControls(controls []image.Control) record.Offset {
	l.builder.Reset(record.PlainSpec(record.AttrControl))
	for _, r := range controls {
		value, err := image.AppendControl(nil, r)
		if err != nil {
			panic("invariant: cannot encode a control record: " + err.Error())
		}
		l.builder.Append(l.Now.Wall, record.AppendControlKey(nil, r.ControlType()), value, nil)
	}
	l.Replayer.Controls(controls)
	end := l.appendMetadataBatch(nil)
	t := &l.Tail[len(l.Tail)-1]
	t.controls = controls
	l.applyVoterChanges(t)
	return end
}

// raisesKRaftVersion reports whether a record raises kraft.version. That change is written as control records instead.
func raisesKRaftVersion(r image.Record) bool {
	f, ok := r.(*image.FeatureLevelRecord)
	return ok && f.Name == image.KRaftFeature
}

// brokerWithoutDynamicVoters names a broker that does not support dynamic voters, or returns "" if all do.
func (l *Log) brokerWithoutDynamicVoters() string {
	knows := func(f image.FeatureRange) bool { return f.Name == image.KRaftFeature && f.Max > 0 }
	for b := range l.Committed.Brokers() {
		if !slices.ContainsFunc(b.Features, knows) {
			return fmt.Sprintf("Broker %d", b.ID)
		}
	}
	return ""
}

// Leave starts to remove this node from the voters, if it was started with that option. It reports whether the shutdown
// must wait for HasLeft.
func (l *Log) Leave() bool {
	if !l.leavesOnShutdown || l.Stop != env.Serving {
		return false
	}
	l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.Leave(now, f) })
	return true
}

// HasLeft reports whether Leave has finished since the last call.
func (l *Log) HasLeft() bool {
	left := l.hasLeft
	l.hasLeft = false
	return left
}

// applyMembershipFacts executes the outputs that concern this node's own membership in the quorum.
func (l *Log) applyMembershipFacts(f *quorum.Facts) {
	if f.Replaced {
		l.Effects.Stores = append(l.Effects.Stores,
			contract.Store{Slot: contract.ReplacesSlot, Version: snapshotRemoved, Remove: true})
		l.Note(contract.NoteVotesAgain, env.Number("committed", l.Quorum.HighWatermark()))
	}
	l.reviewConflict(f)
	if f.NotJoined != "" {
		l.joining.NotAdded(f.NotJoined)
	}
	if l.hasLeft = l.hasLeft || f.Left; f.Left && f.Stays == "" {
		l.Note(contract.NoteLeftQuorum)
	} else if f.Left {
		l.Note(contract.NoteStaysVoter, env.Text("reason", f.Stays))
	}
	l.LogVoters()
}

// LogVoters logs the voters of a dynamic quorum if they have changed. It uses the format of --initial-controllers.
func (l *Log) LogVoters() {
	voters := l.Quorum.Voters()
	if l.Stage != env.StageReady || l.Quorum.KRaftVersion() == 0 || len(voters) == 0 || l.loggedVoters == &voters[0] {
		return
	}
	l.loggedVoters = &voters[0]
	var list []string
	for _, v := range voters {
		at := l.Quorum.Reach(v.Endpoints)
		list = append(list, fmt.Sprintf("%d@%s:%v", v.ID, config.Address(at.Host, int32(at.Port)), v.DirectoryID))
	}
	l.Note(contract.NoteVoters, env.Text("voters", strings.Join(list, ",")))
}
