package scenario

import (
	"cmp"
	"slices"

	"odradek/core/base/prng"
	"odradek/core/contract"
)

// These PRNG streams select the runs whose settings suit their faults, and the runs with short logs.
const (
	forSuitedSettings Purpose = 0x3670
	forShortLogs      Purpose = 0x3671
)

// generateDiskRace gives a single node one of the races that aim at the storage code, with the faults and settings that
// the race needs.
func generateDiskRace(rng *prng.Source, o *Options) {
	o.Race = Pick(rng, RotAtStart, RotAtRead, ErrorAtRareStep)
	switch o.Race {
	case RotAtStart:
		// A corrupt segment exempts the results of recovery, and a moved directory has no other record of its topic ID.
		o.disableFaults(BitRot, MisdirectedWrite, FoldersMoved)
		o.disableFaults(LastFaults...)
		// Recovery relies most on its small files after a graceful shutdown. A run of a minute also gets more starts
		// than the history of a log directory can list.
		o.Faults[CleanRestart], o.Downtime = min(o.Safety/6, Second), min(o.Downtime, 300*Millisecond)
	case RotAtRead:
		o.disableFaults(CheckpointRot) // The checkpoints prove that a zeroed batch was once written.
		o.set("log.flush.offset.checkpoint.interval.ms", "100")
		o.set("replica.high.watermark.checkpoint.interval.ms", Pick(rng, "100", "60000", "60000"))
		o.Topics[0].SegmentBytes = Pick(rng, o.Topics[0].SegmentBytes, 1<<20, 1<<20)
	case ErrorAtRareStep:
		for _, k := range []FaultKind{WriteError, ShortWrite, SyncError} {
			o.Faults[k] = cmp.Or(o.Faults[k], o.Safety)
		}
		o.Downtime = min(o.Downtime, 300*Millisecond)
	}
}

func (o *Options) disableFaults(kinds ...FaultKind) {
	for _, k := range kinds {
		o.Faults[k] = 0
	}
}

// suitSettingsToFaults makes most single-node runs combine a fault with the setting under which it matters. Drawn
// independently, the two would meet in few runs.
func suitSettingsToFaults(o *Options) {
	rng, p := Source(o.Seed, forSuitedSettings), o.Profile
	if !p.isOneNode() || !p.generated() || rng.IntN(5) == 0 {
		return
	}
	if o.Faults[Wipe] > 0 { // A node cannot notice the loss of its only directory.
		o.Dirs = 2
	}
	if o.Faults[MetadataRot] > 0 { // Only corruption below the recovery point differs from a torn write.
		o.set("log.flush.offset.checkpoint.interval.ms", "100")
	}
	expiresRecords := slices.ContainsFunc(o.Node, func(kv contract.KeyValue) bool {
		return kv.Key == "log.retention.ms" && kv.Value != "-1"
	})
	if expiresRecords && p.Name == Single {
		o.Faults[ClockJump] = o.Safety / 12 * p.rare()
	}
}

// RetriesLastFaults reports whether the LastFaults replace the final shutdown if the node was not serving at the end of
// the fault phase. In short runs with dense faults, it seldom is.
func (o *Options) RetriesLastFaults() bool {
	return o.Profile.Name == Brief && !o.EndsWithOlderMetadata()
}

func (p Profile) isOneNode() bool { return p.Name == Brief || p.Name == Single }

// generateShortLogs makes retention delete all closed segments in an eighth of the runs, and adds a producer that soon
// stops. A truncation then has only a snapshot from which to restore that producer.
func generateShortLogs(o *Options) {
	rng := Source(o.Seed, forShortLogs)
	if rng.IntN(8) > 0 || o.Profile.Name != Duel {
		return
	}
	o.Retains, o.Deletes, o.Topics[0].SegmentBytes = true, true, 300
	o.set("log.retention.bytes", "1")
	o.set("log.retention.check.interval.ms", "100")
	idle := o.Clients[0]
	idle.Idempotent, idle.Acks, idle.Batches = true, -1, 2
	idle.Trims, idle.Elects = 0, 0
	o.Clients = append(o.Clients, idle)
}
