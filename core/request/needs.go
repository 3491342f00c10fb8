package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// Need is a permission that a request requires on the cluster, or on each resource of that type
// that it names. One of the rights in Any is enough.
type Need struct {
	When When
	Any  []Right
	Told Told
	Code errcode.Code // the error for a client that lacks it; None for Filter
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
