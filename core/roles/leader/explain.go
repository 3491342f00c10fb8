package leader

import (
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/partition"
)

// explainRejection reports why a batch was rejected, with the deciding values.
func (l *Leader) explainRejection(rep *replica.Replica, code errcode.Code, message string) {
	if !l.Effects.Explain || rep == nil {
		return
	}
	because, a := "", rep.Assigned()
	switch dir := &l.logdir.Dirs[rep.Dir]; {
	case code == errcode.NotEnoughReplicas && len(a.ISR) >= rep.MinISR():
		because = message
	case code == errcode.NotEnoughReplicas:
		because = "with acks=all: " + rep.ExplainISR()
	case code == errcode.NotLeaderOrFollower && a.Leader == record.NoNode:
		because = "the partition has no leader"
	case code == errcode.NotLeaderOrFollower && a.Leader != l.Self:
		because = fmt.Sprintf("the leader is node %d, in epoch %d", a.Leader, a.LeaderEpoch)
	case code == errcode.NotLeaderOrFollower:
		because = "this node has had no contact with the controller for a full session timeout, so another broker " +
			"may be the leader"
	case code == errcode.KafkaStorageError && dir.Failed:
		because = dir.Path + " is offline"
	case code == errcode.KafkaStorageError && rep.Failed() == errcode.None:
		because = fmt.Sprintf("%s has %d KiB free, and the last %d KiB are reserved for metadata", dir.Path,
			max(dir.Free, 0)>>10, logdir.DiskReserve>>10)
	default:
		return
	}
	l.Effects.Reasons = append(l.Effects.Reasons, contract.Reason{Rule: contract.RuleRefuses, Stream: rep.ID,
		Because: because})
}

// explainProposal reports why each follower is proposed to leave or join the ISR.
func (l *Leader) explainProposal(rep *replica.Replica, members []partition.Member) {
	if !l.Effects.Explain {
		return
	}
	for _, id := range rep.Assigned().Replicas {
		is := slices.ContainsFunc(members, func(m partition.Member) bool { return m.ID == id })
		if is == slices.Contains(rep.Assigned().ISR, id) {
			continue
		}
		r := contract.Reason{Rule: contract.RuleCaughtUp, Stream: rep.ID, Node: id,
			Because: rep.ExplainFollower(id, l.NowMs())}
		if !is {
			r.Rule = contract.RuleLags
			r.Because += fmt.Sprintf("; replica.lag.time.max.ms is %d", l.Config.Replication.LagMs)
			if l.lifecycle.DropsLagging() {
				r.Because += ", but the follower lacks records of acks=1 and this broker is about to be demoted"
			}
		}
		l.Effects.Reasons = append(l.Effects.Reasons, r)
	}
}
