package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/internal/poll"
	"odradek/clientlib/proto"
	"odradek/clientlib/restore/plan"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/tier/tiermsg"
)

// send returns the response also if it reports an error. Every request can be repeated.
func (r *run) send(ctx context.Context, req *tiermsg.RestoreBackupRequest) (*tiermsg.RestoreBackupResponse, error) {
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
func (r *run) execute(ctx context.Context) (err error) {
	defer func() {
		if err != nil && len(r.created) > 0 {
			r.note("the restore has not finished, and clients cannot use its topics yet: run the same command again " +
				"to continue, or delete the topics to cancel")
		}
	}()
	if err := r.create(ctx); err != nil || len(r.created) == 0 {
		return err
	}
	if err := r.await(ctx, r.Progress, func() (state, error) { return r.replication(ctx) }); err != nil {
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
	for _, name := range r.names() {
		ids = append(ids, r.created[name])
	}
	if _, err := r.send(ctx, plan.Finish(ids)); err != nil {
		return err
	}
	clear(r.created)
	return r.await(ctx, r.Progress, func() (state, error) { return r.availability(ctx) })
}

// create sends the plan's requests.
func (r *run) create(ctx context.Context) error {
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

func (r *run) names() []string {
	names := make([]string, len(r.plan.Topics))
	for i := range names {
		names[i] = r.plan.Topics[i].Name
	}
	return names
}

// restoring returns the partitions of some topics that are being restored, and the brokers that have responded.
func (r *run) restoring(ctx context.Context, names []string) ([]clientlib.TierPartition, []clientlib.TierStatus,
	error) {
	brokers, err := r.client.Admin().TierStatus(ctx, names...)
	if err != nil && !poll.Transient(err) {
		return nil, nil, err
	}
	return slices.DeleteFunc(clientlib.TierPartitions(brokers),
		func(p clientlib.TierPartition) bool { return !p.Restoring }), brokers, nil
}

// replication waits until every partition has all its records, and all its replicas are in sync.
func (r *run) replication(ctx context.Context) (x state, err error) {
	partitions, brokers, err := r.restoring(ctx, r.names())
	if err == nil {
		err = r.examine(ctx, partitions)
	}
	if err != nil {
		return x, err
	}
	total, restored := 0, 0
	for i := range r.plan.Topics {
		total += len(r.plan.Topics[i].Restore.Partitions)
	}
	for _, p := range partitions {
		if x.done += p.LogEnd + 1; p.Restored {
			restored, x.done = restored+1, x.done+1
		} else if p.Error != "" && x.cause == "" {
			x.cause = fmt.Sprintf("%s-%d: %s", p.Topic, p.Partition, p.Error)
			x.fix = fmt.Sprintf("fix that on broker %d, which retries by itself", p.Leader)
		}
	}
	if x.done += int64(len(r.plan.Lost)); len(partitions) < total {
		if err := r.stillRunning(ctx); err != nil {
			return x, err
		}
		x.cause = cmp.Or(x.cause, fmt.Sprintf("%d have no leader yet", total-len(partitions)))
	}
	if x.status = fmt.Sprintf("restored %d of %d partitions", restored, total); restored < total && x.cause != "" {
		return x, nil
	}
	// A replica that is down also keeps its partition from being restored, if the ISR is too small without it.
	replicas, err := r.inSync(ctx, brokers)
	if replicas.done += x.done; restored < total {
		replicas.status = x.status
	}
	return replicas, err
}

// stillRunning fails if another client has deleted a topic, or finished its restore.
func (r *run) stillRunning(ctx context.Context) error {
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
	for _, name := range r.names() {
		if !running[r.created[name]] {
			return fmt.Errorf("topic %s is no longer being restored: it was deleted, or another command has finished "+
				"the restore", name)
		}
	}
	return nil
}

// inSync waits until all replicas are in sync. brokers are those that are running.
func (r *run) inSync(ctx context.Context, brokers []clientlib.TierStatus) (x state, err error) {
	topics, err := r.client.Admin().Topics(ctx, r.names()...)
	if poll.Transient(err) || clientlib.Code(err) == errcode.UnknownTopicOrPartition {
		return state{status: "waiting for the metadata of the new topics", cause: err.Error()}, nil
	}
	for _, t := range topics {
		for _, p := range t.Partitions {
			if x.done += int64(len(p.ISR)); p.Leader >= 0 && len(p.ISR) >= len(p.Replicas) || x.cause != "" {
				continue
			}
			x.status = fmt.Sprintf("waiting for the replicas of %s-%d: the ISR is %v of %v", t.Name, p.Partition, p.ISR,
				p.Replicas)
			for _, id := range p.Replicas {
				if !slices.ContainsFunc(brokers, func(b clientlib.TierStatus) bool { return b.Broker == id }) {
					x.cause, x.fix = fmt.Sprintf("broker %d is down", id), "start that broker"
				}
			}
		}
	}
	return x, err
}

// offsetsPerRequest keeps a commit within one batch of the coordinator's log, even with the longest metadata.
const offsetsPerRequest = 200

func (r *run) commit(ctx context.Context, g *plan.Group) error {
	for offsets := range slices.Chunk(g.Offsets, offsetsPerRequest) {
		var list []clientlib.CommitOffset
		for _, o := range offsets {
			list = append(list, clientlib.CommitOffset{Offset: o.Offset, LeaderEpoch: -1, Metadata: o.Metadata,
				TopicPartition: clientlib.TopicPartition{Topic: o.Topic, Partition: o.Partition}})
		}
		if err := r.await(ctx, nil, func() (state, error) {
			err := r.client.Admin().AlterGroupOffsets(ctx, g.ID, list...)
			if clientlib.Code(err) == errcode.UnknownTopicOrPartition { // the coordinator's metadata may be behind
				return state{status: "committing the offsets of group " + g.ID, cause: err.Error()}, r.stillRunning(ctx)
			}
			return state{}, err
		}); err != nil {
			return err
		}
	}
	return nil
}

// availability waits until no leader treats a partition as being restored.
func (r *run) availability(ctx context.Context) (state, error) {
	const waiting = "waiting for the leaders to serve the topics"
	brokers, err := r.client.Admin().TierStatus(ctx, r.names()...)
	switch {
	case poll.Transient(err):
		return state{status: waiting, cause: err.Error()}, nil
	case err != nil:
		return state{}, err
	case slices.ContainsFunc(clientlib.TierPartitions(brokers), func(p clientlib.TierPartition) bool {
		return p.Restoring
	}):
		return state{status: waiting}, nil
	}
	return r.inSync(ctx, brokers)
}
