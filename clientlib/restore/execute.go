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
	answer, broker, err := r.client.DoFrom(ctx, clientlib.Operation{Request: req, Target: proto.Controller(),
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
	resp := answer.(*tiermsg.RestoreBackupResponse)
	if resp.ErrorCode != errcode.None {
		return resp, &proto.Error{Op: "RestoreBackup", Partition: -1, Broker: broker, Code: resp.ErrorCode,
			Message: resp.Message}
	}
	return resp, nil
}

// execute creates the topics, waits for their records, commits the offsets, and makes the topics available.
func (r *run) execute(ctx context.Context) (err error) {
	created := map[string]record.UUID{}
	defer func() {
		if err != nil && len(created) > 0 {
			r.note("the restore has not finished, and clients cannot use its topics yet: run the same command again " +
				"to continue, or delete the topics to cancel")
		}
	}()
	var ids []record.UUID
	for _, req := range r.plan.Requests() {
		resp, err := r.send(ctx, req)
		if err != nil {
			return err
		}
		for _, t := range resp.Topics {
			created[t.Name], ids = t.ID, append(ids, t.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	if err := poll.Until(ctx, r.Progress, func() (string, error) { return r.replication(ctx, created) }); err != nil {
		return err
	}
	groups := r.plan.Groups
	if err := inParallel(len(groups), func(i int) error { return r.commit(ctx, &groups[i], created) }); err != nil {
		return err
	}
	if _, err := r.send(ctx, plan.Finish(ids)); err != nil {
		return err
	}
	clear(created)
	return poll.Until(ctx, r.Progress, func() (string, error) { return r.availability(ctx) })
}

func (r *run) names() []string {
	names := make([]string, len(r.plan.Topics))
	for i := range names {
		names[i] = r.plan.Topics[i].Name
	}
	return names
}

// replication returns "" once every partition has all its records, and all its replicas are in sync.
func (r *run) replication(ctx context.Context, created map[string]record.UUID) (string, error) {
	brokers, err := r.client.Admin().TierStatus(ctx, r.names()...)
	if err != nil && !poll.Passing(err) {
		return "", err
	}
	total, restored, cause := 0, 0, ""
	for i := range r.plan.Topics {
		total += len(r.plan.Topics[i].Restore.Partitions)
	}
	partitions := slices.DeleteFunc(clientlib.TierPartitions(brokers),
		func(p clientlib.TierPartition) bool { return !p.Restoring })
	for _, p := range partitions {
		if p.Restored {
			restored++
		} else if p.Error != "" {
			cause = cmp.Or(cause, fmt.Sprintf("%s-%d: %s", p.Topic, p.Partition, p.Error))
		}
	}
	if len(partitions) < total {
		if err := r.stillRunning(ctx, created); err != nil {
			return "", err
		}
		cause = cmp.Or(cause, fmt.Sprintf("%d have no leader yet", total-len(partitions)))
	}
	if restored < total {
		return poll.Because(fmt.Sprintf("restored %d of %d partitions", restored, total), cause), nil
	}
	return r.inSync(ctx)
}

// stillRunning fails if another client has deleted a topic, or finished its restore.
func (r *run) stillRunning(ctx context.Context, created map[string]record.UUID) error {
	resp, err := r.send(ctx, &tiermsg.RestoreBackupRequest{Action: tiermsg.RestoreDescribe})
	if poll.Passing(err) {
		return nil
	} else if err != nil {
		return err
	}
	running := map[record.UUID]bool{}
	for _, t := range resp.Topics {
		running[t.ID] = true
	}
	for _, name := range r.names() {
		if !running[created[name]] {
			return fmt.Errorf("topic %s is no longer being restored: it was deleted, or another command has finished "+
				"the restore", name)
		}
	}
	return nil
}

func (r *run) inSync(ctx context.Context) (string, error) {
	topics, err := r.client.Admin().Topics(ctx, r.names()...)
	if poll.Passing(err) || clientlib.Code(err) == errcode.UnknownTopicOrPartition {
		return "waiting for the metadata of the new topics: " + err.Error(), nil
	}
	for _, t := range topics {
		for _, p := range t.Partitions {
			if p.Leader < 0 || len(p.ISR) < len(p.Replicas) {
				return fmt.Sprintf("waiting for the replicas of %s-%d: the ISR is %v of %v", t.Name, p.Partition, p.ISR,
					p.Replicas), nil
			}
		}
	}
	return "", err
}

// offsetsPerRequest keeps a commit within one batch of the coordinator's log, even with the longest metadata.
const offsetsPerRequest = 200

func (r *run) commit(ctx context.Context, g *plan.Group, created map[string]record.UUID) error {
	for offsets := range slices.Chunk(g.Offsets, offsetsPerRequest) {
		var list []clientlib.CommitOffset
		for _, o := range offsets {
			list = append(list, clientlib.CommitOffset{Offset: o.Offset, LeaderEpoch: -1, Metadata: o.Metadata,
				TopicPartition: clientlib.TopicPartition{Topic: o.Topic, Partition: o.Partition}})
		}
		if err := poll.Until(ctx, nil, func() (string, error) {
			err := r.client.Admin().AlterGroupOffsets(ctx, g.ID, list...)
			if clientlib.Code(err) == errcode.UnknownTopicOrPartition { // the coordinator's metadata may be behind
				return "waiting", r.stillRunning(ctx, created)
			}
			return "", err
		}); err != nil {
			return err
		}
	}
	return nil
}

// availability returns "" once no leader treats a partition as being restored.
func (r *run) availability(ctx context.Context) (string, error) {
	brokers, err := r.client.Admin().TierStatus(ctx, r.names()...)
	if err != nil && !poll.Passing(err) {
		return "", err
	}
	if err != nil || slices.ContainsFunc(clientlib.TierPartitions(brokers),
		func(p clientlib.TierPartition) bool { return p.Restoring }) {
		return "waiting for the leaders to serve the topics", nil
	}
	return r.inSync(ctx)
}
