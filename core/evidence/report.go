package evidence

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
	"odradek/core/stream"
)

// ReportedEpochs is how many of a log's latest leader epochs a Report carries.
const ReportedEpochs = 4

// Report describes a replica to the controller. A broker's heartbeat contains a Report for each unverified replica, and
// for each replica of a partition that has no leader.
type Report struct {
	ID stream.ID
	// LeaderEpoch is the epoch in which the partition has no leader, so that the log cannot change. If it is NoEpoch,
	// the log may still change.
	LeaderEpoch               record.Epoch
	Start, HighWatermark, End record.Offset
	Epochs                    []stream.EpochStart

	// Unverified is true if the replica must be compared with its Witnesses before it becomes the leader. Witnesses
	// lists the replicas that were in sync at the time of this replica's last known state, or later.
	Unverified bool
	Witnesses  []record.NodeID
	Stale      bool // the replica is known to have lost records
	Gone       bool // the directory of the replica was wiped or removed
	Damaged    bool // the log has corrupt ranges
	Relaxed    bool // the broker acknowledges without fsync, so a power loss may shorten the log
	Shortened  bool // the records at the end of the log are missing, and its Epochs may not cover them

	LostFrom record.Offset // the first missing offset, if Shortened is set
	Standing Standing      // sent in a separate tagged field
}

// LastEpoch returns the log's latest leader epoch, or NoEpoch.
func (r *Report) LastEpoch() record.Epoch {
	if len(r.Epochs) == 0 {
		return record.NoEpoch
	}
	return r.Epochs[len(r.Epochs)-1].Epoch
}

// Ahead reports whether the log has a later last epoch than the other log, or the same last epoch and a higher end
// offset.
func (r *Report) Ahead(other *Report) bool {
	return cmp.Or(cmp.Compare(r.LastEpoch(), other.LastEpoch()), cmp.Compare(r.End, other.End)) > 0
}

// MoreComplete is like Ahead, but ignores the missing end of a shortened log. If two logs have the same records, the
// shortened one is more complete, because it does not assign the lost offsets again.
func (r *Report) MoreComplete(other *Report) bool {
	stored := func(log *Report) record.Offset {
		if log.Shortened {
			return log.LostFrom
		}
		return log.End
	}
	return cmp.Or(cmp.Compare(r.LastEpoch(), other.LastEpoch()), cmp.Compare(stored(r), stored(other)),
		cmp.Compare(r.End, other.End)) > 0
}

// BestAfterLoss returns the index of the log that an unclean election prefers, or -1 if there is none. That is the most
// complete of the logs that no other log overrules. Of two equally complete logs, it prefers one that is not damaged.
func BestAfterLoss(logs []Report) int {
	best, bestOverruled := -1, false
	for i := range logs {
		r := &logs[i]
		overruled := slices.ContainsFunc(logs, func(other Report) bool { return other.overrules(r) })
		better := best < 0 || bestOverruled && !overruled
		if !better && overruled == bestOverruled {
			b := &logs[best]
			better = r.MoreComplete(b) || b.Damaged && !r.Damaged && !b.MoreComplete(r)
		}
		if better {
			best, bestOverruled = i, overruled
		}
	}
	return best
}

// overrules reports whether two logs have diverged, and this one has followed the later leader. That leader may have
// committed records of earlier epochs without writing any in its own.
func (r *Report) overrules(other *Report) bool {
	ours, theirs := stream.NewEpochs(r.Epochs), stream.NewEpochs(other.Epochs)
	last := min(r.End, other.End) - 1
	a, b := ours.At(last), theirs.At(last)
	return a != b && a != record.NoEpoch && b != record.NoEpoch && !r.Shortened && !other.Shortened &&
		r.leaderRank(other) > other.leaderRank(r)
}

// leaderRank orders diverged logs by the latest leader that is known to have had their records. The rank is twice that
// leader's epoch. It is one more if the log has grown since its recorded match, but only by records of earlier epochs.
// If a log of the matched epoch has other records there, they must have come from a later leader.
func (r *Report) leaderRank(other *Report) int64 {
	if s := r.Standing; s.Matched > r.LastEpoch() && r.End > s.MatchedEnd && !r.Stale {
		return 2*int64(s.Matched) + 1
	}
	return 2 * int64(r.epochAgainst(other))
}

// Outranks chooses between two logs that both extend a third log. If the two have diverged, it prefers the log whose
// high watermark proves that its diverging records are committed. Without that proof it prefers the later epoch,
// because the leader of that epoch had all committed records.
func (r *Report) Outranks(other *Report) bool {
	if ours, theirs := other.lacksCommitted(r), r.lacksCommitted(other); ours != theirs {
		return ours
	}
	return cmp.Or(cmp.Compare(r.epochAgainst(other), other.epochAgainst(r)), cmp.Compare(r.End, other.End)) > 0
}

// lacksCommitted reports whether the log lacks the last record below another log's high watermark.
func (r *Report) lacksCommitted(other *Report) bool {
	if other.HighWatermark > r.End {
		return true
	}
	ours, theirs := stream.NewEpochs(r.Epochs), stream.NewEpochs(other.Epochs)
	a, b := ours.At(other.HighWatermark-1), theirs.At(other.HighWatermark-1)
	return a != b && a != record.NoEpoch && b != record.NoEpoch
}

// Replaces reports whether the log contains all records of the other log, followed by further records. Ahead does not
// imply this, because a leader can commit records of earlier epochs without writing any in its own epoch.
func (r *Report) Replaces(other *Report) bool {
	switch {
	case r.Start < other.Start:
		return false
	case other.Damaged:
		return r.HighWatermark >= other.End
	case r.End <= other.End || other.End == 0:
		return r.End > other.End
	}
	theirs, ours := stream.NewEpochs(other.Epochs), stream.NewEpochs(r.Epochs)
	last := theirs.At(other.End - 1)
	return last != record.NoEpoch && ours.At(other.End-1) == last
}

// AppendReport encodes a report.
func AppendReport(dst []byte, r *Report) []byte {
	dst = appendInts(append(dst, r.ID.Topic[:]...), int64(r.ID.Partition), int64(r.LeaderEpoch), int64(r.Start),
		int64(r.HighWatermark), int64(r.End), flags(r.Unverified, r.Stale, r.Gone, r.Damaged, r.Relaxed, r.Shortened),
		int64(len(r.Epochs)))
	for _, e := range r.Epochs {
		dst = appendInts(dst, int64(e.Epoch), int64(e.Start))
	}
	dst = appendInts(dst, int64(len(r.Witnesses)))
	for _, id := range r.Witnesses {
		dst = appendInts(dst, int64(id))
	}
	if r.Shortened {
		dst = appendInts(dst, int64(r.LostFrom))
	}
	return dst
}

// EncodedReports holds reports as AppendReport has encoded them.
type EncodedReports struct{ Bytes []byte }

// AddTo adds the reports to a heartbeat.
func (r EncodedReports) AddTo(req *kmsg.BrokerHeartbeatRequest) {
	if len(r.Bytes) > 0 {
		req.UnknownTags.Set(Tag, r.Bytes)
	}
}

// Reports returns the reports of a heartbeat, sorted by partition. It returns false if they are malformed.
func Reports(req *kmsg.BrokerHeartbeatRequest) (reports []Report, ok bool) {
	r := reader{rest: tagged(&req.UnknownTags)}
	for r.more() {
		x := Report{ID: stream.ID{Topic: r.uuid(), Partition: int32(r.int())}, LeaderEpoch: record.Epoch(r.int()),
			Start: record.Offset(r.int()), HighWatermark: record.Offset(r.int()), End: record.Offset(r.int())}
		r.flags(&x.Unverified, &x.Stale, &x.Gone, &x.Damaged, &x.Relaxed, &x.Shortened)
		for n := r.count(); n > 0 && !r.bad; n-- {
			x.Epochs = append(x.Epochs, stream.EpochStart{Epoch: record.Epoch(r.int()), Start: record.Offset(r.int())})
		}
		for n := r.count(); n > 0 && !r.bad; n-- {
			x.Witnesses = append(x.Witnesses, record.NodeID(r.int()))
		}
		if x.Shortened {
			x.LostFrom = record.Offset(r.int())
		}
		reports = append(reports, x)
	}
	if r.bad {
		return nil, false
	}
	slices.SortFunc(reports, func(a, b Report) int { return a.ID.Compare(b.ID) })
	reports = slices.CompactFunc(reports, func(a, b Report) bool { return a.ID == b.ID })
	if !addRoleSummaries(reports, &req.UnknownTags) {
		return nil, false
	}
	return reports, true
}
