package model

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
)

// AdminState is the model's state of requests that change the metadata.
type AdminState struct {
	Decisions *DecisionLog      // of the whole cluster
	Static    map[string]string // the broker's own configuration

	// AwaitedBrokers counts the voters that have yet to register as brokers. It may be nil.
	AwaitedBrokers func(*image.Image) int
}

func adminSpec(key kmsg.Key) spec {
	switch key {
	case kmsg.ApiVersions:
		return spec{expect: (*view).apiVersions}
	case kmsg.ListConfigResources:
		return spec{expect: (*view).listConfigResources}
	}
	if controllerRule(key) == nil {
		return spec{}
	}
	s := spec{expect: (*view).matchDecision, forwarded: true,
		begin: func(x *Exchange) { x.began = x.broker.Admin.Decisions.end() }}
	switch key {
	case kmsg.CreateACLs, kmsg.DeleteACLs:
		s.ordered = []string{"Results"}
	case kmsg.BrokerHeartbeat:
		s.unchecked = [][2]string{{"UnknownTags", "the oracle full checks the effect of Odradek's fields"}}
	case kmsg.DescribeQuorum:
		const progress = "the model does not follow the fetches of the metadata log"
		s.unchecked = [][2]string{{"LastFetchTimestamp", progress}, {"LastCaughtUpTimestamp", progress},
			{"Observers", progress}, {"UnknownTags", "Odradek reports why a voter cannot lead"},
			{"Listeners", "the model does not know the addresses of the controllers"}}
	}
	return s
}

// controllerRule returns the model of a request that the controller decides, or nil.
func controllerRule(key kmsg.Key) func(*ruling) kmsg.Response {
	switch key {
	case kmsg.CreateTopics:
		return (*ruling).createTopics
	case kmsg.DeleteTopics:
		return (*ruling).deleteTopics
	case kmsg.CreatePartitions:
		return (*ruling).createPartitions
	case kmsg.ElectLeaders:
		return (*ruling).electLeaders
	case kmsg.AlterPartitionAssignments:
		return (*ruling).alterReassignments
	case kmsg.ListPartitionReassignments:
		return (*ruling).listReassignments
	case kmsg.AlterConfigs:
		return (*ruling).replaceConfigs
	case kmsg.IncrementalAlterConfigs:
		return (*ruling).alterConfigs
	case kmsg.CreateACLs:
		return (*ruling).createACLs
	case kmsg.DeleteACLs:
		return (*ruling).deleteACLs
	case kmsg.AlterClientQuotas:
		return (*ruling).alterQuotas
	case kmsg.AlterUserSCRAMCredentials:
		return (*ruling).alterCredentials
	case kmsg.UpdateFeatures:
		return (*ruling).updateFeatures
	case kmsg.UnregisterBroker:
		return (*ruling).unregisterBroker
	case kmsg.UnregisterController:
		return (*ruling).unregisterController
	case kmsg.DescribeQuorum:
		return (*ruling).describeQuorum
	case kmsg.AddRaftVoter:
		return (*ruling).addVoter
	case kmsg.RemoveRaftVoter:
		return (*ruling).removeVoter
	}
	return nodeRule(key)
}

// nodeRule returns the model of a request that brokers send to the controller, or nil.
func nodeRule(key kmsg.Key) func(*ruling) kmsg.Response {
	switch key {
	case kmsg.BrokerRegistration:
		return (*ruling).registerBroker
	case kmsg.BrokerHeartbeat:
		return (*ruling).brokerHeartbeat
	case kmsg.AlterPartition:
		return (*ruling).alterPartition
	case kmsg.AllocateProducerIDs:
		return (*ruling).allocateProducerIDs
	case kmsg.AssignReplicasToDirs:
		return (*ruling).assignDirectories
	}
	return nil
}
