package scenario

import (
	"slices"
	"strings"

	"odradek/core/contract"
	"odradek/disk/segment"
)

// FaultKind is a kind of fault. Each has a generator of its own, so that removing one kind shifts no other.
type FaultKind int

// The kinds. Invariant: a kind keeps its number, which its generator is drawn from; new ones come at the end.
const (
	ProcessCrash FaultKind = iota // the process ends, the page cache stays
	PowerLoss                     // at any time
	PowerLossAt                   // just before a file operation, of recovery too
	CleanRestart                  // the process stops in order
	ConnReset                     // of one connection
	ConnStall                     // one direction delivers nothing for a while
	NodePause                     // the process does nothing for a while
	ClockJump                     // the wall clock of the node
	WriteError                    // one write fails; the process gives up
	SyncError                     // one fsync fails; the process gives up, then the power fails
	DiskFull                      // the node hears that its disk is nearly full, and after a while that it is not
	ShortWrite                    // a write fails after some of its bytes
	NoSpace                       // the disk has a quota for a while: writes fail where it ends
	SlowDisk                      // every file operation takes much longer for a while
	// for a while nothing reaches the node, or nothing its clients, on any connection, new ones too
	OneWayCut
	HalfOpen         // a connection breaks, and one side learns of it much later
	SwizzleClog      // some connections stop one after another and go on in another order
	ClockSkew        // the wall clock of the node runs too fast or too slow for a while
	ReplyLost        // a request is carried out, and its connection breaks before the answer is sent
	BitRot           // a batch on the platter changes
	MisdirectedWrite // a sector that was meant for elsewhere lands on a log
	MisdirectedRead  // a read of a log brings bytes of elsewhere, once
	StaleRead        // a read of a log brings what was there before it was written, once
	MetadataRot      // a record of the metadata log changes; the run ends
	Wipe             // the disk comes back empty, or one of two directories; the run ends
	IndexRot         // an index file changes
	StateRot         // a file of what is known of a log's producers or epochs changes
	CheckpointRot    // recovery points, high watermarks or the clean mark change
	// a file that says whose a directory is, or what was promised, changes; the run ends
	IdentityRot
	ImageRot       // a snapshot of the metadata changes; the run ends
	IsolateNode    // no other node reaches a node for a while, nor it them
	SplitNodes     // the nodes are parted in two for a while
	CutWay         // one node does not reach another one for a while
	LossyWays      // packets between nodes are lost for a while, and sent again
	RollingRestart // the nodes stop in order, one after another
	WipeNode       // the disk of a node comes back empty, where the others can do without it
	Darkness       // the power of all nodes fails at once
	WipeDir        // a log directory of a node comes back empty, where the others can do without it
	// while a node is down somebody copies and moves partitions' folders in its directories
	FoldersMoved
	// who leads the metadata quorum or a partition is cut off, and back when the next leader falls
	LeaderDeposed
	IndexesGone // while a node is down somebody removes index files of a partition

	// The remaining kinds occur only in the operator profile.

	RestoredBackup    // a node or a log directory is restored from a backup of the stopped node
	RestoredSnapshot  // likewise, from a disk snapshot of the running node
	WipedInService    // likewise, it is wiped although the cluster counts on it, and keeps its flags
	FailedWriteback   // an fsync fails, and the node restarts without a reboot
	FilledDisk        // another program fills the disk of any node for some seconds
	CleanupJob        // another process removes the *-delete directories, with the journal
	SegmentRemoved    // another process removes an active segment
	LimitedBandwidth  // the links between a node and the others carry few bytes per second
	SwappedAddresses  // two nodes get each other's addresses for a while
	StaleDNS          // one node resolves two names to each other's addresses for a while
	ReadinessRollout  // the nodes restart one by one, each when the previous one is ready
	RollingChange     // likewise, and each gets a new setting
	JournalReuseCut   // the power fails during the first write over an old part of a journal
	RestoredPartition // one partition's directory is restored from a backup
	FaultKinds
)

// firstOperatorKind is the first of the kinds that only the operator profile injects.
const firstOperatorKind = RestoredBackup

// FaultNames are the kinds' names, in the order of Result.Faults.
func FaultNames() []string {
	var names []string
	for _, f := range FaultTable {
		names = append(names, f.Name)
	}
	return names
}

// FaultTable says how often a kind is on, in percent of seeds.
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
}

// LastFaults are the kinds after which a run ends.
var LastFaults = []FaultKind{MetadataRot, Wipe, IdentityRot, ImageRot}

func (k FaultKind) IsLast() bool { return slices.Contains(LastFaults, k) }

// Spoils reports whether a kind of rot hits files of this name.
func (k FaultKind) Spoils(name string) bool {
	switch k {
	case IndexRot:
		return strings.HasSuffix(name, ".index") || strings.HasSuffix(name, ".timeindex")
	case StateRot:
		return strings.HasSuffix(name, ".snapshot") || name == "leader-epoch-checkpoint"
	case CheckpointRot:
		return name == contract.RecoveryPointCheckpoint || name == contract.HighWatermarkCheckpoint ||
			name == contract.CleanMark
	case IdentityRot:
		return slices.Contains([]string{"meta.properties", contract.LogStartCheckpoint, "quorum-state",
			segment.StreamsFile, "partition.metadata"}, name)
	case ImageRot:
		return strings.HasSuffix(name, ".checkpoint")
	}
	return false
}
