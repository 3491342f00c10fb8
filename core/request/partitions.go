package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/stream"
)

// partitionSpecs are the requests that read or write the logs of partitions.
var partitionSpecs = []*Spec{
	&produceSpec, &fetchSpec, &listOffsetsSpec, &offsetForLeaderEpochSpec, &deleteRecordsSpec, &describeProducersSpec,
}

var produceSpec = Spec{
	Key: api.Produce,
	Shape: Shape{Text().OrNull(0), Fixed(2), Fixed(4),
		Array(Text().Until(12), Fixed(16).Since(13), Array(Fixed(4), Bytes()))},
	Needs: []Need{
		{Always, []Right{{write, txn}}, Whole, txnDenied},
		{Always, []Right{{write, topic}}, Each, topicDenied},
	},
	OwnDecoder: true,
}

var fetchSpec = Spec{
	Key: api.Fetch,
	Shape: Shape{Fixed(4).Until(14), Fixed(13), Fixed(8).Since(7),
		Array(Text().Until(12), Fixed(16).Since(13),
			Array(Fixed(4), Fixed(4).Since(9), Fixed(8), Fixed(4).Since(12), Fixed(8).Since(5), Fixed(4))),
		Array(Text().Until(12), Fixed(16).Since(13), List(Fixed(4))).Since(7), Text().Since(11)},
	Needs: []Need{
		{AtController, []Right{{clusterAction, cluster}}, Whole, clusterDenied},
		{Replicas, []Right{{clusterAction, cluster}}, Each, topicDenied},
		{Always, []Right{{read, topic}}, Each, topicDenied},
	},
	OwnDecoder: true,
}

var listOffsetsSpec = Spec{
	Key:        api.ListOffsets,
	FromBroker: listOffsetsSender,
	Shape: Shape{Fixed(4), Fixed(1).Since(2), Array(Text(), Array(Fixed(4), Fixed(4).Since(4), Fixed(8))),
		Fixed(4).Since(10)},
	Needs:     []Need{{Always, []Right{{describe, topic}}, Each, topicDenied}},
	Authorize: authorizeListOffsets,
	Errors: errorPerItem(
		func(q *kmsg.ListOffsetsRequest, r *kmsg.ListOffsetsResponse) {
			for _, t := range q.Topics {
				out := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions, kmsg.ListOffsetsResponseTopicPartition{
						Partition: p.Partition, Timestamp: -1, Offset: -1, LeaderEpoch: -1,
					})
				}
				r.Topics = append(r.Topics, out)
			}
		},
		func(r *kmsg.ListOffsetsResponse, visit Visit) {
			for _, t := range r.Topics {
				for i := range t.Partitions {
					visit(&t.Partitions[i].ErrorCode, nil)
				}
			}
		}, nil),
}

func authorizeListOffsets(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req, n := r.(*kmsg.ListOffsetsRequest), s.need(Always, topic)
	rest := *req
	req.Topics, rest.Topics = splitAllowed(req.Topics, func(t *kmsg.ListOffsetsRequestTopic) bool {
		return j.permits(n, t.Topic)
	})
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.ListOffsetsResponse)
		resp.Topics = append(resp.Topics, s.reject(&rest, n.Code).(*kmsg.ListOffsetsResponse).Topics...)
	}
}

var offsetForLeaderEpochSpec = Spec{
	Key:        api.OffsetForLeaderEpoch,
	FromBroker: senderFromReplicaID(func(q *kmsg.OffsetForLeaderEpochRequest) int32 { return q.ReplicaID }),
	Shape:      Shape{Fixed(4).Since(3), Array(Text(), Array(Fixed(4), Fixed(4), Fixed(4)))},
	Needs:      []Need{{Always, []Right{{clusterAction, cluster}, {describe, topic}}, Each, topicDenied}},
	Authorize:  authorizeOffsetForLeaderEpoch,
	Errors: errorPerItem(
		func(q *kmsg.OffsetForLeaderEpochRequest, r *kmsg.OffsetForLeaderEpochResponse) {
			for _, t := range q.Topics {
				out := kmsg.OffsetForLeaderEpochResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions, kmsg.OffsetForLeaderEpochResponseTopicPartition{
						Partition: p.Partition, LeaderEpoch: -1, EndOffset: -1,
					})
				}
				r.Topics = append(r.Topics, out)
			}
		},
		func(r *kmsg.OffsetForLeaderEpochResponse, visit Visit) {
			for _, t := range r.Topics {
				for i := range t.Partitions {
					visit(&t.Partitions[i].ErrorCode, nil)
				}
			}
		}, nil),
}

func authorizeOffsetForLeaderEpoch(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req, n := r.(*kmsg.OffsetForLeaderEpochRequest), s.need(Always, topic)
	rest := *req
	req.Topics, rest.Topics = splitAllowed(req.Topics, func(t *kmsg.OffsetForLeaderEpochRequestTopic) bool {
		return j.permits(n, t.Topic)
	})
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.OffsetForLeaderEpochResponse)
		resp.Topics = append(resp.Topics, s.reject(&rest, n.Code).(*kmsg.OffsetForLeaderEpochResponse).Topics...)
	}
}

var deleteRecordsSpec = Spec{
	Key:       api.DeleteRecords,
	Shape:     Shape{Array(Text(), Array(Fixed(4), Fixed(8))), Fixed(4)},
	Needs:     []Need{{Always, []Right{{remove, topic}}, Each, topicDenied}},
	Authorize: authorizeDeleteRecords,
	Errors: errorPerItem(
		func(q *kmsg.DeleteRecordsRequest, r *kmsg.DeleteRecordsResponse) {
			for _, t := range q.Topics {
				out := kmsg.DeleteRecordsResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions, kmsg.DeleteRecordsResponseTopicPartition{
						Partition: p.Partition, LowWatermark: -1,
					})
				}
				r.Topics = append(r.Topics, out)
			}
		},
		func(r *kmsg.DeleteRecordsResponse, visit Visit) {
			for _, t := range r.Topics {
				for i := range t.Partitions {
					visit(&t.Partitions[i].ErrorCode, nil)
				}
			}
		}, nil),
	Audit: &Audit{
		Resources: auditResources(func(a *Act, q *kmsg.DeleteRecordsRequest) {
			for _, t := range q.Topics {
				a.addResource(t.Topic)
			}
		}),
	},
}

func authorizeDeleteRecords(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req, n := r.(*kmsg.DeleteRecordsRequest), s.need(Always, topic)
	rest := *req
	req.Topics, rest.Topics = splitAllowed(req.Topics, func(t *kmsg.DeleteRecordsRequestTopic) bool {
		return j.permits(n, t.Topic)
	})
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DeleteRecordsResponse)
		resp.Topics = append(resp.Topics, s.reject(&rest, n.Code).(*kmsg.DeleteRecordsResponse).Topics...)
	}
}

var describeProducersSpec = Spec{
	Key:       api.DescribeProducers,
	Shape:     Shape{Array(Text(), List(Fixed(4)))},
	Needs:     []Need{{Always, []Right{{read, topic}}, Each, topicDenied}},
	Authorize: authorizeDescribeProducers,
	Errors: errorPerItem(
		func(q *kmsg.DescribeProducersRequest, r *kmsg.DescribeProducersResponse) {
			for _, t := range q.Topics {
				out := kmsg.DescribeProducersResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					out.Partitions = append(out.Partitions, kmsg.DescribeProducersResponseTopicPartition{
						Partition: p,
					})
				}
				r.Topics = append(r.Topics, out)
			}
		},
		func(r *kmsg.DescribeProducersResponse, visit Visit) {
			for _, t := range r.Topics {
				for i := range t.Partitions {
					visit(&t.Partitions[i].ErrorCode, nil)
				}
			}
		}, nil),
}

func authorizeDescribeProducers(j *Judge, s *Spec, r kmsg.Request) (kmsg.Response, After) {
	req, n := r.(*kmsg.DescribeProducersRequest), s.need(Always, topic)
	rest := *req
	req.Topics, rest.Topics = splitAllowed(req.Topics, func(t *kmsg.DescribeProducersRequestTopic) bool {
		invalid := config.CheckTopicName(t.Topic) != nil && t.Topic != stream.MetadataName
		return invalid || j.permits(n, t.Topic) // an invalid name is reported first
	})
	return nil, func(r kmsg.Response) {
		resp := r.(*kmsg.DescribeProducersResponse)
		resp.Topics = append(resp.Topics, s.reject(&rest, n.Code).(*kmsg.DescribeProducersResponse).Topics...)
	}
}

// senderFromReplicaID returns the Spec.FromBroker function for a request with a replica ID field. A follower sets that
// field to its broker ID, and a client sets it to a negative number.
func senderFromReplicaID[Q kmsg.Request](replicaID func(Q) int32) func(kmsg.Request) (record.NodeID, bool) {
	return func(q kmsg.Request) (record.NodeID, bool) {
		id := replicaID(q.(Q))
		return record.NodeID(id), id >= 0
	}
}

// TagShareLag is an empty tagged field that marks a ListOffsets request with which a group coordinator computes a share
// group's lag. A client quota must not throttle that request, because transaction markers share its connection.
const TagShareLag uint32 = 10_090

func listOffsetsSender(req kmsg.Request) (record.NodeID, bool) {
	q := req.(*kmsg.ListOffsetsRequest)
	if _, tagged := api.Tagged(&q.UnknownTags, TagShareLag); tagged {
		return record.NoNode, true
	}
	return record.NodeID(q.ReplicaID), q.ReplicaID >= 0
}
