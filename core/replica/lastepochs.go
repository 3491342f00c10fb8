package replica

import (
	"odradek/core/contract"
	"odradek/core/evidence"
	"odradek/core/stream"
)

// StoreLastEpochs records the last leader epoch of each replicated log during a clean shutdown. It omits corrupt logs,
// and logs for which no older copy with a lower epoch can exist.
func (l *Logs) StoreLastEpochs(brokerEpoch int64) {
	epochs := make([][]evidence.LastEpoch, len(l.logdir.Dirs))
	for _, id := range l.SortedReplicas() {
		rep := l.Replicas[id]
		if !rep.isOnline() || len(rep.Lost) > 0 || rep.Ends.Log <= rep.Start || len(rep.Assigned().Replicas) < 2 {
			continue
		}
		if last := rep.Epochs.At(rep.Ends.Log - 1); last > 0 {
			epochs[rep.Dir] = append(epochs[rep.Dir], evidence.LastEpoch{ID: id, Epoch: last})
		}
	}
	for dir := range epochs {
		l.logdir.StoreLastEpochs(stream.DirID(dir), brokerEpoch, epochs[dir])
	}
}

// isOutdatedCopy reports whether a log that has all its offsets ends in an earlier epoch than it did at the shutdown,
// or when its role was recorded. A copy that lacks offsets is handled as a corrupt log instead.
func (l *Logs) isOutdatedCopy(id stream.ID, o *contract.Opened) bool {
	if o.Damage != "" || len(o.Lost) > 0 || o.LogEnd <= o.LogStart || len(o.Epochs) == 0 {
		return false
	}
	last := o.Epochs[len(o.Epochs)-1].Epoch
	return l.logdir.Superseded(o.Dir, id, last) || l.logdir.ContradictsRole(o.Dir, id, o.LogEnd, last)
}
