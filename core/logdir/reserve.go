package logdir

// Each kind of write is rejected below its own threshold of free space, called a floor, so that the writes that keep a
// cluster manageable are rejected last (decision 39). Producers are rejected first, at DiskReserve. Only the metadata
// log and checkpoint files may use the space below ControlCopyFloor.
const (
	// CopyFloor applies to a follower that replicates records for which an acks=all producer is waiting.
	CopyFloor = 6 << 20
	// CreateFloor applies to new partitions of topics that are not internal.
	CreateFloor = 4 << 20
	// GroupFloor applies to the group coordinator.
	GroupFloor = 3 << 20
	// TransactionFloor applies to the transaction coordinator and to markers. It is lower than
	// GroupFloor because an open transaction blocks read_committed consumers.
	TransactionFloor = 2 << 20
	// ControlCopyFloor applies to a follower that copies markers and records of internal topics.
	// It is lower than the floors of their leader, so that an accepted write can be committed.
	ControlCopyFloor = 1 << 20
)

const (
	// ScarceSpace is the free space in bytes below which a node deletes what it stores only for
	// speed or diagnosis. It is above the 2 * DiskReserve at which a full directory recovers.
	ScarceSpace = 3 * DiskReserve
	// AmpleSpace is the free space in bytes at which a node uses the journal and preallocation
	// again. The journal (64 MiB) fits between the two values, so it is not recreated in a loop.
	AmpleSpace = 8 * DiskReserve
)

// Leaves reports whether the directory still has floor bytes free after a write of size bytes.
func (d *DirState) Leaves(floor int64, size int32) bool { return d.Free-int64(size) >= floor }
