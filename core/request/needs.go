package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// Need is a permission that a request requires on the cluster, or on each resource of that type that it names. One of
// the permissions in Any is enough.
type Need struct {
	When When
	Any  []Right
	Told Told
	Code errcode.Code // the error for a client that lacks it; None for Filter
}

// Right is a permission: an operation on a resource type.
type Right struct {
	Operation kmsg.ACLOperation
	On        kmsg.ACLResourceType
}

// Told determines how much of a request fails if a permission is missing.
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
	Unnamed           // requests for all resources; replaces the Need with Each
	Others            // requests or parts that no other Need covers
	Creating          // requests that automatically create missing topics
	Configs           // responses that include the configuration of a new topic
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

// Needs that several requests share.
var (
	public           = []Need{} // every client may send the request
	describesCluster = []Need{{Always, []Right{{describe, cluster}}, Whole, noCluster}}
	altersCluster    = []Need{{Always, []Right{{alter, cluster}}, Whole, noCluster}}
	ofNodes          = []Need{{Always, []Right{{clusterAction, cluster}}, Whole, noCluster}}
	altersConfigs    = []Need{{Always, []Right{{alterConfigs, topic}}, Each, noTopic},
		{Always, []Right{{alterConfigs, group}}, Each, noGroup},
		{Others, []Right{{alterConfigs, cluster}}, Each, noCluster}}
)

// need returns the first need that applies in the given case to the given resource type.
func (s *Spec) need(when When, on kmsg.ACLResourceType) *Need {
	for i := range s.Needs {
		if n := &s.Needs[i]; n.When == when && n.Any[len(n.Any)-1].On == on {
			return n
		}
	}
	panic("invariant: authorization checked a permission that is not declared for this API key")
}
