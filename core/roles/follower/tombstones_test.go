package follower

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// returningReplica follows a compacted partition. The other replicas may have removed tombstones behind its end.
type returningReplica struct {
	*node
	t   *testing.T
	rep *replica.Replica
}

const leaderCommitted = 100

func newReturningReplica(t *testing.T) *returningReplica {
	c, rep, _ := copier(t)
	r := &returningReplica{c, t, rep}
	rep.Compaction.On = true
	r.allowRemovalBelow(leaderCommitted)
	r.follow(2)
	c.deliverRecord(t, rep, leaderCommitted)
	return r
}

func (r *returningReplica) allowRemovalBelow(offset record.Offset) {
	bounds := []image.PartitionBounds{{ID: r.rep.ID, Bounds: stream.Bounds{Tombstones: offset}}}
	img, err := r.Committed.Replay([]image.Record{&image.NoOpRecord{Bounds: bounds}}, r.Committed.At())
	if err != nil {
		r.t.Fatal(err)
	}
	r.Committed = img
}

func (r *returningReplica) follow(leader record.NodeID) {
	r.rep.Assign(partition.Assignment{Leader: leader, LeaderEpoch: r.rep.Assigned().LeaderEpoch + 1,
		Replicas: []record.NodeID{1, 2, 3}, ISR: []record.NodeID{2, 3}}, 0, &partition.Facts{})
}

func (r *returningReplica) catchUp() { r.deliverRecord(r.t, r.rep, r.rep.Ends.Log) }

// recopiesAt delivers offsets that the leader has compacted, and reports whether the follower empties its log.
func (r *returningReplica) recopiesAt(form string, committed record.Offset) bool {
	p, end := leaderResponse(r.t, r.rep, 1, committed), r.rep.Ends.Log
	b := record.Gap(end, end+2, 1)
	if form == "offset gap" {
		b, _ = record.ParseStored(p.RecordBatches)
		b.BaseOffset++
		b.Stamp()
	}
	p.RecordBatches = b.Data
	r.follower.processPartitionData(r.rep, &p)
	x := r.follower.delayed(r.rep.ID)
	if appended := r.rep.Ends.Log > end; appended == (x != nil) {
		r.t.Fatalf("appended: %t, truncation: %+v, want exactly one", appended, x)
	}
	return x != nil && x.all && x.base == r.rep.Start
}

func TestReplicaThatMayHaveMissedTombstonesIsCopiedAgain(t *testing.T) {
	for name, c := range map[string]struct {
		before func(*returningReplica)
		want   bool
	}{
		"long absence":                  {func(*returningReplica) {}, true},
		"short absence":                 {func(r *returningReplica) { r.allowRemovalBelow(r.rep.Ends.Log) }, false},
		"not compacted":                 {func(r *returningReplica) { r.rep.Compaction.On = false }, false},
		"caught up with this leader":    {(*returningReplica).catchUp, false},
		"caught up with another leader": {func(r *returningReplica) { r.catchUp(); r.follow(3) }, true},
	} {
		for _, form := range []string{"offset gap", "empty batch"} {
			r := newReturningReplica(t)
			if c.before(r); r.recopiesAt(form, leaderCommitted) != c.want {
				t.Errorf("%s, %s: copied again: %t", name, form, !c.want)
			}
		}
	}
}

// A replica has caught up once it appends the last committed record, even if the leader has committed more records by
// the next fetch.
func TestReplicaThatReachedHighWatermarkKeepsItsLog(t *testing.T) {
	r := newReturningReplica(t)
	r.deliverRecord(t, r.rep, r.rep.Ends.Log+1)
	if r.recopiesAt("offset gap", leaderCommitted) {
		t.Error("a replica that had all committed records has emptied its log")
	}
}

// The leader of a mirror topic appends the gaps of its source, which in-sync replicas must copy.
func TestUncommittedGapIsCopied(t *testing.T) {
	if r := newReturningReplica(t); r.recopiesAt("empty batch", r.rep.Ends.Log) {
		t.Error("a replica with all committed records has emptied its log")
	}
}

func TestNewCopyContinuesThroughCompactedOffsets(t *testing.T) {
	r := newReturningReplica(t)
	if !r.recopiesAt("offset gap", leaderCommitted) {
		t.Fatal("the replica has kept its log")
	}
	r.settleCuts()
	r.follower.OnTruncated(r.rep.ID, r.rep.Generation, &contract.Opened{Segments: []stream.Segment{{}}})
	for range 2 {
		if r.recopiesAt("offset gap", leaderCommitted) {
			t.Fatal("the new copy was emptied too")
		}
	}
}
