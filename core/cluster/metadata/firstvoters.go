package metadata

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/record"
)

// FirstVoters returns the file that defines the initial voters of a dynamic quorum. As with kafka-storage format, it is
// a snapshot of the empty log.
func FirstVoters(voters []image.Voter, now record.UnixMillis) contract.Store {
	l, w := &Log{Env: &env.Env{Now: contract.Now{Wall: now}}}, new(snapshotWriter)
	l.snaps.writing = w
	l.appendSnapshot(record.AttrControl, []image.Control{&image.SnapshotHeader{LastContainedTimestamp: now},
		&image.KRaftVersion{Level: image.KRaftDynamic}, &image.Voters{Voters: voters}}, nil)
	l.appendSnapshot(record.AttrControl, []image.Control{&image.SnapshotFooter{}}, nil)
	return contract.Store{Slot: w.snapshot.Slot(), Bytes: w.bytes}
}
