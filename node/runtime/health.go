package runtime

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"odradek/core"
	"odradek/core/config"
	"odradek/core/controller/demotion"
	"odradek/internal/base/trouble"
)

// electionGrace is how long a quorum may be without a leader before that is a problem. An election takes less.
const electionGrace = 3 * time.Second

// metadataStallGrace is how long metadata may stall before that is a problem. A slow disk causes shorter stalls.
const metadataStallGrace = 10 * time.Second

// health holds the node's problems as of the last batch of events that the core processed. Each time is when the
// condition began, or nil if the condition does not hold.
type health struct {
	last         core.Trouble              // accessed only by the goroutine that runs the core
	full         atomic.Pointer[time.Time] // writes are rejected for lack of disk space
	fenced       atomic.Pointer[time.Time] // the broker is fenced
	failedDirs   atomic.Pointer[[]string]  // the paths of log directories that failed since startup
	noController atomic.Pointer[time.Time] // there is no active controller
	stalled      atomic.Pointer[time.Time] // the leader's metadata is not being applied

	diverged, noVote, refusesTruncation atomic.Pointer[time.Time] // see core.Trouble

	deletionsPaused, delaysProducers atomic.Bool // see core.Trouble

	groupsFull atomic.Pointer[string] // core.Trouble.RejectsGroups, or nil unless GroupsFull is set

	latest atomic.Pointer[core.Trouble] // a copy of last for other goroutines; nil until that first changes

	demotion atomic.Pointer[demotion.Status]
	busiest  busiest
	blocked  atomic.Bool // see watchCore
	clock    atomic.Pointer[core.ClockView]

	clockMismatchLasts atomic.Bool
	expiryOriginMs     atomic.Int64 // the core's ExpiryTime minus the monotonic time

	doubts atomic.Pointer[[]*doubtFiles]
	losses losses

	healing atomic.Pointer[func() *trouble.Healing]
	policy  atomic.Pointer[policyAudit]
	inodes  atomic.Pointer[[]trouble.Inodes]
}

// update records the problems that the core reports after it has processed a batch of events.
func (h *health) update(t core.Trouble) {
	if t == h.last {
		return
	}
	now := time.Now()
	for _, c := range []struct {
		since   *atomic.Pointer[time.Time]
		was, is bool
	}{{&h.noController, h.last.Uncontrolled, t.Uncontrolled}, {&h.fenced, h.last.Fenced, t.Fenced},
		{&h.full, h.last.Full, t.Full},
		{&h.stalled, h.last.Waits, t.Waits}, {&h.diverged, h.last.Diverged, t.Diverged},
		{&h.noVote, h.last.NoVote, t.NoVote}, {&h.refusesTruncation, h.last.Keeps, t.Keeps}} {
		switch {
		case c.is && !c.was:
			c.since.Store(&now)
		case !c.is:
			c.since.Store(nil)
		}
	}
	h.deletionsPaused.Store(t.Paused)
	h.delaysProducers.Store(t.DelaysProducers)
	if t.GroupsFull {
		h.groupsFull.Store(new(t.RejectsGroups))
	} else {
		h.groupsFull.Store(nil)
	}
	h.latest.Store(new(t))
	h.last = t
}

// lacksController reports whether there has been no active controller for longer than an election takes. It uses the
// monotonic clock.
func (h *health) lacksController() bool {
	since := h.noController.Load()
	return since != nil && time.Since(*since) > electionGrace
}

// addFailedDir records a log directory that was taken offline. Only the goroutine that runs the core calls it.
func (h *health) addFailedDir(path string) {
	var paths []string
	if before := h.failedDirs.Load(); before != nil {
		paths = slices.Clone(*before)
	}
	paths = append(paths, path)
	h.failedDirs.Store(&paths)
}

// Troubles returns the reasons why the node is not ready, if any. It never waits for the core.
func (n *Node) Troubles() (list []string) {
	if t := n.withdrawalTrouble(); t != nil { // the other conditions are outdated, or follow from this one
		return []string{t.Line()}
	}
	if t := n.noControllerTrouble(); t != nil {
		list = append(list, t.Line())
	}
	for _, t := range []*trouble.Trouble{n.metadataStallTrouble(), n.cannotVoteTrouble(), n.fencedTrouble(),
		n.refusedTruncationTrouble()} {
		if t != nil {
			list = append(list, t.Line())
		}
	}
	if text := n.catchUpStatus(); text != "" {
		list = append(list, text)
	}
	if n.health.full.Load() == nil {
		return list
	}
	others := len(list)
	for _, t := range slices.Concat(n.inodeTroubles(), n.spaceTroubles()) {
		if t.Next != trouble.LostDisk && t.Urgency == trouble.Now {
			list = append(list, t.Line())
		}
	}
	if len(list) == others { // Space has been freed, but the core has not noticed yet.
		list = append(list, "the broker still rejects writes, because a log directory was recently full")
	}
	return list
}

// Assess returns the health problems that this node can detect in itself, with the same text that odradek cluster
// health prints. It never waits for the core.
func (n *Node) Assess() (list []trouble.Trouble) {
	_, behind := n.outOfSyncReplicas()
	for _, t := range []*trouble.Trouble{n.noControllerTrouble(), n.metadataStallTrouble(), n.cannotVoteTrouble(),
		n.fencedTrouble(), behind,
		n.refusedTruncationTrouble(), n.dynamic.failure.Load()} {
		if t != nil {
			list = append(list, *t)
		}
	}
	gaps := groupDenyGaps(n.Image())
	return slices.Concat(list, n.reportedTroubles(), gaps.Troubles(), n.spaceTroubles(), n.certificateTroubles())
}

// reportedTroubles returns the problems that clients learn of through trouble.Report.
func (n *Node) reportedTroubles() (list []trouble.Trouble) {
	journals, holes := n.doubtTroubles()
	list = slices.Concat(n.demotionTroubles(), n.healingStatus().Troubles(), journals, holes,
		n.health.losses.list(), n.policyTroubles(), n.tableTroubles(), n.clockTroubles(), n.inodeTroubles())
	for _, d := range config.RetentionDisputes(n.Image()) {
		list = append(list, trouble.DisputedRetention(d.Key, d.Applied, d.Votes))
	}
	if n.cfg.Broker {
		for _, m := range cmp.Or(n.health.latest.Load(), new(core.Trouble)).MissingTopics(n.cfg, n.Image()) {
			list = append(list, trouble.MissingInternalTopic(m.Topic, m.Reason, m.Effect))
		}
	}
	if n.health.delaysProducers.Load() {
		list = append(list, trouble.DelaysProducers(int32(n.cfg.NodeID)))
	}
	if rejected := n.health.groupsFull.Load(); rejected != nil {
		list = append(list, trouble.GroupsFull(int32(n.cfg.NodeID), *rejected))
	}
	if n.server == nil {
		return list
	}
	if client := n.server.CrowdingClient(); client != "" {
		list = append(list, trouble.RefusesConnections(int32(n.cfg.NodeID), client))
	}
	return list
}

func (n *Node) noControllerTrouble() *trouble.Trouble {
	since := n.health.noController.Load()
	if !n.health.lacksController() || since == nil {
		return nil
	}
	t := trouble.Uncontrolled()
	t.Since = *since
	return &t
}

func (n *Node) metadataStallTrouble() *trouble.Trouble {
	if t := n.divergedTrouble(); t != nil {
		return t
	}
	since := n.health.stalled.Load()
	if since == nil || time.Since(*since) <= metadataStallGrace {
		return nil
	}
	t := trouble.StandsStill(int32(n.cfg.NodeID))
	t.Since = *since
	return &t
}

func (n *Node) fencedTrouble() *trouble.Trouble {
	since := n.health.fenced.Load()
	if since == nil {
		return nil
	}
	t := trouble.Fenced(int32(n.cfg.NodeID), "")
	t.Since, t.Effect = *since, "the controller receives no heartbeats from the broker"
	return &t
}

// directories returns the state of this node's log directories.
func (n *Node) directories() (out []trouble.Directory) {
	id, since := int32(n.cfg.NodeID), n.health.full.Load()
	for _, s := range n.Spaces() {
		d := trouble.Directory{Broker: id, Path: s.Path, Free: s.Free, Total: s.Total}
		if since != nil {
			d.Full, d.Since = true, *since
		}
		out = append(out, d)
	}
	for _, path := range n.OfflineDirs() {
		out = append(out, trouble.Directory{Broker: id, Path: path,
			Failed: "the log directory has failed, and its partitions are offline"})
	}
	return out
}

func (n *Node) spaceTroubles() (out []trouble.Trouble) {
	inodes := n.inodeTroubles()
	for _, d := range n.directories() {
		if t, ok := d.Trouble(); ok && !d.LacksInodes(inodes) {
			out = append(out, t)
		}
	}
	return out
}

func (n *Node) certificateTroubles() (out []trouble.Trouble) {
	ends := n.CertificateEnds()
	for _, listener := range slices.Sorted(maps.Keys(ends)) {
		if t, ok := trouble.Certificate(int32(n.cfg.NodeID), listener, ends[listener], time.Now()); ok {
			out = append(out, t)
		}
	}
	return out
}
