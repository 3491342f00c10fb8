package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
)

// Need is a right that a request takes on each resource of that kind that it names, or on the cluster. One of the rights in Any is enough.
type Need struct {
	When When
	Any  []Right
	Told Told
	Code errcode.Code // what who lacks the right is told; None where he is told nothing
}

// Right is an operation on a kind of resource.
type Right struct {
	Operation kmsg.ACLOperation
	On        kmsg.ACLResourceType
}

// Told says how much of a request fails.
type Told uint8

const (
	Whole  Told = iota // all of it
	Each               // the part that names the resource; the rest is served
	Filter             // the part is left out of the answer, and nobody learns that it exists
)

// When says which requests of a key have a need.
type When uint8

const (
	Always       When = iota
	AtController      // those at a listener of the controller, which have no other need
	Replicas          // those of a broker that copies, at a broker's listener: they have no other need
	Brokers           // those in a version that only brokers speak: they have no other need
	Unnamed           // those that ask for all there is, instead of the need that tells Each
	Others            // those, or their parts, that concern nothing that the other needs are about
	Creating          // those that make topics which they name and nobody has made
	Configs           // those whose answer tells the configs of a new topic
)

const (
	read            = kmsg.ACLOperationRead
	write           = kmsg.ACLOperationWrite
	create          = kmsg.ACLOperationCreate
	remove          = kmsg.ACLOperationDelete
	alter           = kmsg.ACLOperationAlter
	describe        = kmsg.ACLOperationDescribe
	clusterAction   = kmsg.ACLOperationClusterAction
	describeConfigs = kmsg.ACLOperationDescribeConfigs
	alterConfigs    = kmsg.ACLOperationAlterConfigs
	idempotentWrite = kmsg.ACLOperationIdempotentWrite
	createTokens    = kmsg.ACLOperationCreateTokens

	topic   = kmsg.ACLResourceTypeTopic
	group   = kmsg.ACLResourceTypeGroup
	cluster = kmsg.ACLResourceTypeCluster
	txn     = kmsg.ACLResourceTypeTransactionalId
	token   = kmsg.ACLResourceTypeDelegationToken
	owner   = kmsg.ACLResourceTypeUser

	noTopic   = errcode.TopicAuthorizationFailed
	noGroup   = errcode.GroupAuthorizationFailed
	noCluster = errcode.ClusterAuthorizationFailed
	noTxn     = errcode.TxnIDAuthorizationFailed
)

// Needs has a row for each request key, with Kafka's rules in Kafka's order; a row without a need is open to everybody. The keys that only kmsg names are not served yet.
var Needs = map[api.Key][]Need{
	api.Produce: {{Always, []Right{{write, txn}}, Whole, noTxn}, {Always, []Right{{write, topic}}, Each, noTopic}},
	api.Fetch: {{AtController, []Right{{clusterAction, cluster}}, Whole, noCluster}, {Replicas, []Right{{clusterAction, cluster}}, Each, noTopic},
		{Always, []Right{{read, topic}}, Each, noTopic}},
	api.ListOffsets: {{Always, []Right{{describe, topic}}, Each, noTopic}},
	api.Metadata: {{Unnamed, []Right{{describe, topic}}, Filter, errcode.None}, {Always, []Right{{describe, topic}}, Each, noTopic},
		{Creating, []Right{{create, cluster}, {create, topic}}, Each, noTopic}},
	api.OffsetForLeaderEpoch:    {{Always, []Right{{clusterAction, cluster}, {describe, topic}}, Each, noTopic}},
	api.DeleteRecords:           {{Always, []Right{{remove, topic}}, Each, noTopic}},
	api.DescribeProducers:       {{Always, []Right{{read, topic}}, Each, noTopic}},
	api.DescribeTopicPartitions: {{Unnamed, []Right{{describe, topic}}, Filter, errcode.None}, {Always, []Right{{describe, topic}}, Each, noTopic}},

	api.ApiVersions:                {},
	api.SASLHandshake:              {},
	api.SASLAuthenticate:           {},
	api.DescribeCluster:            {{AtController, []Right{{alter, cluster}}, Whole, noCluster}},
	api.DescribeLogDirs:            describesCluster,
	api.ListConfigResources:        {{Always, []Right{{describeConfigs, cluster}}, Whole, noCluster}},
	api.DescribeQuorum:             describesCluster,
	api.ListPartitionReassignments: describesCluster,
	api.AlterReplicaLogDirs:        {{Always, []Right{{alter, cluster}}, Each, noCluster}},

	api.CreateTopics:     {{Always, []Right{{create, cluster}, {create, topic}}, Each, noTopic}, {Configs, []Right{{describeConfigs, topic}}, Each, noTopic}},
	api.DeleteTopics:     {{Always, []Right{{remove, cluster}, {remove, topic}}, Each, noTopic}},
	api.CreatePartitions: {{Always, []Right{{alter, topic}}, Each, noTopic}},
	api.DescribeConfigs: {{Always, []Right{{describeConfigs, topic}}, Each, noTopic}, {Always, []Right{{describeConfigs, group}}, Each, noGroup},
		{Others, []Right{{describeConfigs, cluster}}, Each, noCluster}},
	api.AlterConfigs:            altersConfigs,
	api.IncrementalAlterConfigs: altersConfigs,
	api.ElectLeaders:            altersCluster,
	api.AlterReassignments:      altersCluster,
	api.UnregisterBroker:        altersCluster,
	api.UnregisterController:    altersCluster,
	api.UpdateFeatures:          altersCluster,
	api.AddRaftVoter:            altersCluster,
	api.RemoveRaftVoter:         altersCluster,

	api.DescribeACLs:         describesCluster,
	api.CreateACLs:           altersCluster,
	api.DeleteACLs:           altersCluster,
	api.DescribeClientQuotas: {{Always, []Right{{describeConfigs, cluster}}, Whole, noCluster}},
	api.AlterClientQuotas:    {{Always, []Right{{alterConfigs, cluster}}, Whole, noCluster}},
	api.DescribeUserSCRAM:    describesCluster,
	api.AlterUserSCRAM:       altersCluster,

	// Owners and renewers need no right, and nobody else renews or ends a token.
	api.CreateDelegationToken: {{Others, []Right{{createTokens, owner}}, Whole, errcode.TokenAuthorizationFailed}},
	api.RenewDelegationToken:  {},
	api.ExpireDelegationToken: {},
	api.DescribeDelegationToken: {{Others, []Right{{describe, token}}, Filter, errcode.None},
		{Others, []Right{{kmsg.ACLOperationDescribeTokens, owner}}, Filter, errcode.None}},

	api.FindCoordinator: {{Always, []Right{{describe, group}}, Each, noGroup}, {Always, []Right{{describe, txn}}, Each, noTxn},
		{Others, []Right{{clusterAction, cluster}}, Whole, noCluster}}, // share partitions
	api.JoinGroup:    {{Always, []Right{{read, group}}, Whole, noGroup}},
	api.SyncGroup:    {{Always, []Right{{read, group}}, Whole, noGroup}},
	api.Heartbeat:    {{Always, []Right{{read, group}}, Whole, noGroup}},
	api.LeaveGroup:   {{Always, []Right{{read, group}}, Whole, noGroup}},
	api.OffsetCommit: {{Always, []Right{{read, group}}, Whole, noGroup}, {Always, []Right{{read, topic}}, Each, noTopic}},
	api.OffsetFetch: {{Always, []Right{{describe, group}}, Each, noGroup}, {Unnamed, []Right{{describe, topic}}, Filter, errcode.None},
		{Always, []Right{{describe, topic}}, Each, noTopic}},
	api.OffsetDelete:   {{Always, []Right{{remove, group}}, Whole, noGroup}, {Always, []Right{{read, topic}}, Each, noTopic}},
	api.DescribeGroups: {{Always, []Right{{describe, group}}, Each, noGroup}},
	api.DeleteGroups:   {{Always, []Right{{remove, group}}, Each, noGroup}},
	api.ListGroups:     {{Always, []Right{{describe, cluster}, {describe, group}}, Filter, errcode.None}},
	// Topics of a pattern are not named: a member gets those that it may describe.
	api.ConsumerGroupHeartbeat: {{Always, []Right{{read, group}}, Whole, noGroup}, {Unnamed, []Right{{describe, topic}}, Filter, errcode.None},
		{Always, []Right{{describe, topic}}, Whole, noTopic}},
	api.ConsumerGroupDescribe: {{Always, []Right{{describe, group}}, Each, noGroup}, {Always, []Right{{describe, topic}}, Each, noTopic}},

	api.InitProducerID: {{Always, []Right{{write, txn}}, Whole, noTxn}, {Others, []Right{{idempotentWrite, cluster}, {write, topic}}, Whole, noCluster}}, // any topic
	api.AddPartitionsToTxn: {{Brokers, []Right{{clusterAction, cluster}}, Whole, noCluster}, {Always, []Right{{write, txn}}, Whole, noTxn},
		{Always, []Right{{write, topic}}, Each, noTopic}},
	api.AddOffsetsToTxn: {{Always, []Right{{write, txn}}, Whole, noTxn}, {Always, []Right{{read, group}}, Whole, noGroup}},
	api.EndTxn:          {{Always, []Right{{write, txn}}, Whole, noTxn}},
	api.TxnOffsetCommit: {{Always, []Right{{write, txn}}, Whole, noTxn}, {Always, []Right{{read, group}}, Whole, noGroup}, {Always, []Right{{read, topic}}, Each, noTopic}},
	api.WriteTxnMarkers: {{Always, []Right{{alter, cluster}, {clusterAction, cluster}}, Whole, noCluster}},
	// Topics of a transaction are not named.
	api.DescribeTransactions: {{Always, []Right{{describe, txn}}, Each, noTxn}, {Unnamed, []Right{{describe, topic}}, Filter, errcode.None}},
	api.ListTransactions:     {{Always, []Right{{describe, txn}}, Filter, errcode.None}},

	api.Vote:                   ofNodes,
	api.BeginQuorumEpoch:       ofNodes,
	api.EndQuorumEpoch:         ofNodes,
	api.FetchSnapshot:          ofNodes,
	api.AlterPartition:         ofNodes,
	api.BrokerRegistration:     ofNodes,
	api.BrokerHeartbeat:        ofNodes,
	api.AllocateProducerIDs:    ofNodes,
	api.ControllerRegistration: ofNodes,
	api.AssignReplicasToDirs:   ofNodes,
	api.Envelope:               ofNodes,
	api.UpdateRaftVoter:        ofNodes,
}

var (
	describesCluster = []Need{{Always, []Right{{describe, cluster}}, Whole, noCluster}}
	altersCluster    = []Need{{Always, []Right{{alter, cluster}}, Whole, noCluster}}
	ofNodes          = []Need{{Always, []Right{{clusterAction, cluster}}, Whole, noCluster}}
	altersConfigs    = []Need{{Always, []Right{{alterConfigs, topic}}, Each, noTopic}, {Always, []Right{{alterConfigs, group}}, Each, noGroup},
		{Others, []Right{{alterConfigs, cluster}}, Each, noCluster}}
)
