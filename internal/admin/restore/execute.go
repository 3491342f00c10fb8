package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
	"odradek/internal/admin/restore/plan"
	"odradek/internal/base/poll"
)

// send sends a request, and returns the response even if it contains an error. Every request is safe to retry.
func (r *restoreRun) send(
	ctx context.Context, req *tiermsg.RestoreBackupRequest,
) (*tiermsg.RestoreBackupResponse, error) {
	response, broker, err := r.client.DoFrom(ctx, clientlib.Operation{Request: req, Target: proto.Controller(),
		Refused: func(resp kmsg.Response) errcode.Code {
			code := resp.(*tiermsg.RestoreBackupResponse).ErrorCode
			if code == errcode.NotController || code == errcode.RequestTimedOut {
				return code
			}
			return errcode.None
		}})
	if err != nil {
		return nil, err
	}
	resp := response.(*tiermsg.RestoreBackupResponse)
	if resp.ErrorCode != errcode.None {
		return resp, &proto.Error{Op: "RestoreBackup", Partition: -1, Broker: broker, Code: resp.ErrorCode,
			Message: resp.Message}
	}
	return resp, nil
}

// execute creates the topics, waits for their records, commits the offsets, and makes the topics available.
func (r *restoreRun) execute(ctx context.Context) (err error) {
	defer func() {
		if err != nil && len(r.created) > 0 {
			r.note("the restore has not finished, and clients cannot use its topics yet: run the same command again " +
				"to continue, or delete the topics to cancel")
		}
	}()
	if err := r.create(ctx); err != nil || len(r.created) == 0 {
		return err
	}
	if err := r.await(ctx, r.Progress, func() (pollResult, error) { return r.pollReplication(ctx) }); err != nil {
		return err
	}
	groups := r.plan.Groups
	if err := inParallel(len(groups), func(i int) error { return r.commit(ctx, &groups[i]) }); err != nil {
		return err
	}
	if err := r.markRestored(ctx); err != nil {
		return err
	}
	var ids []record.UUID
	for _, name := range r.topicNames() {
		ids = append(ids, r.created[name])
	}
	if _, err := r.send(ctx, plan.Finish(ids)); err != nil {
		return err
	}
	clear(r.created)
	return r.await(ctx, r.Progress, func() (pollResult, error) { return r.pollAvailability(ctx) })
}

// create sends the plan's requests.
func (r *restoreRun) create(ctx context.Context) error {
	for _, req := range r.plan.Requests() {
		resp, err := r.send(ctx, req)
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			r.created[t.Name] = t.ID
		}
	}
	return nil
}

func (r *restoreRun) topicNames() []string {
	names := make([]string, len(r.plan.Topics))
	for i := range names {
		names[i] = r.plan.Topics[i].Name
	}
	return names
}

// restoringPartitions returns those partitions of the given topics that are being restored, and the brokers that have
// responded.
func (r *restoreRun) restoringPartitions(ctx context.Context, names []string) ([]clientlib.TierPartition,
	[]clientlib.TierStatus,
	error) {
	brokers, err := r.client.Admin().TierStatus(ctx, names...)
	if err != nil && !poll.Transient(err) {
		return nil, nil, err
	}
	return slices.DeleteFunc(clientlib.TierPartitions(brokers),
		func(p clientlib.TierPartition) bool { return !p.Restoring }), brokers, nil
}

// pollReplication checks whether every partition has all its records, and all its replicas are in sync.
func (r *restoreRun) pollReplication(ctx context.Context) (result pollResult, err error) {
	partitions, brokers, err := r.restoringPartitions(ctx, r.topicNames())
	if err == nil {
		err = r.investigateDamage(ctx, partitions)
	}
	if err != nil {
		return result, err
	}
	total, restored := 0, 0
	for i := range r.plan.Topics {
		total += len(r.plan.Topics[i].Restore.Partitions)
	}
	for _, p := range partitions {
		if result.done += p.LogEnd + 1; p.Restored {
			restored, result.done = restored+1, result.done+1
		} else if p.Error != "" && result.cause == "" {
			result.cause = fmt.Sprintf("%s-%d: %s", p.Topic, p.Partition, p.Error)
			result.fix = fmt.Sprintf("fix that on broker %d, which retries by itself", p.Leader)
		}
	}
	if result.done += int64(len(r.plan.Lost)); len(partitions) < total {
		if err := r.checkStillRestoring(ctx); err != nil {
			return result, err
		}
		result.cause = cmp.Or(result.cause, fmt.Sprintf("%d have no leader yet", total-len(partitions)))
	}
	if result.status = fmt.Sprintf("restored %d of %d partitions", restored, total); restored < total &&
		result.cause != "" {
		return result, nil
	}
	// An offline replica also blocks the restore of its partition if the ISR is too small without that replica.
	replicas, err := r.pollInSync(ctx, brokers)
	if replicas.done += result.done; restored < total {
		replicas.status = result.status
	}
	return replicas, err
}

// checkStillRestoring returns an error if another client has deleted a topic or has finished restoring it.
func (r *restoreRun) checkStillRestoring(ctx context.Context) error {
	resp, err := r.send(ctx, &tiermsg.RestoreBackupRequest{Action: tiermsg.RestoreDescribe})
	if poll.Transient(err) {
		return nil
	} else if err != nil {
		return err
	}
	running := map[record.UUID]bool{}
	for _, t := range resp.Topics {
		running[t.ID] = true
	}
	for _, name := range r.topicNames() {
		if !running[r.created[name]] {
			return fmt.Errorf("topic %s is no longer being restored: it was deleted, or another command has finished "+
				"the restore", name)
		}
	}
	return nil
}

// pollInSync checks whether all replicas are in sync. brokers lists the brokers that are running.
func (r *restoreRun) pollInSync(ctx context.Context, brokers []clientlib.TierStatus) (result pollResult, err error) {
	topics, err := r.client.Admin().Topics(ctx, r.topicNames()...)
	if poll.Transient(err) || clientlib.Code(err) == errcode.UnknownTopicOrPartition {
		return pollResult{status: "waiting for the metadata of the new topics", cause: err.Error()}, nil
	}
	for _, t := range topics {
		for _, p := range t.Partitions {
			if result.done += int64(len(p.ISR)); p.Leader >= 0 && len(p.ISR) >= len(p.Replicas) || result.cause != "" {
				continue
			}
			result.status = fmt.Sprintf("waiting for the replicas of %s-%d: the ISR is %v of %v", t.Name, p.Partition,
				p.ISR,
				p.Replicas)
			for _, id := range p.Replicas {
				if !slices.ContainsFunc(brokers, func(b clientlib.TierStatus) bool { return b.Broker == id }) {
					result.cause, result.fix = fmt.Sprintf("broker %d is down", id), "start that broker"
				}
			}
		}
	}
	return result, err
}

// offsetsPerRequest keeps a commit within one batch of the coordinator's log, even with the longest metadata.
const offsetsPerRequest = 200

func (r *restoreRun) commit(ctx context.Context, g *plan.Group) error {
	for offsets := range slices.Chunk(g.Offsets, offsetsPerRequest) {
		var list []clientlib.CommitOffset
		for _, o := range offsets {
			list = append(list, clientlib.CommitOffset{Offset: o.Offset, LeaderEpoch: -1, Metadata: o.Metadata,
				TopicPartition: clientlib.TopicPartition{Topic: o.Topic, Partition: o.Partition}})
		}
		if err := r.await(ctx, nil, func() (pollResult, error) {
			err := r.client.Admin().AlterGroupOffsets(ctx, g.ID, list...)
			if clientlib.Code(err) == errcode.UnknownTopicOrPartition { // the coordinator's metadata may be behind
				return pollResult{status: "committing the offsets of group " + g.ID, cause: err.Error()},
					r.checkStillRestoring(ctx)
			}
			return pollResult{}, err
		}); err != nil {
			return err
		}
	}
	return nil
}

// pollAvailability checks whether all leaders have stopped treating their partitions as being restored.
func (r *restoreRun) pollAvailability(ctx context.Context) (pollResult, error) {
	const waiting = "waiting for the leaders to serve the topics"
	brokers, err := r.client.Admin().TierStatus(ctx, r.topicNames()...)
	switch {
	case poll.Transient(err):
		return pollResult{status: waiting, cause: err.Error()}, nil
	case err != nil:
		return pollResult{}, err
	case slices.ContainsFunc(clientlib.TierPartitions(brokers), func(p clientlib.TierPartition) bool {
		return p.Restoring
	}):
		return pollResult{status: waiting}, nil
	}
	return r.pollInSync(ctx, brokers)
}
