package oracle

import (
	"encoding/binary"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// fixedCore is a core with one log.
type fixedCore struct {
	Core
	log LogState
}

func (c fixedCore) Look(stream.ID) (LogState, bool) { return c.log, true }
func (fixedCore) Quorum() QuorumState               { return QuorumState{} }

// bootWithFullDir returns a function that passes a step to a process whose second directory is full.
func bootWithFullDir(run Run) func(contract.Event, ...contract.Call) Causes {
	tracker := &CauseTracker{Run: run}
	step := func(ev contract.Event, calls ...contract.Call) Causes {
		return tracker.Observe(&Step{Event: &ev, Effects: &contract.Effects{Calls: calls}, Core: fixedCore{}})
	}
	step(contract.Event{Kind: contract.EvBoot,
		Boot: &contract.Boot{Dirs: []contract.Dir{{ID: record.UUID{1}, Free: 1 << 30}, {ID: record.UUID{2}}}}})
	return step
}

func fullTag(broker uint32, dir record.UUID) (tags kmsg.Tags) {
	tags.Set(fullDirsTag, append(binary.BigEndian.AppendUint32(nil, broker), dir[:]...))
	return tags
}

func TestLowSpaceEndsWithItsCause(t *testing.T) {
	step := bootWithFullDir(&watched{})
	during := step(contract.Event{Kind: contract.EvSpace, Dir: 1, Free: recoveredSpace})
	if after := step(contract.Event{Kind: contract.EvTimeout}); during.LowSpace != 0b10 || after.LowSpace != 0 {
		t.Errorf("the directories %b and then %b are exempt, want 10 and 0", during.LowSpace, after.LowSpace)
	}
}

func TestReportOfFullBrokerEnds(t *testing.T) {
	step, timeout := bootWithFullDir(&watched{}), contract.Event{Kind: contract.EvTimeout}
	for i, tags := range []kmsg.Tags{fullTag(2, image.DirUnassigned), {}, {}} {
		step(timeout, contract.Call{ID: 7, Body: &kmsg.BrokerHeartbeatRequest{}})
		step(contract.Event{Kind: contract.EvAnswered, Call: 7,
			Answer: &kmsg.BrokerHeartbeatResponse{UnknownTags: tags}})
		if c := step(timeout); c.BrokerIsFull(2) != (i < 2) || c.BrokerIsFull(3) {
			t.Errorf("after response %d, the full directories are %v", i, c.reported)
		}
	}
}

func TestReportOfFullDirNeedsACause(t *testing.T) {
	for dir, want := range map[record.UUID]string{{1}: "full", {2}: ""} {
		run := &watched{}
		bootWithFullDir(run)(contract.Event{Kind: contract.EvTimeout},
			contract.Call{Body: &kmsg.BrokerHeartbeatRequest{UnknownTags: fullTag(1, dir)}})
		if run.fired != want {
			t.Errorf("directory %v: found %q, want %q", dir, run.fired, want)
		}
	}
}
