package logdir

import (
	"math"

	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/record"
	"odradek/core/stream"
)

// probeIntervalMs gives each second a measurement, even of an idle directory.
const probeIntervalMs = 750

// Truncation is the offset that stands for a truncation in BeginWait and CompleteWait.
const Truncation record.Offset = math.MaxInt64

// historyLog stands for the history file of a directory in its meter. Its offsets are the versions of the file.
func historyLog(dir stream.DirID) stream.ID { return stream.ID{Partition: -1 - int32(dir)} }

// QuorumState is like historyLog for the file quorum-state.
func QuorumState() stream.ID { return stream.ID{Partition: math.MinInt32} }

// AddLoad counts bytes that a directory must write.
func (l *Dirs) AddLoad(dir stream.DirID, bytes int64) { l.Dirs[dir].meter.Load(l.NowMs(), bytes) }

// AddCatchUp counts bytes that a directory must write for a replica that is catching up, or is being repaired.
func (l *Dirs) AddCatchUp(dir stream.DirID, bytes int64) {
	l.Dirs[dir].meter.LoadCatchUp(l.NowMs(), bytes)
}

// BeginWait starts to measure a disk operation for which clients or other nodes wait.
func (l *Dirs) BeginWait(dir stream.DirID, log stream.ID, end record.Offset, until demotion.Completion) {
	l.Dirs[dir].meter.Begin(l.NowMs(), log, end, until)
}

// NoteProgress records that a directory has completed an operation.
func (l *Dirs) NoteProgress(dir stream.DirID, event demotion.Completion) {
	l.Dirs[dir].meter.Progress(l.NowMs(), event)
}

// CompleteWait ends the measurements of a log up to an offset.
func (l *Dirs) CompleteWait(log stream.ID, upTo record.Offset, event demotion.Completion) {
	for i := range l.Dirs {
		l.Dirs[i].meter.Complete(l.NowMs(), log, upTo, event)
	}
}

// DiskWaits returns the waits of each directory, except for failed and full ones, which have their own handling.
func (l *Dirs) DiskWaits() (disks []demotion.Disk) {
	for i := range l.Dirs {
		if d := &l.Dirs[i]; !d.Failed && !d.Full {
			disks = append(disks, demotion.Disk{Waits: l.Dirs[i].meter.Waits(l.NowMs()), ID: d.ID, Path: d.Path,
				Metadata: stream.DirID(i) == contract.MetadataDir})
		}
	}
	return disks
}

// Probe rewrites the history file of each directory that has no recent measurement and needs one. Unless all do, those
// are the directories with a long unfinished wait: if the probe overtakes it, the disk is not the cause.
func (l *Dirs) Probe(all bool, t demotion.Thresholds) {
	for i := range l.Dirs {
		switch m := &l.Dirs[i].meter; {
		case l.Dirs[i].Failed || l.Dirs[i].Full:
			*m = demotion.Meter{}
		case m.IdleMs(l.NowMs()) < probeIntervalMs && m.Waits(l.NowMs()).OpenMs < probeIntervalMs:
		case all || int64(m.Waits(l.NowMs()).OpenMs) >= min(t.SlowMs, probeIntervalMs):
			l.WantRoles(stream.DirID(i))
		}
	}
}
