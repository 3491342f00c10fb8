package oracle

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// leading is a stub core that leads every log.
type leading struct{}

func (leading) Look(stream.ID) (LogState, bool) { return LogState{Leading: true}, true }
func (leading) Quorum() QuorumState             { return QuorumState{} }
func (leading) Coordinates() []stream.ID        { return nil }

// Only one process of one node may append in a leader epoch.
func TestEpochs(t *testing.T) {
	type append struct {
		node  record.NodeID
		life  uint32
		epoch record.Epoch
	}
	for _, c := range []struct {
		name    string
		nodes   int
		appends []append
		fires   bool
	}{
		{"one process", 1, []append{{1, 1, 0}, {1, 1, 0}, {1, 1, 1}}, false},
		{"a restart begins an epoch", 1, []append{{1, 1, 0}, {1, 2, 1}}, false},
		{"a restart reuses the previous epoch", 1, []append{{1, 1, 0}, {1, 2, 0}}, true},
		{"an epoch goes back", 1, []append{{1, 1, 1}, {1, 1, 0}}, true},
		{"another node begins an epoch", 2, []append{{1, 1, 0}, {2, 1, 1}}, false},
		{"two nodes lead in one epoch", 2, []append{{1, 1, 0}, {2, 1, 0}}, true},
	} {
		run := &watched{}
		e := NewEpochs(run, c.nodes)
		for _, a := range c.appends {
			op := &contract.DiskOp{Stream: stream.ID{Partition: 1}, Batch: record.Batch{LeaderEpoch: a.epoch}}
			e.Appended(&Step{Node: a.node, Life: a.life, Core: leading{}}, op)
		}
		if want := map[bool]string{true: "R8"}[c.fires]; run.fired != want {
			t.Errorf("%s: found %q, want %q", c.name, run.fired, want)
		}
	}
}
