package scenario

import (
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/disk/segment/formats"
)

// FaultKind is a kind of fault. Each kind has its own PRNG, so disabling one does not change the others.
type FaultKind int

// The fault kinds. Invariant: a kind never changes its number, because the number seeds its PRNG. Add new kinds at the
// end.
const (
	ProcessCrash FaultKind = iota // the process crashes, and the page cache survives
	PowerLoss                     // the node loses power at a random time
	PowerLossAt                   // the node loses power just before a file operation, even during recovery
	CleanRestart                  // the process shuts down gracefully and restarts
	ConnReset                     // one connection is reset
	ConnStall                     // one direction of a connection delivers nothing for a while
	NodePause                     // the process is suspended for a while
	ClockJump                     // the node's wall clock jumps
	WriteError                    // one write fails, and the process halts
	SyncError                     // one fsync fails, the process halts, and then the node loses power
	DiskFull                      // the node's disk is reported as nearly full for a while
	ShortWrite                    // a write fails after writing some of its bytes
	NoSpace                       // the disk has a quota for a while, and writes beyond it fail
	SlowDisk                      // every file operation takes much longer for a while
	// OneWayCut blocks all traffic to the node, or all traffic to its clients, for a while. It also affects new
	// connections.
	OneWayCut
	HalfOpen         // a connection breaks, and one side notices much later
	SwizzleClog      // some connections stall one after another, and resume in a different order
	ClockSkew        // the node's wall clock runs too fast or too slow for a while
	ReplyLost        // a request is executed, but its connection breaks before the response is sent
	BitRot           // a batch is corrupted on disk
	MisdirectedWrite // a sector that was meant for another location overwrites part of a log
	MisdirectedRead  // one read of a log returns bytes from another location
	StaleRead        // one read of a log returns the bytes from before the last write
	MetadataRot      // a record of the metadata log is corrupted; ends the run
	Wipe             // the disk, or one of two log directories, is wiped; ends the run
	IndexRot         // an index file is corrupted
	StateRot         // a producer snapshot or leader epoch checkpoint is corrupted
	CheckpointRot    // the recovery points, high watermarks or clean shutdown marker are corrupted
	// IdentityRot corrupts a file that cannot be rebuilt, such as meta.properties or quorum-state. It ends the run.
	IdentityRot
	ImageRot       // a metadata snapshot is corrupted; ends the run
	IsolateNode    // a node is disconnected from all other nodes for a while
	SplitNodes     // the network between the nodes is partitioned in two for a while
	CutWay         // one node cannot reach one other node for a while
	LossyWays      // packets between nodes are dropped and retransmitted for a while
	RollingRestart // the nodes restart gracefully, one after another
	WipeNode       // a node's disk is wiped, if the other nodes have its data
	Darkness       // all nodes lose power at once
	WipeDir        // one log directory is wiped, if the other nodes have its data
	// FoldersMoved copies and moves partition directories between the log directories of a stopped node.
	FoldersMoved
	// LeaderDeposed isolates the leader of the metadata quorum or of a partition, and reconnects it when its successor
	// fails.
	LeaderDeposed
	IndexesGone // the index files of a partition are deleted while the node is down

	// The following kinds occur only in the operator and swarm profiles.

	RestoredBackup    // a node or a log directory is restored from a backup of the stopped node
	RestoredSnapshot  // a node or a log directory is restored from a disk snapshot of the running node
	WipedInService    // a node or a log directory is wiped while in use, and the node keeps its flags
	FailedWriteback   // an fsync fails, and the node restarts without a reboot
	FilledDisk        // another program fills the disk of any node for some seconds
	CleanupJob        // another process removes the *-delete directories, with the journal
	SegmentRemoved    // another process removes an active segment
	LimitedBandwidth  // the links between a node and the others carry few bytes per second
	SwappedAddresses  // two nodes get each other's addresses for a while
	StaleDNS          // one node resolves two names to each other's addresses for a while
	ReadinessRollout  // the nodes restart one by one, each when the previous one is ready
	RollingChange     // like ReadinessRollout, but each node also gets a new setting
	JournalReuseCut   // the power fails during the first write over an old part of a journal
	RestoredPartition // one partition's directory is restored from a backup
	WrongClock        // the wall clock of one node is wrong by days
	SegmentLost       // a closed segment is removed or cut short while the node is down

	StorageFault    // any file of a partition is damaged in any way; only in the storage profile
	MetadataDamaged // the metadata log or meta.properties of one node of a cluster is corrupted
	FaultKinds
)

// firstOperatorKind is the first of the kinds that only the operator profile injects.
const firstOperatorKind = RestoredBackup

// FaultNames returns the names of the fault kinds, in the order of Result.Faults.
func FaultNames() []string {
	var names []string
	for _, f := range FaultTable {
		names = append(names, f.Name)
	}
	return names
}

// FaultTable has the name of each fault kind, and the percentage of seeds that enable it.
var FaultTable = [FaultKinds]struct {
	Name    string
	percent int
}{
	{"process crash", 45}, {"power loss", 45}, {"power loss at an operation", 60}, {"clean restart", 30},
	{"connection reset", 45},
	{"stall", 30}, {"pause", 30}, {"clock jump", 25}, {"write error", 25}, {"sync error", 25},
	{"disk full", 25}, {"short write", 25}, {"no space", 25}, {"slow disk", 25}, {"one-way cut", 25},
	{"half-open", 30}, {"swizzle-clog", 25}, {"clock skew", 25}, {"reply lost", 40},
	{"bit rot", 25}, {"misdirected write", 25}, {"misdirected read", 25}, {"stale read", 25},
	{"metadata rot", 10}, {"wipe", 10}, {"index rot", 25}, {"log state rot", 25}, {"checkpoint rot", 25},
	{"identity rot", 10}, {"snapshot rot", 10},
	{"isolated node", 50}, {"split", 40}, {"cut between nodes", 50}, {"lossy network", 25}, {"rolling restart", 20},
	{"node wiped", 25}, {"power loss of all nodes", 25}, {"directory wiped", 60}, {"folders moved", 30},
	{"leader deposed", 40}, {"indexes removed", 30},
	{"backup restored", 45},
	{"snapshot restored", 45},
	{"wiped in service", 35},
	{"sync error without reboot", 30},
	{"disk filled", 30},
	{"cleanup job", 25},
	{"active segment removed", 15},
	{"limited bandwidth", 25},
	{"swapped addresses", 15},
	{"stale DNS", 15},
	{"rolling restart by readiness", 20},
	{"rolling change", 25},
	{"power loss at journal reuse", 30},
	{"partition restored", 30},
	{"wrong clock", 30},
	{"segment lost", 35},
	{"storage fault", 0},
	{"metadata damaged", 25},
}

// LastFaults are the kinds that end a run.
var LastFaults = []FaultKind{MetadataRot, Wipe, IdentityRot, ImageRot}

// IsLast reports whether a fault of this kind ends the run.
func (k FaultKind) IsLast() bool { return slices.Contains(LastFaults, k) }

// CorruptsFile reports whether a kind of corruption applies to files with the given name.
func (k FaultKind) CorruptsFile(name string) bool {
	switch k {
	case IndexRot:
		return strings.HasSuffix(name, ".index") || strings.HasSuffix(name, ".timeindex")
	case StateRot:
		return strings.HasSuffix(name, ".snapshot") && name[0] == '0' || name == "leader-epoch-checkpoint"
	case CheckpointRot:
		return name == contract.RecoveryPointCheckpoint || name == contract.HighWatermarkCheckpoint ||
			name == contract.CleanMark
	case IdentityRot:
		return slices.Contains([]string{"meta.properties", contract.LogStartCheckpoint, "quorum-state",
			formats.StreamsFile, "partition.metadata"}, name)
	case ImageRot:
		return strings.HasSuffix(name, ".checkpoint")
	}
	return false
}
