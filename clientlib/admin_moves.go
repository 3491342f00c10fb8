package clientlib

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// Reassignment is a partition whose replicas move.
type Reassignment struct {
	TopicPartition
	Replicas         []int32 // those that come, stay and go
	Adding, Removing []int32
}

// Target are the replicas that it has when the move has ended.
func (r *Reassignment) Target() []int32 { return except(r.Replicas, r.Removing) }

// Former are the replicas that it has if the move is cancelled.
func (r *Reassignment) Former() []int32 { return except(r.Replicas, r.Adding) }

func except(all, some []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(all), func(id int32) bool { return slices.Contains(some, id) })
}

// Reassignments lists the partitions that move, by topic and partition.
func (a *Admin) Reassignments(ctx context.Context) ([]Reassignment, error) {
	req := kmsg.NewPtrListPartitionReassignmentsRequest()
	req.TimeoutMillis = a.brokerTimeout(ctx)
	resp, broker, err := ask(ctx, a, req, proto.Controller(),
		func(r *kmsg.ListPartitionReassignmentsResponse) errcode.Code { return moved(r.ErrorCode) })
	if err == nil {
		err = refusal("ListPartitionReassignments", "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		return nil, err
	}
	var out []Reassignment
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			out = append(out, Reassignment{TopicPartition{t.Topic, p.Partition}, p.Replicas, p.AddingReplicas,
				p.RemovingReplicas})
		}
	}
	slices.SortFunc(out, func(a, b Reassignment) int { return a.compare(b.TopicPartition) })
	return out, nil
}

// Assignment says which brokers a partition is to lie on.
type Assignment struct {
	TopicPartition
	Replicas []int32 // the preferred leader first; nil: its move is cancelled
}

// partitionsAtOnce is for how many partitions one request asks: the controller writes at most
// 10 000 records for it.
const partitionsAtOnce = 2000

// Reassign begins moves, or cancels them, and returns for which partitions it did. The brokers
// carry them out. With sameNumber a cluster (Kafka: from 4.1) refuses to change how many replicas a
// partition has.
func (a *Admin) Reassign(ctx context.Context, sameNumber bool, list ...Assignment) ([]TopicPartition, error) {
	const op = "AlterPartitionReassignments"
	var done []TopicPartition
	var failed []error
	list = slices.Clone(list)
	slices.SortFunc(list, func(a, b Assignment) int { return a.compare(b.TopicPartition) })
	for some := range slices.Chunk(list, partitionsAtOnce) {
		req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
		req.TimeoutMillis, req.AllowReplicationFactorChange = a.brokerTimeout(ctx), !sameNumber
		for _, one := range some {
			if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != one.Topic {
				req.Topics = append(req.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{Topic: one.Topic})
			}
			t := &req.Topics[len(req.Topics)-1]
			t.Partitions = append(t.Partitions,
				kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: one.Partition, Replicas: one.Replicas})
		}
		resp, broker, err := ask(ctx, a, req, proto.Controller(),
			func(r *kmsg.AlterPartitionAssignmentsResponse) errcode.Code { return moved(r.ErrorCode) })
		if err == nil {
			err = refusal(op, "", -1, broker, resp.ErrorCode, resp.ErrorMessage)
		}
		if err != nil {
			return done, errors.Join(append(failed, err)...)
		}
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if err := refusal(op, t.Topic, p.Partition, broker, p.ErrorCode, p.ErrorMessage); err != nil {
					failed = append(failed, err)
				} else {
					done = append(done, TopicPartition{t.Topic, p.Partition})
				}
			}
		}
	}
	return done, errors.Join(failed...)
}

// byTopic lists the numbers of partitions for each topic, as several requests want them.
func byTopic(partitions []TopicPartition) (topics []string, numbers [][]int32) {
	for _, tp := range slices.SortedFunc(slices.Values(partitions), TopicPartition.compare) {
		if n := len(topics); n == 0 || topics[n-1] != tp.Topic {
			topics, numbers = append(topics, tp.Topic), append(numbers, nil)
		}
		numbers[len(numbers)-1] = append(numbers[len(numbers)-1], tp.Partition)
	}
	return topics, numbers
}

// MoveReplicas has a broker move its replicas of partitions to one of its log directories. The
// directory that a replica is in ends a move of it. A broker that has no such replica refuses with
// REPLICA_NOT_AVAILABLE, and puts it there when it comes.
func (a *Admin) MoveReplicas(ctx context.Context, broker int32, dir string, partitions ...TopicPartition) error {
	into := kmsg.AlterReplicaLogDirsRequestDir{Dir: dir}
	topics, numbers := byTopic(partitions)
	for i := range topics {
		into.Topics = append(into.Topics, kmsg.AlterReplicaLogDirsRequestDirTopic{Topic: topics[i],
			Partitions: numbers[i]})
	}
	req := kmsg.NewPtrAlterReplicaLogDirsRequest()
	req.Dirs = append(req.Dirs, into)
	resp, at, err := ask[*kmsg.AlterReplicaLogDirsResponse](ctx, a, req, proto.Broker(broker), nil)
	if err != nil {
		return err
	}
	var failed []error
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			failed = append(failed, refusal("AlterReplicaLogDirs", t.Topic, p.Partition, at, p.ErrorCode, nil))
		}
	}
	return errors.Join(failed...)
}

// ElectPreferred has the first replicas of partitions lead. One that leads already is no error.
func (a *Admin) ElectPreferred(ctx context.Context, partitions ...TopicPartition) error {
	return a.elect(ctx, 0, partitions)
}

// ElectUnclean gives offline partitions a leader that may lack acknowledged records. A partition that
// has a leader is no error.
func (a *Admin) ElectUnclean(ctx context.Context, partitions ...TopicPartition) error {
	return a.elect(ctx, 1, partitions)
}

// elect requests elections of a type: 0 is preferred, 1 is unclean.
func (a *Admin) elect(ctx context.Context, electionType int8, partitions []TopicPartition) error {
	var failed []error
	for some := range slices.Chunk(partitions, partitionsAtOnce) {
		req := kmsg.NewPtrElectLeadersRequest()
		req.TimeoutMillis, req.ElectionType = a.brokerTimeout(ctx), electionType
		topics, numbers := byTopic(some)
		for i := range topics {
			req.Topics = append(req.Topics, kmsg.ElectLeadersRequestTopic{Topic: topics[i], Partitions: numbers[i]})
		}
		resp, broker, err := ask(ctx, a, req, proto.Controller(),
			func(r *kmsg.ElectLeadersResponse) errcode.Code { return moved(r.ErrorCode) })
		if err == nil {
			err = refusal("ElectLeaders", "", -1, broker, resp.ErrorCode, nil)
		}
		if err != nil {
			return errors.Join(append(failed, err)...)
		}
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if errcode.Code(p.ErrorCode) != errcode.ElectionNotNeeded {
					failed = append(failed, refusal("ElectLeaders", t.Topic, p.Partition, broker, p.ErrorCode,
						p.ErrorMessage))
				}
			}
		}
	}
	return errors.Join(failed...)
}

// Unregister has the cluster forget a broker. The cluster does not look whether it has replicas.
func (a *Admin) Unregister(ctx context.Context, broker int32) error {
	req := kmsg.NewPtrUnregisterBrokerRequest()
	req.BrokerID = broker
	resp, at, err := ask(ctx, a, req, proto.Controller(),
		func(r *kmsg.UnregisterBrokerResponse) errcode.Code { return moved(r.ErrorCode) })
	if err != nil {
		return err
	}
	return refusal("UnregisterBroker", "", -1, at, resp.ErrorCode, resp.ErrorMessage)
}

const (
	// movesPatience is how long the controller may take to say what moves: there may be none.
	movesPatience = 2 * time.Second
	// metadataLag is for a broker to hear what the controller has decided.
	metadataLag = 50 * time.Millisecond
)

// TopicsMoving is Topics, and tells which replicas are being added: that they are not in sync is no
// fault. Where the cluster does not say, or not to this user, none is.
func (a *Admin) TopicsMoving(ctx context.Context, names ...string) ([]Topic, error) {
	topics, err := a.Topics(ctx, names...)
	moves := map[TopicPartition]Reassignment{}
	for again := true; markMoves(topics, moves); again = false {
		asking, cancel := context.WithTimeout(ctx, movesPatience)
		list, unknown := a.Reassignments(asking)
		cancel()
		for _, r := range list {
			moves[r.TopicPartition] = r
		}
		if !markMoves(topics, moves) || unknown != nil || !again {
			break
		}
		time.Sleep(metadataLag) // a move may have ended between the two answers
		if fresh, failed := a.Topics(ctx, names...); len(fresh) > 0 {
			topics, err = fresh, failed
		}
	}
	return topics, err
}

// markMoves enters moves, and reports whether a partition is left that lacks a replica.
func markMoves(topics []Topic, moves map[TopicPartition]Reassignment) (lacking bool) {
	for i := range topics {
		for j := range topics[i].Partitions {
			p := &topics[i].Partitions[j]
			if r, ok := moves[TopicPartition{topics[i].Name, p.Partition}]; ok && slices.Equal(r.Replicas, p.Replicas) {
				p.Adding = r.Adding
			}
			lacking = lacking || p.Leader >= 0 && !p.Healthy()
		}
	}
	return lacking
}
