// Package healing decides which partitions a cluster reassigns without an operator (design records 95 and 122). It is
// pure: package host runs it in a broker, and the simulator runs it under faults.
//
// Start reading at Healer.Observe and Healer.Decide.
package healing

import (
	"fmt"
	"slices"

	"odradek/core/config"
	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/core/record"
)

// View is what a broker knows at one moment.
type View struct {
	NowMs   int64 // monotonic
	Image   *image.Image
	Config  *config.Node // including the dynamic properties in Image
	Demoted *demotion.Demotion
	// Outdated is set if the broker may be missing metadata, for example because it cannot reach the controller.
	Outdated bool
	// Restored is set if the broker has paused deletions, because the metadata may be older than the logs.
	Restored bool
}

// State summarizes what a healer is doing.
type State string

// The states.
const (
	Off    State = "off"
	Idle   State = "idle"
	Moving State = "moving"
	Paused State = "paused"
	// Reporting means that a goal has moves, but self.healing.mode is report.
	Reporting State = "reporting"
)

// Status is a healer's state and the reason for it.
type Status struct {
	State   State
	Reason  string
	Moves   int  // the reassignments in progress, including those of other clients
	Blocked bool // the pause may last until an operator acts

	Proposed  int  // the reassignments that the report mode has not started
	Overrides int  // the entries of self.healing.overrides
	Standby   bool // another broker is the healer
}

func waiting(format string, args ...any) Status {
	return Status{State: Paused, Reason: fmt.Sprintf(format, args...)}
}

func blocked(format string, args ...any) Status {
	return Status{State: Paused, Reason: fmt.Sprintf(format, args...), Blocked: true}
}

func deletionsPaused() Status {
	return blocked("deletions are paused, as after a restore (%s)", config.DeletionPausedKey)
}

func severalOffline[ID ~int32](ids []ID) Status {
	return blocked("several brokers with replicas are offline: %v; start or drain them", ids)
}

// observationGapMs is the time without an observation after which a healer may have missed a change of the brokers.
const observationGapMs = 10_000

// Healer holds the decisions of one broker process. It stores only the overrides, so a new one begins by waiting for
// the whole delay. The zero value is ready to use, beginning with Observe. It is not safe for concurrent use.
type Healer struct {
	view    View
	members []member
	census  census // empty unless this broker is the healer

	stableSinceMs int64 // members has not changed since then
	movedMs       int64 // when a reassignment was last in progress
	roundMs       int64 // when the last round began
	movesEnded    bool  // the last reassignment has ended since then

	outcome  Status // of the last round
	history  history
	operator operator // kept when the members change
}

// member is an unfenced broker.
type member struct {
	id       record.NodeID
	epoch    int64
	stopping bool
}

func membersOf(img *image.Image) (list []member) {
	for b := range img.Brokers() {
		if !b.Fenced {
			list = append(list, member{b.ID, b.Epoch, b.InControlledShutdown})
		}
	}
	return list
}

// Observe updates the healer's view. Call it several times per second, and directly before Decide and Confirms.
func (h *Healer) Observe(v View) {
	if v.Config.HealingGoals == "" {
		*h = Healer{view: v}
		return
	}
	members := membersOf(v.Image)
	if !slices.Equal(members, h.members) || v.Outdated || v.NowMs-h.view.NowMs > observationGapMs {
		*h = Healer{members: members, stableSinceMs: v.NowMs, movedMs: v.NowMs, roundMs: v.NowMs, operator: h.operator}
	}
	changed := v.Image != h.view.Image || !v.Demoted.Same(h.view.Demoted)
	h.view = v
	if changed && h.acts() {
		before := h.census.moving
		h.census = takeCensus(v.Image)
		h.movesEnded = h.movesEnded || before > 0 && h.census.moving == 0
	}
	if h.census.moving > 0 {
		h.movedMs = v.NowMs
	}
}

// acts reports whether this broker is the cluster's healer: the unfenced broker with the lowest ID that is not demoted.
func (h *Healer) acts() bool {
	i := slices.IndexFunc(h.members, func(m member) bool { return !h.view.Demoted.Of(m.id) })
	return i >= 0 && h.members[i].id == h.view.Config.NodeID
}

// BeginRound reports whether a round is due. In a round, the caller surveys the cluster, calls Decide, and then either
// starts the moves or removes unused throttles.
func (h *Healer) BeginRound() bool {
	v := &h.view
	if !h.acts() || !h.movesEnded && v.NowMs-h.roundMs < v.Config.HealingDelayMs/4 {
		return false
	}
	h.roundMs, h.movesEnded = v.NowMs, false
	return true
}

// Fail records that a round could not survey the cluster or start its moves.
func (h *Healer) Fail(err error) { h.outcome = blocked("%v", err) }

// hold returns the safety rule that forbids all moves, if there is one.
func (h *Healer) hold() (_ Status, held bool) {
	v := &h.view
	switch leftMs := v.Config.HealingDelayMs - (v.NowMs - h.stableSinceMs); {
	case v.Config.HealingGoals == "":
		return Status{State: Off}, true
	case v.Outdated:
		return waiting("the metadata of broker %d may be outdated", v.Config.NodeID), true
	case !h.acts():
		return waiting("broker %d is not the healer", v.Config.NodeID), true
	case v.Restored || v.Config.DeletionPaused:
		return deletionsPaused(), true
	case h.census.restoring != "":
		return waiting("topic %s is being restored", h.census.restoring), true
	case len(h.census.down) > 1:
		return severalOffline(h.census.down), true
	case leftMs > 0:
		return waiting("the online brokers must stay unchanged for another %d s (%s)",
			leftMs/1000+1, config.HealingDelayKey), true
	}
	return Status{}, false
}

// Status returns the status as of the last observation.
func (h *Healer) Status() Status {
	s, held := h.hold()
	if !held {
		s = h.outcome
	}
	if s.State == "" {
		s = waiting("the next check of the cluster is pending")
	}
	s.Moves, s.Standby = h.census.moving, !h.acts()
	s.Overrides = len(h.operator.current(h.view.Image))
	return s
}
