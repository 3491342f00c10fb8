package replica

import (
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/logdir/checkpoint"
	"odradek/core/record"
	"odradek/core/replica/partition"
	"odradek/core/stream"
)

// Open creates the in-memory state of a replica, from a recovered log or for a new one.
func (l *Logs) Open(id stream.ID, t *image.Topic, o *contract.Opened, found bool) *Replica {
	cfg, ignored := config.StoredTopic(l.NodeConfig(), config.Entries(l.Committed, image.ResourceTopic, t.Name))
	if id.Partition == 0 {
		l.reportIgnored(t.Name, ignored)
	}
	if startNeedsCheckpoint(o) {
		l.CheckpointLogStart(id, o.LogStart)
	}
	o = l.withCommittedStart(id, o)
	var inStore tierState
	inStore.configureStored(l.NodeConfig(), t.Name, &cfg)
	log := stream.NewLog(id, o.Dir, o.LogStart, o.LogEnd, o.Durable, o.Segments, o.Epochs)
	log.Ring.Limits = l.Config.Limits
	committed, superseded := o.HighWatermark, found && l.isOutdatedCopy(id, o)
	if superseded {
		committed = o.LogStart // the checkpoint describes the log that this copy has replaced
	}
	readOnly := l.Committed.Mirrored(t.ID).ReadOnly()
	part := partition.New(l.Self, t.Name, log, committed, settingsOf(l.NodeConfig(), t.Name, &cfg, readOnly))
	rep := &Replica{Partition: part,
		settings: settings{cfg.Policy.MaxMessageBytes, cfg.PausedUntil,
			l.Committed.Config(image.ResourceTopic, t.Name), l.NodeConfig(), readOnly},
		loggedHangingOffset: record.NoOffset, Superseded: superseded, tierState: inStore}
	rep.newCopy = o.LogStart == o.LogEnd
	rep.KeepsSegments = o.KeepsSegments
	l.configureHold(rep)
	rep.Cleaned = min(o.Cleaned, o.LogEnd)
	if found {
		rep.listed = checkpoint.All // the previous process may have left entries in any file
	} else {
		l.logdir.Dirs[o.Dir].Spend(newPartitionBytes)
	}
	l.RestoreProducers(rep, o.Producers)
	rep.UpdateReadable()
	l.TakeLost(rep, o, cfg.Compacted && !l.Committed.IsBornBounded(id.Topic))
	rep.Floor, rep.Point = rep.HighWatermark(), rep.limitToIntact(min(o.RecoveryPoint, o.LogEnd))
	if rep.HasUndecided() { // only a recovery that scans the transaction finds that again
		l.logdir.Files.Want(o.Dir, checkpoint.RecoveryPoints)
	}
	if o.Damage != "" {
		l.watchLost(id)
		rep.Floor, rep.Point = o.HighWatermark, o.RecoveryPoint // they apply again when the log is restored
		rep.Fail(errcode.KafkaStorageError, &partition.Facts{})
		l.Effects.Halts = append(l.Effects.Halts, contract.Halt{Scope: contract.HaltStream, Stream: id, Dir: o.Dir,
			Reason: o.Damage})
	}
	if l.logdir.Dirs[o.Dir].Failed {
		rep.Fail(errcode.KafkaStorageError, &partition.Facts{})
	}
	l.add(rep)
	if _, wished := l.Moves.RequestedDir(rep.Name()); wished {
		l.withRequestedDir = append(l.withRequestedDir, id)
		l.Moves.Wake()
	}
	return rep
}

// startNeedsCheckpoint reports whether the segment names may not preserve the log start offset. The first segment may
// begin below it, or may not survive a power loss.
func startNeedsCheckpoint(o *contract.Opened) bool {
	if len(o.Segments) == 0 {
		return o.LogStart > 0
	}
	first := o.Segments[0].Base
	return o.LogStart > first || first > 0 && o.Durable <= first
}

// reportIgnored logs the stored properties of a topic that have no effect.
func (l *Logs) reportIgnored(topic string, ignored []config.Ignored) {
	if config.InternalTopic(topic) {
		// Internal topics are always compacted.
		ignored = slices.DeleteFunc(ignored, func(i config.Ignored) bool { return i.Key == "cleanup.policy" })
	}
	if len(ignored) == 0 {
		return
	}
	fields := []contract.KeyValue{{Key: "topic", Value: topic}}
	for _, i := range ignored {
		fields = append(fields, env.Text(i.Key, i.Value+" ("+strings.TrimPrefix(i.Why, i.Key+" ")+")"))
	}
	l.Note(contract.NoteConfigIgnored, fields...)
}
