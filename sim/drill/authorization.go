package drill

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/sim/scenario"
)

// If the cluster has an authorizer, the drill sends each valid request twice. The first attempt uses a "denied" user,
// which lacks one permission that the request needs. The second uses a "minimal" user, which has only the permissions
// that the request needs.

// permission is an operation on all resources of a type.
type permission struct {
	resource  kmsg.ACLResourceType
	operation kmsg.ACLOperation
}

const (
	onTopic       = kmsg.ACLResourceTypeTopic
	onGroup       = kmsg.ACLResourceTypeGroup
	onCluster     = kmsg.ACLResourceTypeCluster
	onTransaction = kmsg.ACLResourceTypeTransactionalId

	toRead     = kmsg.ACLOperationRead
	toWrite    = kmsg.ACLOperationWrite
	toDelete   = kmsg.ACLOperationDelete
	toAlter    = kmsg.ACLOperationAlter
	toDescribe = kmsg.ACLOperationDescribe
)

var denialCodes = map[kmsg.ACLResourceType]errcode.Code{onTopic: errcode.TopicAuthorizationFailed,
	onGroup: errcode.GroupAuthorizationFailed, onCluster: errcode.ClusterAuthorizationFailed,
	onTransaction: errcode.TxnIDAuthorizationFailed}

// requiredPermissions lists the permissions that Kafka requires for each request. It is independent of the broker's own
// table.
var requiredPermissions = map[kmsg.Key][]permission{
	kmsg.Produce:                 {{onTopic, toWrite}},
	kmsg.Fetch:                   {{onTopic, toRead}},
	kmsg.ListOffsets:             {{onTopic, toDescribe}},
	kmsg.Metadata:                {{onTopic, toDescribe}},
	kmsg.OffsetForLeaderEpoch:    {{onTopic, toDescribe}},
	kmsg.DescribeTopicPartitions: {{onTopic, toDescribe}},
	kmsg.DescribeProducers:       {{onTopic, toRead}},
	kmsg.DeleteRecords:           {{onTopic, toDelete}},
	kmsg.CreateTopics:            {{onTopic, kmsg.ACLOperationCreate}},
	kmsg.DeleteTopics:            {{onTopic, toDelete}},
	kmsg.CreatePartitions:        {{onTopic, toAlter}},
	kmsg.DescribeConfigs:         {{onTopic, kmsg.ACLOperationDescribeConfigs}},
	kmsg.AlterConfigs:            {{onTopic, kmsg.ACLOperationAlterConfigs}},
	kmsg.IncrementalAlterConfigs: {{onTopic, kmsg.ACLOperationAlterConfigs}},

	kmsg.FindCoordinator:        {{onGroup, toDescribe}},
	kmsg.JoinGroup:              {{onGroup, toRead}},
	kmsg.SyncGroup:              {{onGroup, toRead}},
	kmsg.Heartbeat:              {{onGroup, toRead}},
	kmsg.LeaveGroup:             {{onGroup, toRead}},
	kmsg.DescribeGroups:         {{onGroup, toDescribe}},
	kmsg.DeleteGroups:           {{onGroup, toDelete}},
	kmsg.OffsetCommit:           {{onGroup, toRead}, {onTopic, toRead}},
	kmsg.OffsetDelete:           {{onGroup, toDelete}, {onTopic, toRead}},
	kmsg.OffsetFetch:            {{onGroup, toDescribe}},
	kmsg.ConsumerGroupHeartbeat: {{onGroup, toRead}},
	kmsg.ConsumerGroupDescribe:  {{onGroup, toDescribe}},

	kmsg.InitProducerID:       {{onTransaction, toWrite}},
	kmsg.AddPartitionsToTxn:   {{onTransaction, toWrite}, {onTopic, toWrite}},
	kmsg.AddOffsetsToTxn:      {{onTransaction, toWrite}, {onGroup, toRead}},
	kmsg.TxnOffsetCommit:      {{onTransaction, toWrite}, {onGroup, toRead}, {onTopic, toRead}},
	kmsg.EndTxn:               {{onTransaction, toWrite}},
	kmsg.DescribeTransactions: {{onTransaction, toDescribe}},

	kmsg.AlterPartitionAssignments:    {{onCluster, toAlter}},
	kmsg.ListPartitionReassignments:   {{onCluster, toDescribe}},
	kmsg.AlterReplicaLogDirs:          {{onCluster, toAlter}},
	kmsg.AlterClientQuotas:            {{onCluster, kmsg.ACLOperationAlterConfigs}},
	kmsg.DescribeClientQuotas:         {{onCluster, kmsg.ACLOperationDescribeConfigs}},
	kmsg.AlterUserSCRAMCredentials:    {{onCluster, toAlter}},
	kmsg.DescribeUserSCRAMCredentials: {{onCluster, toDescribe}},
	kmsg.DescribeQuorum:               {{onCluster, toDescribe}},
	kmsg.UpdateFeatures:               {{onCluster, toAlter}},
}

// authorizedTypesPerDrill is the number of request types for which a drill creates users in a multi-node cluster, where
// ACLs take time to propagate. On a single node, the drill creates users for all types.
const authorizedTypesPerDrill = 8

func minimalUser(key kmsg.Key) string { return "only-" + key.Name() }
func deniedUser(key kmsg.Key) string  { return "not-" + key.Name() }

func (p permission) acl(user string, kind kmsg.ACLPermissionType) kmsg.CreateACLsRequestCreation {
	acl := kmsg.CreateACLsRequestCreation{ResourceType: p.resource, ResourceName: "drill-", Principal: "User:" + user,
		ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed, Host: "*", Operation: p.operation,
		PermissionType: kind}
	if p.resource == onCluster {
		acl.ResourceName, acl.ResourcePatternType = "kafka-cluster", kmsg.ACLResourcePatternTypeLiteral
	}
	return acl
}

// createUsers selects request types at random, and creates the ACLs of the denied user and the minimal user for each.
func (d *Drill) createUsers() {
	if !d.config().Authorizer {
		return
	}
	const allow, deny = kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny
	var keys []kmsg.Key
	for key := range requiredPermissions { // any order: sorted below
		keys = append(keys, key)
	}
	slices.Sort(keys)
	denied := map[kmsg.Key]permission{}
	for len(keys) > 0 && (d.w.Alone() || len(denied) < authorizedTypesPerDrill) {
		at := d.rng.IntN(len(keys))
		key := keys[at]
		keys, denied[key] = slices.Delete(keys, at, at+1), scenario.Pick(&d.rng, requiredPermissions[key]...)
		// Responses omit the topics that a user may not describe.
		acls := []kmsg.CreateACLsRequestCreation{denied[key].acl(deniedUser(key), deny),
			permission{onTopic, toDescribe}.acl(minimalUser(key), allow)}
		for _, p := range requiredPermissions[key] {
			acls = append(acls, p.acl(minimalUser(key), allow),
				permission{p.resource, kmsg.ACLOperationAll}.acl(deniedUser(key), allow))
		}
		acls = d.convertToGroupACLs(key, acls)
		d.do(step{to: d.anyBroker, req: &kmsg.CreateACLsRequest{Version: 1, Creations: acls}})
		d.awaitMetadata()
	}
	d.denied = denied
}

// authorize sends a valid request as the denied user, and returns the minimal user, as which the caller must send it
// next. For requests that have no such users, it returns "", which stands for the super user. Later checks detect it if
// the denied request had an effect.
func (d *Drill) authorize(s step) string {
	key := kmsg.Key(s.req.Key())
	lacking, guarded := d.denied[key]
	if !guarded || s.want != errcode.None || s.privileged || d.w.Now < d.stableAt {
		return ""
	}
	denial := step{to: s.to, req: s.req, keepVersion: true, user: deniedUser(key), want: denialCodes[lacking.resource],
		why: fmt.Sprintf("a user that is denied %v on the %v", lacking.operation, lacking.resource)}
	switch req := s.req.(type) {
	case *kmsg.InitProducerIDRequest:
		if req.TransactionalID == nil {
			return ""
		}
	case *kmsg.ProduceRequest:
		if req.TransactionID != nil {
			denial.user, denial.want = minimalUser(key), denialCodes[onTransaction]
			denial.why = "a user that has no ACL for the transactional ID"
			d.do(denial)
			return ""
		}
	}
	d.do(denial)
	return minimalUser(key)
}

// checkUsers creates, describes and deletes a SCRAM credential.
func checkUsers(d *Drill) {
	type request = kmsg.AlterUserSCRAMCredentialsRequest
	name, mechanism := d.newName(), int8(1+d.rng.IntN(2))
	upsert := func(name string, mechanism int8, iterations int32) *request {
		return &request{Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{Name: name, Mechanism: mechanism,
			Iterations: iterations, Salt: []byte("salt"), SaltedPassword: []byte("password")}}}
	}
	remove := &request{Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: name, Mechanism: mechanism}}}
	look := &kmsg.DescribeUserSCRAMCredentialsRequest{
		Users: []kmsg.DescribeUserSCRAMCredentialsRequestUser{{Name: name}}}
	twice := upsert(name, mechanism, 4096)
	twice.Upsertions = append(twice.Upsertions, twice.Upsertions...)
	d.expectErrors(d.anyBroker, []step{
		{why: "too few iterations", want: errcode.UnacceptableCredential, req: upsert(name, mechanism, 4095)},
		{why: "too many iterations", want: errcode.UnacceptableCredential, req: upsert(name, mechanism, 16385)},
		{why: "no user name", want: errcode.UnacceptableCredential, req: upsert("", mechanism, 4096)},
		{why: "an unknown mechanism", want: errcode.UnsupportedSaslMechanism, req: upsert(name, 3, 4096)},
		{why: "a repeated user", want: errcode.DuplicateResource, req: twice},
		{why: "an unknown user", want: errcode.ResourceNotFound, req: remove},
	})
	iterations := scenario.Pick[int32](&d.rng, 4096, 16384)
	d.changeMetadata(upsert(name, mechanism, iterations))
	found := call[*kmsg.DescribeUserSCRAMCredentialsResponse](d, d.anyBroker, look).Results[0].CredentialInfos
	d.expectEqual("credentials of a user", found, []kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo{{
		Mechanism: mechanism, Iterations: iterations}})
	d.changeMetadata(remove)
	d.expectError("a deleted user", errcode.ResourceNotFound, d.anyBroker, look)
}
