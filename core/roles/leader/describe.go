package leader

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/stream"
)

// OnDescribeLogDirs answers DescribeLogDirs: what each directory holds of the partitions asked for,
// all if none are named. A directory that is given up answers KAFKA_STORAGE_ERROR. The metadata log
// is not listed, as in Kafka. A replica that moves is in both directories.
func (l *Leader) OnDescribeLogDirs(r *contract.Request, truncations evidence.Truncations) {
	req := r.Body.(*kmsg.DescribeLogDirsRequest)
	response := req.ResponseKind().(*kmsg.DescribeLogDirsResponse)
	response.Dirs = make([]kmsg.DescribeLogDirsResponseDir, len(l.logdir.Dirs), len(l.logdir.Dirs)+len(l.logdir.Absent))
	for i := range l.logdir.Dirs {
		d, out := &l.logdir.Dirs[i], &response.Dirs[i]
		out.Default()
		out.Dir = d.Path
		if d.Failed {
			out.ErrorCode = int16(errcode.KafkaStorageError)
		} else {
			out.UsableBytes, out.IsCordoned = max(d.Free, 0), l.NodeConfig().Cordoned(d.Path)
			if d.Total > 0 {
				out.TotalBytes = d.Total
			}
		}
	}
	for _, id := range l.logDirPartitions(req) {
		if rep, ok := l.replica.Replicas[id]; ok && !l.logdir.Dirs[rep.Dir].Failed {
			here := addToDir(&response.Dirs[rep.Dir], rep)
			if here.Size = rep.Bytes(); rep.Reserve() > 0 {
				here.UnknownTags.Set(api.TagReserve, binary.AppendUvarint(nil, uint64(rep.Reserve())))
			}
			if m := l.replica.Moves.Of(id); m != nil && !l.logdir.Dirs[m.Dir].Failed {
				p := addToDir(&response.Dirs[m.Dir], rep)
				p.IsFuture, p.Size, p.OffsetLag = true, m.Size, int64(max(rep.Ends.Log-max(m.End, rep.Start), 0))
			}
		}
	}
	response.Dirs = response.Dirs[len(l.logdir.Dirs)-len(l.logdir.ForPartitions()):]
	for _, path := range l.logdir.Absent {
		out := kmsg.NewDescribeLogDirsResponseDir()
		out.Dir, out.ErrorCode = path, int16(errcode.KafkaStorageError)
		response.Dirs = append(response.Dirs, out)
	}
	evidence.SetTruncations(response, truncations)
	l.Answer(r, response)
}

// logDirPartitions returns the partitions that a request asks for, each once, those of a topic
// together.
func (l *Leader) logDirPartitions(req *kmsg.DescribeLogDirsRequest) []stream.ID {
	var ids []stream.ID
	if req.Topics == nil {
		for t := range l.Committed.Topics() {
			for i := range t.Partitions {
				ids = append(ids, stream.ID{Topic: t.ID, Partition: int32(i)})
			}
		}
		return ids
	}
	seen := map[stream.ID]bool{}
	for i := range req.Topics {
		t, ok := l.Committed.Topic(req.Topics[i].Topic)
		for _, partition := range req.Topics[i].Partitions {
			if ok && !seen[stream.ID{Topic: t.ID, Partition: partition}] {
				seen[stream.ID{Topic: t.ID, Partition: partition}] = true
				ids = append(ids, stream.ID{Topic: t.ID, Partition: partition})
			}
		}
	}
	return ids
}

type describedPartition = kmsg.DescribeLogDirsResponseDirTopicPartition

// addToDir lists a replica in its directory. Topics come one after another.
func addToDir(out *kmsg.DescribeLogDirsResponseDir, rep *replica.Replica) *describedPartition {
	if n := len(out.Topics); n == 0 || out.Topics[n-1].Topic != rep.Topic {
		t := kmsg.NewDescribeLogDirsResponseDirTopic()
		t.Topic = rep.Topic
		out.Topics = append(out.Topics, t)
	}
	p := kmsg.NewDescribeLogDirsResponseDirTopicPartition()
	p.Partition = rep.ID.Partition
	t := &out.Topics[len(out.Topics)-1]
	t.Partitions = append(t.Partitions, p)
	return &t.Partitions[len(t.Partitions)-1]
}

// OnOffsetForLeaderEpoch answers where leader epochs end: a consumer or replica compares it with
// what it has, to see whether its log was cut (KIP-320).
func (l *Leader) OnOffsetForLeaderEpoch(r *contract.Request) {
	req := r.Body.(*kmsg.OffsetForLeaderEpochRequest)
	response := req.ResponseKind().(*kmsg.OffsetForLeaderEpochResponse)
	for i := range req.Topics {
		topic := kmsg.NewOffsetForLeaderEpochResponseTopic()
		topic.Topic = req.Topics[i].Topic
		for _, p := range req.Topics[i].Partitions {
			out := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
			out.Partition, out.LeaderEpoch, out.EndOffset = p.Partition, int32(record.NoEpoch), int64(record.NoOffset)
			rep, code := l.replica.ReplicaFor(topic.Topic, record.UUID{}, p.Partition)
			if code == errcode.None {
				code = leads(rep, p.CurrentLeaderEpoch)
			}
			out.ErrorCode = int16(code)
			// An epoch beyond the newest is none of this log's: the answer is undefined, not the
			// log end.
			if asked := record.Epoch(p.LeaderEpoch); code == errcode.None && asked != record.NoEpoch &&
				asked <= rep.Epochs.Latest() {
				epoch, end := rep.EpochEnd(asked)
				// Where an epoch ended that was deleted is nobody's business, and no batch vouches
				// for it: who stands there shall hear that the records are deleted, not cut.
				out.LeaderEpoch, out.EndOffset = int32(epoch), int64(max(end, rep.LogStart()))
			}
			topic.Partitions = append(topic.Partitions, out)
		}
		response.Topics = append(response.Topics, topic)
	}
	l.Answer(r, response)
}

// leads returns why a replica does not answer a client that believes in a leader epoch; with
// NoEpoch it believes in none.
func leads(rep *replica.Replica, current int32) errcode.Code {
	epoch := rep.Assigned().LeaderEpoch
	switch {
	case rep.Failed() != errcode.None:
		return rep.Failed()
	case record.Epoch(current) != record.NoEpoch && record.Epoch(current) < epoch:
		return errcode.FencedLeaderEpoch
	case record.Epoch(current) > epoch:
		return errcode.UnknownLeaderEpoch
	case !rep.Leading():
		return errcode.NotLeaderOrFollower
	}
	return errcode.None
}

// OnDescribeProducers lists the idempotent producers that partitions remember. Whoever has a
// transaction open has its first offset.
func (l *Leader) OnDescribeProducers(r *contract.Request) {
	req := r.Body.(*kmsg.DescribeProducersRequest)
	response := req.ResponseKind().(*kmsg.DescribeProducersResponse)
	for i := range req.Topics {
		topic := kmsg.NewDescribeProducersResponseTopic()
		topic.Topic = req.Topics[i].Topic
		for _, partition := range req.Topics[i].Partitions {
			out := kmsg.NewDescribeProducersResponseTopicPartition()
			out.Partition = partition
			rep, code := l.replica.ReplicaFor(topic.Topic, record.UUID{}, partition)
			if code == errcode.None {
				code = rep.Failed() // each replica tells of its own
			} else if config.CheckTopicName(topic.Topic) != nil && topic.Topic != stream.MetadataName {
				code = errcode.InvalidTopicException
			}
			if out.ErrorCode = int16(code); code != errcode.None {
				message := code.String()
				out.ErrorMessage = &message
			} else {
				out.ActiveProducers = activeProducers(rep)
			}
			topic.Partitions = append(topic.Partitions, out)
		}
		response.Topics = append(response.Topics, topic)
	}
	l.Answer(r, response)
}

func activeProducers(rep *replica.Replica) []kmsg.DescribeProducersResponseTopicPartitionActiveProducer {
	var list []kmsg.DescribeProducersResponseTopicPartitionActiveProducer
	for _, e := range rep.Producers.Entries() {
		p := kmsg.NewDescribeProducersResponseTopicPartitionActiveProducer()
		p.ProducerID, p.ProducerEpoch, p.LastSequence, p.LastTimestamp = int64(e.ID), int32(e.Epoch), -1,
			int64(record.NoTimestamp)
		if e.Count > 0 {
			last := &e.Batches[e.Count-1]
			p.LastSequence, p.LastTimestamp = last.LastSequence, int64(last.Timestamp)
		}
		p.CoordinatorEpoch, p.CurrentTxnStartOffset = -1, int64(record.NoOffset)
		if e.Marked {
			p.CoordinatorEpoch = e.CoordinatorEpoch
		}
		if e.Open {
			p.CurrentTxnStartOffset = int64(e.TxnFirst)
		}
		list = append(list, p)
	}
	return list
}
