package clientlib

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"odradek/clientlib/proto"
	"odradek/core/tier/tiermsg"
	"odradek/internal/base/poll"
)

// tierAudit follows a Verify or Compare request. A broker forgets the request when it restarts or loses a leadership,
// and then reports the same status as if it had finished. The request is therefore repeated after such a change.
type tierAudit struct {
	admin   *Admin
	req     tiermsg.ManageTierRequest
	results []TierPartition          // while one is Verifying, its Leader is the broker that has the request, or -1
	epochs  map[TopicPartition]int32 // the leader epochs, from before the latest request
	// pointVerifier is the coordinator that has the request to verify the newest restore point, or -1.
	pointVerifier int32
	backup        BackupStatus
}

// auditTier sends a Verify or Compare request to all brokers, and returns the state of the partitions and of the backup
// once the brokers have finished. It also waits for expected partitions that currently have no leader.
func (a *Admin) auditTier(ctx context.Context, req tiermsg.ManageTierRequest, expected []TierPartition,
	progress func(string)) ([]TierPartition, BackupStatus, error) {
	audit := &tierAudit{admin: a, req: req, pointVerifier: -1}
	if err := audit.start(ctx, expected); err != nil {
		return nil, BackupStatus{}, err
	}
	status, wait := req, a.newStallTimer()
	status.Action = tiermsg.Status
	err := poll.Until(ctx, progress, func() (string, error) {
		brokers, err := a.manageTierOnAllBrokers(ctx, status)
		if err != nil && !poll.Transient(err) {
			return "", err
		}
		// The epochs are newer than the statuses, so they reveal every change that the statuses reflect.
		if err := audit.noteLeaderChanges(ctx); err != nil {
			return wait.check(err.Error(), true, int64(len(audit.results)))
		}
		left, cause := audit.followPartitions(ctx, TierPartitions(brokers))
		obstacle := audit.followPoint(ctx, brokers)
		for i := range brokers {
			cause = cmp.Or(cause, brokers[i].Stalled)
		}
		switch total := len(audit.results); {
		case left > 0:
			waiting := fmt.Sprintf("verified %d of %d partitions", total-left, total)
			return wait.check(poll.Because(waiting, cause), cause != "", int64(left))
		case audit.backup.Verifying:
			return wait.check(poll.Because("verifying the newest restore point", obstacle), obstacle != "", 0)
		}
		return "", nil
	})
	return audit.results, audit.backup, err
}

// start sends the request to all brokers.
func (t *tierAudit) start(ctx context.Context, expected []TierPartition) error {
	if err := t.noteLeaderChanges(ctx); err != nil {
		return err
	}
	started, err := t.admin.manageTierOnAllBrokers(ctx, t.req)
	if err != nil {
		return err
	}
	if b := coordinatorOf(started); b != nil {
		t.pointVerifier, t.backup = b.Broker, b.Backup
	}
	var absent TierStatus
	for _, p := range expected {
		absent.Partitions = append(absent.Partitions,
			TierPartition{TopicPartition: p.TopicPartition, Leader: -1, LogEnd: -1, Verifying: true})
	}
	t.results = TierPartitions(append(started, absent))
	return nil
}

// coordinatorOf returns the status of the store coordinator, or nil if it has not responded.
func coordinatorOf(brokers []TierStatus) *TierStatus {
	i := slices.IndexFunc(brokers, func(b TierStatus) bool { return b.Broker == b.Coordinator })
	if i < 0 {
		return nil
	}
	return &brokers[i]
}

// noteLeaderChanges reads the leader epochs, and marks the work that a broker may have forgotten since the last call.
// Unlike the leader's ID, the epoch also reveals a leader that has left and returned.
func (t *tierAudit) noteLeaderChanges(ctx context.Context) error {
	topics, err := t.admin.Topics(ctx, t.req.Topics...)
	if poll.Transient(err) { // any other error concerns a topic, and the brokers report it if it matters
		return err
	}
	epochs := map[TopicPartition]int32{}
	for _, topic := range topics {
		for _, p := range topic.Partitions {
			epochs[TopicPartition{topic.Name, p.Partition}] = p.LeaderEpoch
		}
	}
	for i := range t.results {
		if p := &t.results[i]; epochs[p.TopicPartition] != t.epochs[p.TopicPartition] {
			if p.Leader == t.pointVerifier {
				t.pointVerifier = -1 // it may have restarted
			}
			if p.Verifying {
				p.Leader = -1
			}
		}
	}
	t.epochs = epochs
	return nil
}

// followPartitions updates the state of the partitions that are being verified, and repeats the request for those
// whose leader lacks it. It returns the number of unfinished partitions, and the reason why one of them is blocked.
func (t *tierAudit) followPartitions(ctx context.Context, now []TierPartition) (left int, cause string) {
	for i := range t.results {
		p := &t.results[i]
		if !p.Verifying {
			continue
		}
		at, found := slices.BinarySearchFunc(now, p, func(a TierPartition, b *TierPartition) int {
			return a.compare(b.TopicPartition)
		})
		req := t.req
		req.AllTopics, req.Topics = false, []string{p.Topic}
		if !found {
			p.Error = fmt.Sprintf("partition %s-%d is offline or was deleted", p.Topic, p.Partition)
		} else if leader := now[at].Leader; leader == p.Leader {
			*p = now[at]
		} else if _, err := t.admin.manageTier(ctx, proto.Broker(leader), req); err == nil {
			p.Leader = leader
		}
		if p.Verifying {
			left, cause = left+1, cmp.Or(cause, p.Error)
		}
	}
	return left, cause
}

// followPoint updates the state of the backup, and repeats the request if the coordinator lacks it. It returns the
// reason why the verification of the newest restore point is blocked, or "".
func (t *tierAudit) followPoint(ctx context.Context, brokers []TierStatus) (obstacle string) {
	b := coordinatorOf(brokers)
	if b == nil {
		return "the store coordinator does not respond"
	}
	if b.Broker == t.pointVerifier || !t.backup.Verifying {
		t.pointVerifier, t.backup = b.Broker, b.Backup
		return b.obstacle("audit")
	}
	req := tiermsg.ManageTierRequest{Action: tiermsg.Verify, Options: tiermsg.Options{ReadData: t.req.ReadData}}
	if _, err := t.admin.manageTier(ctx, proto.Broker(b.Broker), req); err != nil {
		return err.Error()
	}
	t.pointVerifier = b.Broker
	return ""
}
