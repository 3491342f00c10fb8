package workload

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// forAdminProbes is the first of the PRNG streams of the admin probers.
const forAdminProbes = scenario.ForProbes + 0x60

// adminProber sends random requests that change the metadata. They can succeed only for the probers' own topics, users
// and groups, and for the guest's ACLs.
type adminProber struct {
	prober
	direct bool         // it connects to controller listeners
	img    *image.Image // the metadata of the node to which it sends the next request
}

// addAdminProbers adds the probers for requests that change the metadata.
func (c *Client) addAdminProbers() {
	for i, name := range []string{"pa", "pa" + guestName, "pc"} {
		p := &adminProber{direct: name == "pc",
			prober: prober{w: c.W, rng: scenario.Source(c.W.Opt.Seed, forAdminProbes+scenario.Purpose(i))}}
		if p.direct && c.W.Alone() {
			return
		}
		p.line = c.add(name, p)
		p.line.to = func() string {
			if p.direct {
				return cmp.Or(p.w.QuorumLeader(), scenario.Pick(&p.rng, p.w.Voters()...)).Address(true)
			}
			return scenario.Pick(&p.rng, c.W.Bootstrap()...)
		}
	}
}

func (p *adminProber) Poll(now Time) kmsg.Request {
	process := p.line.Ch.Node.P
	if p.busy || now < p.nextAt || p.w.Phase != cluster.PhaseSafety || process == nil || process.View.Image == nil {
		return nil
	}
	probes := uint64(probesPerRun)
	if p.w.Alone() { // a change of the metadata is cheap without replication
		probes *= 5
	}
	p.busy, p.nextAt = true, now+Time(p.rng.N(2*uint64(p.w.Opt.Safety)/probes))
	p.img = process.View.Image
	for {
		req := scenario.Pick(&p.rng, p.createTopics, p.createTopics, p.deleteTopics, p.createPartitions, p.elect,
			p.reassign, p.alterConfigs, p.alterConfigs, p.alterACLs, p.alterQuotas, p.alterCredentials, p.aboutCluster,
			p.aboutCluster, p.asBroker, p.asBroker)()
		if served, ok := api.Find(api.Table(p.direct), api.Key(req.Key())); ok {
			least := max(served.Min, req.GetVersion()) // a generator sets the lowest version that has its fields
			req.SetVersion(p.version(least, served.Max))
			return req
		}
	}
}

// mostly returns the first value in seven of eight cases, and otherwise one of the others.
func mostly[T any](p *adminProber, usual T, others ...T) T {
	if p.rng.IntN(8) > 0 {
		return usual
	}
	return scenario.Pick(&p.rng, others...)
}

// few returns one or two random values in most cases, and otherwise none or three.
func few[T any](p *adminProber, generate func() T) []T {
	list := []T{}
	for range mostly(p, 1+p.rng.IntN(2), 0, 3) {
		list = append(list, generate())
	}
	return list
}

const probedPrefix = "probed"

// own returns the name of a topic that the probers may change, or an invalid name.
func (p *adminProber) own() string {
	return mostly(p, probedPrefix+scenario.Pick(&p.rng, ".a", ".a", "-b", "-b", "_a"), "", "a b", "..")
}

func (p *adminProber) timeout() int32 { return mostly[int32](p, 1000, 0, 20) }

func (p *adminProber) partition() int32 { return mostly(p, int32(p.rng.IntN(2)), -1, 7) }

// replicas returns a list of brokers, which is invalid in some cases.
func (p *adminProber) replicas() []int32 {
	count := len(p.w.Bootstrap())
	var list []int32
	for b := range p.img.Brokers() {
		list = slices.Insert(list, p.rng.IntN(len(list)+1), int32(b.ID))
	}
	list = append([]int32{}, list[:min(len(list), 1+p.rng.IntN(min(count, 3)))]...)
	return mostly(p, list, []int32{}, []int32{99}, slices.Concat(list, list))
}

// property returns a property with a value, either of which may be invalid for the type of resource.
func (p *adminProber) property(kind kmsg.ConfigResourceType) (string, *string) {
	rows := [][]string{{"cleanup.policy", "compact", "delete", "delete,compact", "tidy"},
		{"retention.ms", "-1", " 900000000", "-2"}, {"flush.messages", "1", "5", "0"}, {"no.such", "1"},
		{"min.insync.replicas", "1", "1", "0"}, {"max.message.bytes", "5000", "4000000000", "x"},
		{"min.compaction.lag.ms", "0", "7000"}, {"max.compaction.lag.ms", "6000", "8000"},
		{"compression.type", "lz4", "brotli"}, {"compression.zstd.level", "1", "23"}}
	switch kind {
	case kmsg.ConfigResourceTypeBroker:
		rows = [][]string{{"compression.zstd.level", "1", "2", "23"}, {"compression.lz4.level", "8", "9"},
			scenario.Pick(&p.rng, []string{"log.dirs", "/x"}, []string{"no.such", "1"})}
	case kmsg.ConfigResourceTypeClientMetrics:
		rows = [][]string{{"metrics", "a", "b,c"}, {"interval.ms", "1000", "5", "x"}, {"no.such", "1"}}
	case kmsg.ConfigResourceTypeGroupConfig:
		rows = [][]string{{"share.isolation.level", "read_committed", "read_uncommitted", "x"}, {"no.such", "1"}}
	}
	row := scenario.Pick(&p.rng, rows...)
	return row[0], mostly(p, kmsg.StringPtr(scenario.Pick(&p.rng, append(row[1:], row[1])...)), nil, &row[1])
}

func (p *adminProber) createTopics() kmsg.Request {
	return &kmsg.CreateTopicsRequest{TimeoutMillis: p.timeout(), ValidateOnly: p.rng.IntN(4) == 0,
		Topics: few(p, func() kmsg.CreateTopicsRequestTopic {
			t := kmsg.CreateTopicsRequestTopic{Topic: mostly(p, p.own(), p.own(), p.own(), stream.MetadataName),
				NumPartitions:     mostly(p, int32(1+p.rng.IntN(2)), -1, 0, -2),
				ReplicationFactor: mostly(p, int16(min(len(p.w.Bootstrap()), 1+p.rng.IntN(3))), -1, 0, 9)}
			if p.rng.IntN(3) == 0 {
				t.NumPartitions, t.ReplicationFactor = mostly[int32](p, -1, 1), mostly[int16](p, -1, 1)
				for i := range int32(1 + p.rng.IntN(2)) {
					t.ReplicaAssignment = append(t.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{
						Partition: mostly(p, i, 0, 1), Replicas: p.replicas()})
				}
			}
			if name, value := p.property(kmsg.ConfigResourceTypeTopic); p.flag() {
				t.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: value}}
			}
			return t
		})}
}

func (p *adminProber) deleteTopics() kmsg.Request {
	req := &kmsg.DeleteTopicsRequest{TimeoutMillis: p.timeout(), TopicNames: few(p, p.own)}
	for _, name := range req.TopicNames {
		id := [16]byte{15: 9}
		if t, ok := cmp.Or(p.w.Newest, p.img).Topic(name); ok { // the broker may not know this topic yet
			id = t.ID
		}
		type topic = kmsg.DeleteTopicsRequestTopic
		req.Topics = append(req.Topics, mostly(p, scenario.Pick(&p.rng, topic{Topic: &name}, topic{TopicID: id}),
			topic{}, topic{Topic: &name, TopicID: id}))
	}
	return req
}

func (p *adminProber) createPartitions() kmsg.Request {
	return &kmsg.CreatePartitionsRequest{TimeoutMillis: p.timeout(), ValidateOnly: p.rng.IntN(4) == 0,
		Topics: few(p, func() kmsg.CreatePartitionsRequestTopic {
			t := kmsg.CreatePartitionsRequestTopic{Topic: p.own(), Count: int32(1 + p.rng.IntN(3))}
			if p.flag() {
				t.Assignment = few(p, func() kmsg.CreatePartitionsRequestTopicAssignment {
					return kmsg.CreatePartitionsRequestTopicAssignment{Replicas: p.replicas()}
				})
			}
			return t
		})}
}

func (p *adminProber) elect() kmsg.Request {
	return &kmsg.ElectLeadersRequest{TimeoutMillis: p.timeout(), ElectionType: mostly(p, int8(p.rng.IntN(2)), 2),
		Topics: few(p, func() kmsg.ElectLeadersRequestTopic {
			return kmsg.ElectLeadersRequestTopic{Topic: p.own(), Partitions: few(p, p.partition)}
		})}
}

func (p *adminProber) reassign() kmsg.Request {
	type partition = kmsg.AlterPartitionAssignmentsRequestTopicPartition
	return &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: p.timeout(),
		AllowReplicationFactorChange: mostly(p, true, false),
		Topics: few(p, func() kmsg.AlterPartitionAssignmentsRequestTopic {
			return kmsg.AlterPartitionAssignmentsRequestTopic{Topic: p.own(), Partitions: few(p, func() partition {
				return partition{Partition: p.partition(),
					Replicas: scenario.Pick(&p.rng, nil, p.replicas(), p.replicas())}
			})}
		})}
}

func (p *adminProber) alterConfigs() kmsg.Request {
	req, whole := &kmsg.IncrementalAlterConfigsRequest{ValidateOnly: p.rng.IntN(4) == 0}, &kmsg.AlterConfigsRequest{}
	req.Resources = few(p, func() kmsg.IncrementalAlterConfigsRequestResource {
		of := kmsg.IncrementalAlterConfigsRequestResource{ResourceName: p.own(),
			ResourceType: scenario.Pick[kmsg.ConfigResourceType](&p.rng, 2, 2, 2, 2, 4, 4, 16, 32, 64)}
		if of.ResourceType == kmsg.ConfigResourceTypeBroker {
			of.ResourceName = mostly(p, scenario.Pick(&p.rng, "", fmt.Sprint(p.line.Ch.Node.Self())), "1", "99", "x")
			whole.ValidateOnly = true // AlterConfigs would delete the properties of other workloads
		}
		replaced := kmsg.AlterConfigsRequestResource{ResourceType: of.ResourceType, ResourceName: of.ResourceName}
		of.Configs = few(p, func() kmsg.IncrementalAlterConfigsRequestResourceConfig {
			name, value := p.property(of.ResourceType)
			if of.ResourceType == kmsg.ConfigResourceTypeBroker && p.rng.IntN(6) == 0 {
				name, value, req.ValidateOnly = "min.insync.replicas", kmsg.StringPtr("1"), true
			}
			replaced.Configs = append(replaced.Configs,
				kmsg.AlterConfigsRequestResourceConfig{Name: name, Value: value})
			return kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: value,
				Op: mostly(p, scenario.Pick[kmsg.IncrementalAlterConfigOp](&p.rng, 0, 0, 0, 0, 1, 2, 3), 2, 3, 4)}
		})
		whole.Resources = append(whole.Resources, replaced)
		return of
	})
	return scenario.Pick[kmsg.Request](&p.rng, req, req, whole)
}

// alterACLs changes the guest's permissions on the cluster, and on the probers' topics and groups.
func (p *adminProber) alterACLs() kmsg.Request {
	acls := few(p, func() kmsg.CreateACLsRequestCreation {
		a := kmsg.CreateACLsRequestCreation{ResourceType: mostly[kmsg.ACLResourceType](p, 2, 3, 1),
			ResourceName: probedPrefix, ResourcePatternType: mostly[kmsg.ACLResourcePatternType](p, 4, 3, 2),
			Principal:      mostly(p, "User:"+guestName, "Group:"+claimedGroup, guestName),
			Host:           mostly(p, "*", "10.9.9.9", "10.9.0.0/16", "10.9.0.0/99", ""),
			Operation:      mostly(p, scenario.Pick[kmsg.ACLOperation](&p.rng, 2, 5, 6, 7, 8, 10, 11), 1),
			PermissionType: mostly[kmsg.ACLPermissionType](p, 3, 2, 2, 1)}
		if p.rng.IntN(3) == 0 && a.Operation != kmsg.ACLOperationAll { // the guest must not pass for a broker
			a.ResourceType, a.ResourceName, a.ResourcePatternType = 4, mostly(p, "kafka-cluster", "x"), 3
		}
		return a
	})
	if p.rng.IntN(4) > 0 {
		return &kmsg.CreateACLsRequest{Creations: acls}
	}
	req := &kmsg.DeleteACLsRequest{}
	for _, a := range acls {
		req.Filters = append(req.Filters, kmsg.DeleteACLsRequestFilter{ResourceName: &a.ResourceName,
			ResourceType:        scenario.Pick(&p.rng, a.ResourceType, 1),
			ResourcePatternType: scenario.Pick(&p.rng, a.ResourcePatternType, 1, 2),
			Principal:           p.optional(a.Principal), Host: p.optional(a.Host),
			Operation:      scenario.Pick(&p.rng, a.Operation, 1),
			PermissionType: scenario.Pick(&p.rng, a.PermissionType, 1)})
	}
	return req
}

// alterQuotas sets quotas that apply to no simulated client.
func (p *adminProber) alterQuotas() kmsg.Request {
	type entity = kmsg.AlterClientQuotasRequestEntryEntity
	return &kmsg.AlterClientQuotasRequest{ValidateOnly: p.rng.IntN(4) == 0,
		Entries: few(p, func() kmsg.AlterClientQuotasRequestEntry {
			return kmsg.AlterClientQuotasRequestEntry{Entity: few(p, func() entity {
				return entity{Type: mostly(p, scenario.Pick(&p.rng, "user", "client-id", "ip"), "rack"),
					Name: kmsg.StringPtr(mostly(p, "10.9.9.9", probedPrefix, ""))}
			}), Ops: few(p, func() kmsg.AlterClientQuotasRequestEntryOp {
				// The values are 1024, and in some cases 0, -1, 1.5 and 2^70.
				value := mostly[uint64](p, 1033<<52, 0, 3071<<52, 2047<<51, 1093<<52)
				return kmsg.AlterClientQuotasRequestEntryOp{Remove: p.rng.IntN(4) == 0,
					Value: math.Float64frombits(value),
					Key: mostly(p, scenario.Pick(&p.rng, "producer_byte_rate", "consumer_byte_rate",
						"controller_mutation_rate", "connection_creation_rate"), "no_such", "request_percentage")}
			})}
		})}
}

func (p *adminProber) alterCredentials() kmsg.Request {
	req := &kmsg.AlterUserSCRAMCredentialsRequest{}
	for _, name := range few(p, func() string { return mostly(p, scenario.Pick(&p.rng, guestName, tenantName), "") }) {
		if mechanism := mostly(p, int8(1+p.rng.IntN(2)), 0, 3); p.rng.IntN(3) == 0 {
			req.Deletions = append(req.Deletions,
				kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: name, Mechanism: mechanism})
		} else {
			req.Upsertions = append(req.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{Name: name,
				Mechanism: mechanism, Iterations: mostly(p, scenario.Pick[int32](&p.rng, 4096, 16384), 4095, 16385),
				Salt: []byte{byte(p.rng.IntN(9))}, SaltedPassword: []byte(name + "password")})
		}
	}
	return req
}

// aboutCluster returns a request about nodes or features that changes nothing.
func (p *adminProber) aboutCluster() kmsg.Request {
	rng, node := &p.rng, p.line.Ch.Node
	clusterID := mostly(p, &node.P.View.ClusterID, nil, kmsg.StringPtr("other"))
	switch rng.IntN(9) {
	case 0:
		return scenario.Pick[kmsg.Request](rng, &kmsg.UnregisterBrokerRequest{BrokerID: 99},
			&kmsg.UnregisterControllerRequest{ControllerID: 99})
	case 1:
		return &kmsg.ListConfigResourcesRequest{
			ResourceTypes: few(p, func() int8 { return mostly(p, int8(2<<rng.IntN(5)), 1) })}
	case 2:
		return &kmsg.ApiVersionsRequest{ClientSoftwareName: mostly(p, "prober", "", "a b", "a-"), ClusterID: clusterID,
			ClientSoftwareVersion: "1.0", NodeID: mostly(p, int32(node.Self()), -1, 99)}
	case 3, 4:
		return &kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{{
			Topic:      mostly(p, stream.MetadataName, "x"),
			Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{Partition: mostly[int32](p, 0, 1)}}}}}
	case 5: // version 0 cannot only validate
		return &kmsg.UpdateFeaturesRequest{TimeoutMillis: 1000,
			FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{
				Feature: image.MetadataVersion, UpgradeType: 1,
				MaxVersionLevel: p.img.Feature(image.MetadataVersion) - int16(rng.IntN(2))}}}
	case 6:
		voter := scenario.Pick(rng, p.w.Voters()...)
		if id := mostly(p, int32(voter.Self()), -1); !p.w.Alone() && p.w.Opt.Voters.First == 0 && p.flag() {
			return &kmsg.AddRaftVoterRequest{ClusterID: clusterID, TimeoutMillis: 100, VoterID: id,
				VoterDirectoryID: [16]byte{1},
				Listeners: []kmsg.AddRaftVoterRequestListener{{Name: cluster.ListenerName(true),
					Host: voter.Name, Port: 9093}}}
		} else if !p.w.Alone() {
			return &kmsg.RemoveRaftVoterRequest{ClusterID: clusterID, VoterID: id, VoterDirectoryID: [16]byte{1}}
		}
	}
	return &kmsg.UpdateFeaturesRequest{Version: 1, TimeoutMillis: 1000, ValidateOnly: true,
		FeatureUpdates: few(p, func() kmsg.UpdateFeaturesRequestFeatureUpdate {
			name := mostly(p, scenario.Pick(rng, image.MetadataVersion, image.EligibleLeaders, image.GroupVersion,
				image.TransactionVersion, image.ShareVersion), "no.such")
			return kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: name,
				UpgradeType:     mostly(p, int8(1+rng.IntN(2)), 0, 3),
				MaxVersionLevel: p.img.Feature(name) + mostly(p, int16(rng.IntN(3)-1), 100, -9)}
		})}
}

// asBroker returns a request that an outdated or foreign broker could send. The controller must always reject it.
func (p *adminProber) asBroker() kmsg.Request {
	rng, t := &p.rng, p.topic(p.img)
	id, epoch, index := int32(99), int64(0), int32(rng.IntN(max(len(t.Partitions), 1)))
	part := &image.Partition{}
	if len(t.Partitions) > 0 {
		part = t.Partitions[index]
	}
	if b, ok := p.img.Broker(mostly(p, part.Leader, 1, 2)); ok {
		id, epoch = int32(b.ID), b.Epoch
	}
	stale := scenario.Pick(rng, epoch-1, epoch+1<<20)
	switch rng.IntN(10) {
	case 0:
		return &kmsg.BrokerHeartbeatRequest{BrokerID: id, BrokerEpoch: stale, WantFence: true}
	case 1:
		return &kmsg.AllocateProducerIDsRequest{BrokerID: id, BrokerEpoch: stale}
	case 2:
		return &kmsg.AssignReplicasToDirsRequest{BrokerID: id, BrokerEpoch: stale}
	case 3:
		return &kmsg.BrokerRegistrationRequest{BrokerID: scenario.Pick(rng, id, 99), IncarnationID: [16]byte{1},
			ClusterID: mostly(p, p.w.Cluster, "other"), PreviousBrokerEpoch: -1, LogDirs: [][16]byte{{1}},
			Features: scenario.Pick(rng, nil, []kmsg.BrokerRegistrationRequestFeature{{Name: image.MetadataVersion,
				MinSupportedVersion: 1, MaxSupportedVersion: 1}})}
	}
	type member = kmsg.AlterPartitionRequestTopicPartitionNewEpochISR
	self, other := member{BrokerID: id, BrokerEpoch: epoch}, member{BrokerID: 99, BrokerEpoch: -1}
	for _, replica := range part.Replicas {
		if int32(replica) != id {
			other.BrokerID = int32(replica)
		}
	}
	proposal := kmsg.AlterPartitionRequestTopicPartition{Partition: index, LeaderEpoch: int32(part.LeaderEpoch),
		PartitionEpoch: part.PartitionEpoch, NewEpochISR: []member{self}}
	switch rng.IntN(9) { // each case makes the proposal invalid
	case 0:
		proposal.LeaderEpoch += scenario.Pick[int32](rng, -1, 1000)
	case 1:
		proposal.PartitionEpoch += scenario.Pick[int32](rng, -1, 1000)
	case 2:
		proposal.Partition = 50
	case 3:
		proposal.LeaderRecoveryState, proposal.NewEpochISR = 1, []member{self, other}
	case 4:
		proposal.NewEpochISR = scenario.Pick(rng, []member{self, self}, []member{other},
			[]member{self, {BrokerID: 99, BrokerEpoch: -1}})
	case 5:
		other.BrokerEpoch = stale + 1<<21
		proposal.NewEpochISR = []member{self, other}
	case 6:
		epoch = stale
	default: // the sender is not the leader
		if id, epoch = 99, 0; len(part.Replicas) > 1 {
			if b, ok := p.img.Broker(part.Replicas[rng.IntN(len(part.Replicas))]); ok && b.ID != part.Leader {
				id, epoch = int32(b.ID), b.Epoch
				proposal.NewEpochISR = []member{{BrokerID: id, BrokerEpoch: epoch}}
			}
		}
	}
	return &kmsg.AlterPartitionRequest{Version: 3, BrokerID: id, BrokerEpoch: epoch,
		Topics: []kmsg.AlterPartitionRequestTopic{{TopicID: t.ID,
			Partitions: []kmsg.AlterPartitionRequestTopicPartition{proposal}}}}
}
