package request

import "github.com/twmb/franz-go/pkg/kmsg"

func nameCommit(q *kmsg.OffsetCommitRequest, r *kmsg.OffsetCommitResponse) {
	for _, t := range q.Topics {
		out := kmsg.OffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for i := range t.Partitions {
			p := kmsg.OffsetCommitResponseTopicPartition{Partition: t.Partitions[i].Partition}
			out.Partitions = append(out.Partitions, p)
		}
		r.Topics = append(r.Topics, out)
	}
}

func commitParts(r *kmsg.OffsetCommitResponse, visit Visit) {
	for _, t := range r.Topics {
		for i := range t.Partitions {
			visit(&t.Partitions[i].ErrorCode, nil)
		}
	}
}

func nameTxnCommit(q *kmsg.TxnOffsetCommitRequest, r *kmsg.TxnOffsetCommitResponse) {
	for _, t := range q.Topics {
		out := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic, TopicID: t.TopicID}
		for i := range t.Partitions {
			p := kmsg.TxnOffsetCommitResponseTopicPartition{Partition: t.Partitions[i].Partition}
			out.Partitions = append(out.Partitions, p)
		}
		r.Topics = append(r.Topics, out)
	}
}

func txnCommitParts(r *kmsg.TxnOffsetCommitResponse, visit Visit) {
	for _, t := range r.Topics {
		for i := range t.Partitions {
			visit(&t.Partitions[i].ErrorCode, nil)
		}
	}
}

// nameOffsets names the groups that were asked for, or in versions before 2, which have no place
// for an error beside them, the partitions.
func nameOffsets(q *kmsg.OffsetFetchRequest, r *kmsg.OffsetFetchResponse) {
	for i := range q.Groups {
		r.Groups = append(r.Groups, kmsg.OffsetFetchResponseGroup{Group: q.Groups[i].Group})
	}
	if q.Version > 1 {
		return
	}
	for _, t := range q.Topics {
		out := kmsg.OffsetFetchResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			out.Partitions = append(out.Partitions, noOffset(p))
		}
		r.Topics = append(r.Topics, out)
	}
}

func noOffset(partition int32) kmsg.OffsetFetchResponseTopicPartition {
	return kmsg.OffsetFetchResponseTopicPartition{
		Partition: partition, Offset: -1, LeaderEpoch: -1, Metadata: new(string),
	}
}

func offsetsParts(r *kmsg.OffsetFetchResponse, visit Visit) {
	visit(&r.ErrorCode, nil)
	for i := range r.Groups {
		visit(&r.Groups[i].ErrorCode, nil)
	}
	for _, t := range r.Topics {
		for i := range t.Partitions {
			visit(&t.Partitions[i].ErrorCode, nil)
		}
	}
}

func clearOffsets(r *kmsg.OffsetFetchResponse) {
	for i := range r.Groups {
		r.Groups[i] = kmsg.OffsetFetchResponseGroup{Group: r.Groups[i].Group}
	}
	if r.Version > 1 {
		r.Topics = nil
	}
	for _, t := range r.Topics {
		for i := range t.Partitions {
			t.Partitions[i] = noOffset(t.Partitions[i].Partition)
		}
	}
}

// nameAdded names topics, as clients do, and transactions, as brokers do from version 4 on.
func nameAdded(q *kmsg.AddPartitionsToTxnRequest, r *kmsg.AddPartitionsToTxnResponse) {
	for _, t := range q.Topics {
		out := kmsg.AddPartitionsToTxnResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			out.Partitions = append(out.Partitions, kmsg.AddPartitionsToTxnResponseTopicPartition{Partition: p})
		}
		r.Topics = append(r.Topics, out)
	}
	for _, x := range q.Transactions {
		out := kmsg.AddPartitionsToTxnResponseTransaction{TransactionalID: x.TransactionalID}
		for _, t := range x.Topics {
			topic := kmsg.AddPartitionsToTxnResponseTransactionTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				part := kmsg.AddPartitionsToTxnResponseTransactionTopicPartition{Partition: p}
				topic.Partitions = append(topic.Partitions, part)
			}
			out.Topics = append(out.Topics, topic)
		}
		r.Transactions = append(r.Transactions, out)
	}
}

func addedParts(r *kmsg.AddPartitionsToTxnResponse, visit Visit) {
	for _, t := range r.Topics {
		for i := range t.Partitions {
			visit(&t.Partitions[i].ErrorCode, nil)
		}
	}
	for _, x := range r.Transactions {
		for _, t := range x.Topics {
			for i := range t.Partitions {
				visit(&t.Partitions[i].ErrorCode, nil)
			}
		}
	}
}

func nameMarkers(q *kmsg.WriteTxnMarkersRequest, r *kmsg.WriteTxnMarkersResponse) {
	for _, m := range q.Markers {
		out := kmsg.WriteTxnMarkersResponseMarker{ProducerID: m.ProducerID}
		for _, t := range m.Topics {
			topic := kmsg.WriteTxnMarkersResponseMarkerTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				part := kmsg.WriteTxnMarkersResponseMarkerTopicPartition{Partition: p}
				topic.Partitions = append(topic.Partitions, part)
			}
			out.Topics = append(out.Topics, topic)
		}
		r.Markers = append(r.Markers, out)
	}
}

func markersParts(r *kmsg.WriteTxnMarkersResponse, visit Visit) {
	for _, m := range r.Markers {
		for _, t := range m.Topics {
			for i := range t.Partitions {
				visit(&t.Partitions[i].ErrorCode, nil)
			}
		}
	}
}
