package clientlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib/internal/poll"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

// The methods here start work on the brokers and wait for it. Config.Timeout limits each request, but only ctx limits
// the wait. Their progress function, which may be nil, receives the current reason for waiting after each poll.

// VerifyTier has the leaders compare the object store with the manifests of the given topics, or of all, and repair
// what they can. It returns the partitions as they are afterwards: DamagedOffsets is not 0 if records are lost.
func (a *Admin) VerifyTier(ctx context.Context, progress func(string), topics ...string) ([]TierPartition, error) {
	started, err := a.manageAll(ctx, tiermsg.Verify, topics)
	if err != nil {
		return nil, err
	}
	results := TierPartitions(started)
	lastSeen := time.Now()
	err = poll.Until(ctx, progress, func() (string, error) {
		brokers, err := a.TierStatus(ctx, topics...)
		if err != nil && !poll.Passing(err) {
			return "", err
		}
		waiting, absent := a.followAudits(ctx, results, TierPartitions(brokers))
		if absent == nil {
			lastSeen = time.Now()
		} else if time.Since(lastSeen) > a.c.timeout {
			return "", cmp.Or(err, fmt.Errorf("the verification of %s-%d has not finished: the partition is offline "+
				"or was deleted", absent.Topic, absent.Partition))
		}
		return waiting, nil
	})
	return results, err
}

// followAudits updates the partitions that are being verified, and starts again where the leader has changed. It
// returns what remains to wait for, and a partition that no broker reports.
func (a *Admin) followAudits(ctx context.Context, results, now []TierPartition) (waiting string,
	absent *TierPartition) {
	left, cause := 0, ""
	for i := range results {
		p := &results[i]
		if !p.Verifying {
			continue
		}
		at, found := slices.BinarySearchFunc(now, p, func(a TierPartition, b *TierPartition) int {
			return a.compare(b.TopicPartition)
		})
		if !found {
			absent = p
		} else if leader := now[at].Leader; leader == p.Leader {
			*p = now[at]
		} else if _, err := a.manageTier(ctx, proto.Broker(leader),
			tiermsg.ManageTierRequest{Action: tiermsg.Verify, Topics: []string{p.Topic}}); err == nil {
			p.Leader = leader
		}
		if p.Verifying {
			left, cause = left+1, cmp.Or(cause, p.Error)
		}
	}
	if left == 0 {
		return "", nil
	}
	return poll.Because(fmt.Sprintf("verified %d of %d partitions", len(results)-left, len(results)), cause), absent
}

// ClaimTier declares this cluster the owner of its store ID, which ends a conflict with a cloned cluster. Stop the
// other cluster first.
func (a *Admin) ClaimTier(ctx context.Context, progress func(string)) error {
	resp, err := a.manageTier(ctx, proto.Any(), tiermsg.ManageTierRequest{})
	if err != nil {
		return err
	}
	if resp.Store == (record.UUID{}) {
		return errors.New("there is nothing to claim: the cluster has not used its object store yet")
	}
	broker, action := int32(resp.Coordinator), tiermsg.Claim
	return poll.Until(ctx, progress, func() (string, error) {
		resp, err := a.manageTier(ctx, proto.Broker(broker), tiermsg.ManageTierRequest{Action: action})
		if err != nil || !resp.Claiming && !resp.Conflict {
			return "", err
		}
		if action = tiermsg.Status; !resp.Claiming {
			return "", fmt.Errorf("broker %d still reports a conflict: stop the other cluster, and claim the store "+
				"again", broker)
		}
		status := fmt.Sprintf("waiting for broker %d to write the owner object", broker)
		return poll.Because(status, resp.StoreError), nil
	})
}

// askAgainAfter is how long the coordinator may be idle before it is asked again, because it forgets the request if it
// restarts or is replaced. Asking earlier would often create a second point.
const askAgainAfter = 5 * time.Second

// CreateRestorePoint returns a restore point that was started after the call, once it is stored. The brokers retry
// a point that is abandoned.
func (a *Admin) CreateRestorePoint(ctx context.Context, progress func(string)) (point RestorePoint, err error) {
	resp, err := a.manageTier(ctx, proto.Any(), tiermsg.ManageTierRequest{})
	if err != nil {
		return point, err
	}
	to, action, after := proto.Broker(int32(resp.Coordinator)), tiermsg.CreatePoint, int64(-1)
	var asked time.Time
	err = poll.Until(ctx, progress, func() (string, error) {
		resp, err := a.manageTier(ctx, to, tiermsg.ManageTierRequest{Action: action})
		if poll.Passing(err) || Code(err) == errcode.NotCoordinator {
			other, lookup := a.manageTier(ctx, proto.Any(), tiermsg.ManageTierRequest{})
			if lookup == nil {
				to, action = proto.Broker(int32(other.Coordinator)), tiermsg.CreatePoint
			}
			return "waiting for the store coordinator", lookup
		}
		if resp != nil && !resp.BackupEnabled && Code(err) != errcode.ClusterAuthorizationFailed {
			return "", errors.New("backup is disabled: set backup.enable=true on all brokers and restart them")
		}
		if err != nil {
			return "", err
		}
		if after < 0 {
			after = resp.Backup.Number
		}
		if resp.Backup.Newest.Number > after {
			point = restorePointOf(resp.Backup.Newest)
			return "", nil
		}
		if action == tiermsg.CreatePoint {
			action, asked = tiermsg.Status, time.Now()
		} else if resp.Backup.Phase == tier.Idle && time.Since(asked) > askAgainAfter {
			action = tiermsg.CreatePoint
		}
		return poll.Because("waiting for the restore point", cmp.Or(resp.BackupBlocked, resp.StoreError)), nil
	})
	return point, err
}
