package cluster

import (
	"cmp"
	"slices"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/oracle/model"
)

// This file gives the reference model its input about consumer, share and streams groups.

// groupModel is the part of that input that all nodes share.
type groupModel struct {
	replicas []*groupReplica
	input    model.GroupStep // reused
}

// groupReplica is a replica of __consumer_offsets. It outlives the node's processes.
type groupReplica struct {
	node *Node
	id   stream.ID

	coordinator coordinator.Machine // its last coordinator
	reported    int                 // the number of batches that this coordinator has reported as committed
	refused     bool                // its log accepted no writes after the previous step
}

func (m *groupModel) replica(n *Node, id stream.ID) *groupReplica {
	i := slices.IndexFunc(m.replicas, func(r *groupReplica) bool { return r.node == n && r.id == id })
	if i < 0 {
		i, m.replicas = len(m.replicas), append(m.replicas, &groupReplica{node: n, id: id})
	}
	return m.replicas[i]
}

// below returns the batches that start below an offset.
func (r *groupReplica) below(offset record.Offset) []record.Batch {
	return r.node.W.Tracker.Log(r.id, config.GroupsTopic).Replica(r.node.Self(), offset)
}

// start runs before a process passes its first metadata image to the model.
func (m *groupModel) start(n *Node) {
	cfg := n.Cfg
	n.P.model.Groups = model.GroupState{Config: cfg, Reach: n.W.Reach,
		Intervals: func(img *image.Image, groupType, group string) (sessionMs, heartbeatMs int32) {
			switch groupType {
			case "share":
				g := config.ShareGroupOf(cfg, img, group)
				return g.SessionMs, g.HeartbeatMs
			case "streams":
				g := config.StreamsGroupOf(cfg, img, group)
				return g.SessionMs, g.HeartbeatMs
			}
			return config.OfGroup(img, group, config.GroupSession, cfg.Groups.ConsumerSessionMs),
				config.OfGroup(img, group, config.GroupHeartbeat, cfg.Groups.ConsumerBeatMs)
		},
		Loading: func(img *image.Image, partition int32) bool {
			t, _ := img.Topic(config.GroupsTopic)
			s, here := n.P.Core.logState(stream.ID{Topic: t.ID, Partition: partition})
			return here && s.Leading && !s.Failed
		}}
	if n.W.Opt.Groups.WallSpeed > 1 && n.W.Now-n.P.started > Second/2 {
		n.P.model.Groups.ClockJumpedAt = int64(n.W.Now / Millisecond)
	}
}

// step runs after each event of a core.
func (m *groupModel) step(n *Node, ev *contract.Event) {
	p, in := n.P, &m.input
	*in = model.GroupStep{Now: int64(n.W.Now / Millisecond), Wall: int64(n.wall()), Event: ev, Replies: p.Fx.Replies,
		ResumedAt: int64(n.PausedUntil / Millisecond), Image: cmp.Or(p.Fx.Publish, p.View.Image), Logs: in.Logs[:0],
		Calls: p.Fx.Calls, Withdrawn: p.Withdrawn(), ExpiryPaused: n.ExpiryPaused()}
	if n.clockError() > 0 {
		in.Ahead = int64(n.wall() - n.rightWall())
	}
	for _, at := range p.Core.Coordinates() {
		in.Logs = append(in.Logs, m.replica(n, at.Stream).serve(at.Machine, at.End, in.Image))
	}
	if p.model == nil {
		return
	}
	if err := p.model.StepGroups(in); err != nil {
		n.failStep(err)
	}
}

// serve reports the newly committed batches of a replica that has a coordinator, and describes it for the model.
func (r *groupReplica) serve(machine coordinator.Machine, end record.Offset, img *image.Image) model.GroupLog {
	n, batches := r.node, r.below(end)
	s, _ := n.P.Core.logState(r.id)
	loaded := r.coordinator != machine
	if loaded {
		r.coordinator, r.reported = machine, 0
	}
	for ; n.W.Groups != nil && r.reported < len(r.below(s.HighWatermark)); r.reported++ {
		n.W.Groups.Committed(&batches[r.reported])
	}
	if n.P.model == nil {
		return model.GroupLog{}
	}
	older := len(batches)
	for i := range n.P.Fx.Disk {
		if op := &n.P.Fx.Disk[i]; op.Kind == contract.DiskAppend && op.Stream == r.id {
			older--
		}
	}
	log := model.GroupLog{Partition: r.id.Partition, Coordinator: machine.(model.ClassicObserver),
		Older: batches[:older], Written: batches[older:], Committed: s.HighWatermark, Damaged: s.Damaged,
		Refuses: !n.P.Core.CoordinatorAcceptsWrites(r.id), KeepsOrphans: loaded && n.P.Core.Upkeep().DeletionsPaused}
	acceptedBefore := loaded || !r.refused || n.lastStep().Event.Kind == contract.EvSpace
	mayLagBehindImage := r.refused && n.wakeUp() <= n.mono() // a later step applies the new ISR to the replica
	r.refused = log.Refuses
	if t, ok := img.TopicByID(r.id.Topic); ok && log.Refuses {
		p := t.Partitions[r.id.Partition]
		d, low := n.P.settledDir(r.id), n.lastStep().Causes.Exhausted
		if d != nil {
			low &= 1 << d.Dir.ID()
		}
		log.MayRefuse = len(p.Isr) < min(int(s.MinInsync), len(p.Replicas)) || low != 0 || mayLagBehindImage
		if acceptedBefore && low != 0 && len(log.Written) > 0 { // these batches have used the last free space
			log.Refuses = false
		}
	}
	return log
}

// request runs before the model receives a request.
func (m *groupModel) request(c *serverConn) { c.n.P.model.Groups.Conn = c.ID }

// StoredGroups formats the stored state of all group coordinators, for a failure report.
func (w *World) StoredGroups() (text []byte) {
	for _, n := range w.Nodes {
		if n.P == nil || n.P.Core.Released() {
			continue
		}
		for _, at := range n.P.Core.Coordinates() {
			text = at.Machine.(interface{ AppendStored([]byte) []byte }).AppendStored(text)
		}
	}
	return text
}
