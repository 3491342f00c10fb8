package controller

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/stream"
)

// Broker 1 is the only eligible replica and has crashed. Its log has diverged from broker 2's at offset 3, and no high
// watermark is beyond that.
func TestDivergedLogsAfterACrash(t *testing.T) {
	log := func(tail record.Epoch, end record.Offset, s evidence.Standing) evidence.Report {
		return evidence.Report{End: end, Epochs: []stream.EpochStart{{}, {Epoch: tail, Start: 3}}, Standing: s}
	}
	committedUpTo := func(epoch record.Epoch) evidence.Standing {
		return evidence.Standing{Bounded: true, Latest: epoch}
	}
	matched := func(epoch record.Epoch, end record.Offset) evidence.Standing {
		return evidence.Standing{Bounded: true, Latest: epoch, Matched: epoch, MatchedEnd: end}
	}
	trimmed := log(1, 9, committedUpTo(1))
	trimmed.Start = 2
	for _, c := range []struct {
		name       string
		one, other evidence.Report
		leader     record.NodeID
	}{
		{"snapshot from before the next epoch", log(1, 9, committedUpTo(1)), log(2, 5, committedUpTo(3)), 2},
		{"snapshot with a later log start", trimmed, log(2, 5, committedUpTo(3)), 2},
		{"snapshot from just before the truncation", log(1, 9, committedUpTo(2)), log(2, 5, committedUpTo(3)), 2},
		{"it has committed its end in a later epoch", log(1, 9, committedUpTo(3)), log(2, 5, committedUpTo(3)), 1},
		{"an earlier release", log(1, 9, evidence.Standing{}), log(2, 5, committedUpTo(3)), 1},
		{"a later leader had older records", log(2, 9, matched(2, 3)), log(1, 5, matched(3, 5)), 2},
		{"the other log only knows a later epoch", log(2, 9, committedUpTo(2)), log(1, 5, committedUpTo(3)), 1},
		{"the other log matched only below the divergence", log(2, 9, committedUpTo(2)), log(1, 5, matched(3, 3)), 1},
		{"the other log is the snapshot", log(1, 5, matched(3, 5)), log(2, 9, matched(2, 3)), 1},
		{"a role from lost metadata", log(2, 9, committedUpTo(2)), log(1, 5, matched(99, 5)), 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := offlineCluster(t, true, 1)
			for w.partition("t").LeaderEpoch < 3 { // broker 1 leads and fails again
				w.report(1, logTo(3, 0))
				w.silence(1)
			}
			topic, _ := w.img.Topic("t")
			for i, r := range []evidence.Report{unverifiedReport(c.one, 2), c.other} {
				w.reregister(record.NodeID(i+1), restart{level: evidence.Unverified})
				r.ID, r.LeaderEpoch = stream.ID{Topic: topic.ID}, w.partition("t").LeaderEpoch
				w.heartbeat(record.NodeID(i+1), func(req *kmsg.BrokerHeartbeatRequest) {
					evidence.EncodedReports{Bytes: evidence.AppendReport(nil, &r)}.AddTo(req)
					evidence.EncodedStandings{Bytes: evidence.AppendRoleSummary(nil, r.ID, r.Standing)}.AddTo(req)
				})
			}
			if got := w.partition("t").Leader; got != c.leader {
				t.Errorf("broker %d leads, want %d", got, c.leader)
			}
		})
	}
}
