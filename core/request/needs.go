package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// Need is a permission that a request requires, either on the cluster or on each resource of one type that the request
// names. The client must have at least one of the permissions in Any.
type Need struct {
	When When
	Any  []Right
	Told Told
	Code errcode.Code // the error for a client that lacks the permission; None if Told is Filter
}

// Right is a permission: an operation on a resource type.
type Right struct {
	Operation kmsg.ACLOperation
	On        kmsg.ACLResourceType
}

// Told determines how a missing permission is reported to the client.
type Told uint8

const (
	Whole  Told = iota // the whole request fails
	Each               // the part for that resource fails, and the rest is served
	Filter             // the resource is omitted from the response, which hides its existence
)

// When selects the requests of an API key to which a Need applies.
type When uint8

const (
	Always       When = iota
	AtController      // requests on a controller listener; no other Need applies
	Replicas          // replica fetches on a broker listener; no other Need applies
	Brokers           // versions that only brokers send; no other Need applies
	Unnamed           // requests that name no resources and so ask for all; applies instead of the Need with Each
	Others            // requests or parts that no other Need covers
	Creating          // requests that automatically create missing topics
	Configs           // responses that include the configuration of a new topic
	Tables            // requests that give a topic an Iceberg table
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

	topicDenied   = errcode.TopicAuthorizationFailed
	groupDenied   = errcode.GroupAuthorizationFailed
	clusterDenied = errcode.ClusterAuthorizationFailed
	txnDenied     = errcode.TxnIDAuthorizationFailed
)

// These are the permission requirements that several requests share.
var (
	public           = []Need{} // every client may send the request
	describesCluster = []Need{{Always, []Right{{describe, cluster}}, Whole, clusterDenied}}
	altersCluster    = []Need{{Always, []Right{{alter, cluster}}, Whole, clusterDenied}}
	// Only the nodes of the cluster send these requests.
	nodesOnly     = []Need{{Always, []Right{{clusterAction, cluster}}, Whole, clusterDenied}}
	altersConfigs = []Need{{Always, []Right{{alterConfigs, topic}}, Each, topicDenied},
		{Always, []Right{{alterConfigs, group}}, Each, groupDenied},
		{Others, []Right{{alterConfigs, cluster}}, Each, clusterDenied}, enablesTable}
	enablesTable = Need{Tables, []Right{{read, topic}}, Each, topicDenied}
)

// need returns the first Need of the Spec that has the given condition and resource type.
func (s *Spec) need(when When, on kmsg.ACLResourceType) *Need {
	for i := range s.Needs {
		if n := &s.Needs[i]; n.When == when && n.Any[len(n.Any)-1].On == on {
			return n
		}
	}
	panic("invariant: authorization checked a permission that is not declared for this API key")
}
