package metadata

import (
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/stream"
)

// The recovery point of the metadata log is stored in the directory's checkpoint file, along with those of the
// partitions. Kafka ignores that entry and reads the whole log at startup. Without a recovery point, corruption in the
// middle of the log could look like a torn write, and recovery would truncate committed records. The point covers only
// committed offsets, because uncommitted records may be truncated and recovery treats missing records below the point
// as corruption.

// MaybeCheckpoint requests a Checkpoint that advances the recovery point, unless the log is being truncated.
func (l *Log) MaybeCheckpoint() {
	if !l.Asked && !l.Quorum.Cutting() && min(l.Quorum.Ends.Durable, l.Quorum.HighWatermark()) > l.Point {
		l.Checkpoint(false)
	}
}

func (l *Log) Checkpoint(closing bool) {
	l.Asked = true
	l.Disk(contract.DiskOp{Kind: contract.DiskCheckpoint, Stream: stream.Metadata,
		Generation: l.Quorum.Generation, Close: closing,
		State: &contract.LogState{Epochs: l.Quorum.Epochs.Entries()}})
}

// OnCheckpointed advances the recovery point, up to the high watermark.
func (l *Log) OnCheckpointed(g stream.Generation, upTo record.Offset) {
	l.Asked = false
	if point := min(upTo, l.Quorum.HighWatermark()); g == l.Quorum.Generation && !l.Quorum.Cutting() &&
		point > l.Point {
		l.Point = point
		l.logdir.Files.Outdated(contract.MetadataDir, checkpoint.RecoveryPoints)
		// Otherwise the file is stored at the end of the pass or the shutdown.
		if !l.logdir.Dirs[contract.MetadataDir].Pass.Running && l.Stop == env.Serving {
			l.logdir.Files.Want(contract.MetadataDir, checkpoint.RecoveryPoints)
		}
	}
}
