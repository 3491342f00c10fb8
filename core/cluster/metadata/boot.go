package metadata

import (
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/stream"
)

// Boot starts from the log and the snapshots that recovery found. If this node will lead, its new epoch is stored while
// they load. Boot returns false if there is nothing to load or the node halts.
func (l *Log) Boot(b *contract.Boot) (reads bool) {
	if !l.checkRecovered(b) || !l.bootConflict(b) {
		return false
	}
	o := &b.Metadata
	log := recoveredLog(o, o.Durable)
	l.users, l.leavesOnShutdown = b.Users, b.Quorum.Leaves
	l.Replayer = image.NewReplayer(l.Committed)
	l.loadedTo, l.Point = log.Start, min(o.RecoveryPoint, o.LogEnd)
	var f quorum.Facts
	var err error
	state := l.usableQuorumState(b.QuorumState)
	if l.Quorum, err = quorum.Boot(l.quorumConfig(b), log, state, newestEpoch(b.Snapshots), l.Random.Split(),
		int64(l.Now.Mono), &f); err != nil {
		l.Halt("quorum-state: " + err.Error())
		return false
	}
	l.joining.Watch(l.Quorum)
	sync := contract.DiskOp{Kind: contract.DiskSync, Stream: stream.Metadata, Generation: l.Quorum.Generation}
	switch {
	case !o.Exists:
		// The directory must exist before quorum-state is written. The Sync completes after the Create.
		l.Effects.Disk = append(l.Effects.Disk, contract.DiskOp{Kind: contract.DiskCreate, Stream: stream.Metadata,
			Dir: contract.MetadataDir, Topic: stream.MetadataName}, sync)
	case o.Durable < o.LogEnd: // a fetch offset is an acknowledgement, so it must be durable
		l.Effects.Disk = append(l.Effects.Disk, sync)
	}
	l.dirCreated = o.Exists
	l.applyQuorumFacts(&f)
	if l.reading = o.LogEnd > 0 || len(b.Snapshots) > 0 || b.Bootstrap; l.reading {
		l.bootSources(b)
	}
	return l.reading
}
