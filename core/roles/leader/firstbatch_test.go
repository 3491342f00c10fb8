package leader

import (
	"math"
	"testing"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/replica/partition"
)

const (
	stored   = errcode.None
	rejected = errcode.NotEnoughReplicas
)

// attempt is a batch of two records, with the time at which it arrives and the expected result.
type attempt struct {
	atMs     int64
	sequence int32
	full     bool // the log directory has no space
	want     errcode.Code
}

func TestFirstBatchIsNotOvertaken(t *testing.T) {
	const wait = firstBatchWaitMs
	for name, c := range map[string]struct {
		expired, newLeader bool
		attempts           []attempt
	}{
		"the first batch arrives late": {attempts: []attempt{{0, 2, false, rejected}, {1, 4, false, rejected},
			{wait - 1, 2, false, rejected}, {3 * wait, 0, false, stored}, {3 * wait, 2, false, stored}}},
		"the topic was recreated": {attempts: []attempt{{0, 8, false, rejected}, {wait - 1, 8, false, rejected},
			{wait, 10, false, rejected}, {wait, 8, false, stored}, {wait, 10, false, stored}}},
		"the client abandons a batch": {attempts: []attempt{{0, 8, false, rejected},
			{retryWaitMs - 1, 10, false, rejected}, {retryWaitMs, 10, false, stored}}},
		"the sequence wraps": {attempts: []attempt{{0, math.MaxInt32 - 1, false, rejected}, {1, 0, false, rejected},
			{2, 2, false, rejected}, {wait, math.MaxInt32 - 1, false, stored}, {wait, 0, false, stored}}},
		"the state has expired": {expired: true, attempts: []attempt{{0, 8, false, stored}}},
		"a new leader may have forgotten the producer": {expired: true, newLeader: true,
			attempts: []attempt{{0, 8, false, rejected}, {0, 10, false, rejected}, {1, 8, false, stored}}},
		"the leader change is long ago": {expired: true, newLeader: true,
			attempts: []attempt{{inFlightMs, 8, false, stored}}},
		"the leader has rejected the first batch": {expired: true, attempts: []attempt{
			{0, 0, true, errcode.KafkaStorageError}, {1, 2, false, rejected}, {2, 0, false, stored}}},
	} {
		n, rep := newNode(t)
		end := rep.Ends.Log
		rep.Ends.Log = 0 // as if this process had created the log
		n.replica.RestoreProducers(rep, []producer.Entry{{ID: 7}})
		if rep.Producers.Evict(0, 1); !c.expired {
			n.replica.RestoreProducers(rep, nil)
		}
		rep.Ends.Log = end
		if assigned := *rep.Assigned(); c.newLeader {
			assigned.LeaderEpoch++
			rep.Assign(assigned, 0, &partition.Facts{})
		}
		for i, a := range c.attempts {
			n.Now.Mono, n.logdir.Dirs[0].Free = contract.Instant(a.atMs*1_000_000), 1<<30
			if a.full {
				n.logdir.Dirs[0].Free = 0
			}
			if got := n.produce(t, rep, a.sequence); got.Err != a.want {
				t.Errorf("%s: attempt %d got %v, want %v", name, i, got.Err, a.want)
			}
		}
	}
}

func TestRejectedProducersAreBounded(t *testing.T) {
	var f firstBatches
	for id := range record.ProducerID(maxRejectedProducers) {
		f.remember(verifyKey{producer: id}, 1, 0)
	}
	if f.remember(verifyKey{producer: -2}, 1, 0) {
		t.Error("the leader remembers more producers than its limit")
	}
	if !f.remember(verifyKey{producer: -2}, 1, inFlightMs+1) || len(f.rejected) != 1 {
		t.Errorf("after a minute, the leader remembers %d producers", len(f.rejected))
	}
}
