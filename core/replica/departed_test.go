package replica

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/internal/testkit/parts"
)

func TestShutdownSyncsARemovedReplica(t *testing.T) {
	p := parts.New(t)
	l := New(p.Env, p.Dirs, p.Metadata)
	rep := l.Open(p.ID, p.Topic, p.Log, false)
	rep.Assign(p.Assigned, 0, &partition.Facts{})
	rep.Append(&record.Batch{Count: 1, Size: 70}, 0, 0)
	l.KeepHighWatermark(rep)
	l.Effects.Disk = nil
	l.SyncDeparted()
	if ops := l.Effects.Disk; len(ops) != 1 || ops[0].Kind != contract.DiskSync || ops[0].Stream != rep.ID {
		t.Errorf("the disk operations are %+v, want one sync of %v", ops, rep.ID)
	}
}
