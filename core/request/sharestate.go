package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
)

// shareStateSpecs are the requests that brokers send to share coordinators.
var shareStateSpecs = []*Spec{initializeStateSpec, readStateSpec, writeStateSpec, deleteStateSpec, summaryStateSpec}

type (
	initRequest   = kmsg.InitializeShareGroupStateRequest
	initTopic     = kmsg.InitializeShareGroupStateRequestTopic
	initPartition = kmsg.InitializeShareGroupStateRequestTopicPartition
	initResponse  = kmsg.InitializeShareGroupStateResponse
	initResults   = kmsg.InitializeShareGroupStateResponseTopic
	initResult    = kmsg.InitializeShareGroupStateResponseTopicPartition
)

var initializeStateSpec = makeStateSpec(api.InitializeShareGroupState,
	Shape{Fixed(4), Fixed(4), Fixed(8)},
	stateRequestOf(
		func(q *initRequest) (string, *[]initTopic) { return q.GroupID, &q.Topics },
		func(t *initTopic) (*[16]byte, *[]initPartition) { return &t.TopicID, &t.Partitions },
		func(p *initPartition) int32 { return p.Partition }),
	stateResponseOf(
		func(r *initResponse) *[]initResults { return &r.Topics },
		func(t *initResults) (*[16]byte, *[]initResult) { return &t.TopicID, &t.Partitions },
		func(p *initResult) (*int32, *int16, **string) { return &p.Partition, &p.ErrorCode, &p.ErrorMessage }))

type (
	readRequest   = kmsg.ReadShareGroupStateRequest
	readTopic     = kmsg.ReadShareGroupStateRequestTopic
	readPartition = kmsg.ReadShareGroupStateRequestTopicPartition
	readResponse  = kmsg.ReadShareGroupStateResponse
	readResults   = kmsg.ReadShareGroupStateResponseTopic
	readResult    = kmsg.ReadShareGroupStateResponseTopicPartition
)

var readStateSpec = makeStateSpec(api.ReadShareGroupState,
	Shape{Fixed(4), Fixed(4)},
	stateRequestOf(
		func(q *readRequest) (string, *[]readTopic) { return q.GroupID, &q.Topics },
		func(t *readTopic) (*[16]byte, *[]readPartition) { return &t.TopicID, &t.Partitions },
		func(p *readPartition) int32 { return p.Partition }),
	stateResponseOf(
		func(r *readResponse) *[]readResults { return &r.Topics },
		func(t *readResults) (*[16]byte, *[]readResult) { return &t.TopicID, &t.Partitions },
		func(p *readResult) (*int32, *int16, **string) { return &p.Partition, &p.ErrorCode, &p.ErrorMessage }))

type (
	writeRequest   = kmsg.WriteShareGroupStateRequest
	writeTopic     = kmsg.WriteShareGroupStateRequestTopic
	writePartition = kmsg.WriteShareGroupStateRequestTopicPartition
	writeResponse  = kmsg.WriteShareGroupStateResponse
	writeResults   = kmsg.WriteShareGroupStateResponseTopic
	writeResult    = kmsg.WriteShareGroupStateResponseTopicPartition
)

var writeStateSpec = makeStateSpec(api.WriteShareGroupState,
	Shape{Fixed(4), Fixed(4), Fixed(4), Fixed(8), Fixed(4).Since(1), Array(Fixed(8), Fixed(8), Fixed(1), Fixed(2))},
	stateRequestOf(
		func(q *writeRequest) (string, *[]writeTopic) { return q.GroupID, &q.Topics },
		func(t *writeTopic) (*[16]byte, *[]writePartition) { return &t.TopicID, &t.Partitions },
		func(p *writePartition) int32 { return p.Partition }),
	stateResponseOf(
		func(r *writeResponse) *[]writeResults { return &r.Topics },
		func(t *writeResults) (*[16]byte, *[]writeResult) { return &t.TopicID, &t.Partitions },
		func(p *writeResult) (*int32, *int16, **string) { return &p.Partition, &p.ErrorCode, &p.ErrorMessage }))

type (
	deleteRequest   = kmsg.DeleteShareGroupStateRequest
	deleteTopic     = kmsg.DeleteShareGroupStateRequestTopic
	deletePartition = kmsg.DeleteShareGroupStateRequestTopicPartition
	deleteResponse  = kmsg.DeleteShareGroupStateResponse
	deleteResults   = kmsg.DeleteShareGroupStateResponseTopic
	deleteResult    = kmsg.DeleteShareGroupStateResponseTopicPartition
)

var deleteStateSpec = makeStateSpec(api.DeleteShareGroupState,
	Shape{Fixed(4)},
	stateRequestOf(
		func(q *deleteRequest) (string, *[]deleteTopic) { return q.GroupID, &q.Topics },
		func(t *deleteTopic) (*[16]byte, *[]deletePartition) { return &t.TopicID, &t.Partitions },
		func(p *deletePartition) int32 { return p.Partition }),
	stateResponseOf(
		func(r *deleteResponse) *[]deleteResults { return &r.Topics },
		func(t *deleteResults) (*[16]byte, *[]deleteResult) { return &t.TopicID, &t.Partitions },
		func(p *deleteResult) (*int32, *int16, **string) { return &p.Partition, &p.ErrorCode, &p.ErrorMessage }))

type (
	summaryRequest   = kmsg.ReadShareGroupStateSummaryRequest
	summaryTopic     = kmsg.ReadShareGroupStateSummaryRequestTopic
	summaryPartition = kmsg.ReadShareGroupStateSummaryRequestTopicPartition
	summaryResponse  = kmsg.ReadShareGroupStateSummaryResponse
	summaryResults   = kmsg.ReadShareGroupStateSummaryResponseTopic
	summaryResult    = kmsg.ReadShareGroupStateSummaryResponseTopicPartition
)

var summaryStateSpec = makeStateSpec(api.ReadShareGroupStateSummary,
	Shape{Fixed(4), Fixed(4)},
	stateRequestOf(
		func(q *summaryRequest) (string, *[]summaryTopic) { return q.GroupID, &q.Topics },
		func(t *summaryTopic) (*[16]byte, *[]summaryPartition) { return &t.TopicID, &t.Partitions },
		func(p *summaryPartition) int32 { return p.Partition }),
	stateResponseOf(
		func(r *summaryResponse) *[]summaryResults { return &r.Topics },
		func(t *summaryResults) (*[16]byte, *[]summaryResult) { return &t.TopicID, &t.Partitions },
		func(p *summaryResult) (*int32, *int16, **string) { return &p.Partition, &p.ErrorCode, &p.ErrorMessage }))
