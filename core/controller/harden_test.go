package controller

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
)

// When a topic starts to require fsync, a broker may not have applied the change or flushed its records yet. Until the
// leader confirms the flush, that broker must not lead after a power loss, even after a controller failover.
func TestUnflushedReplicaIsNotEligibleAfterPowerLoss(t *testing.T) {
	for _, c := range []struct {
		name      string
		leader    bool
		confirmed bool
		previous  int64 // the previous broker epoch that broker 2 reports; only 5 means a clean shutdown
		elr       []record.NodeID
	}{
		{"power loss", true, false, -1, nil},
		{"power loss after confirmation", true, true, -1, []record.NodeID{2}},
		{"clean shutdown", true, false, 5, []record.NodeID{2}},
		{"power loss, no leader", false, false, -1, []record.NodeID{1}},
		{"clean shutdown, no leader", false, false, 5, []record.NodeID{1, 2}},
	} {
		often, each, min := "1000", "1", "2"
		s := state(t)
		img := replay(t, image.Empty(), []image.Record{
			&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionLatest}, &image.FeatureLevelRecord{Name: image.EligibleLeaders, Level: 1},
			&image.TopicRecord{Name: "t", ID: record.UUID{5}}, &image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "t", Name: "flush.messages", Value: &often},
			&image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "t", Name: "min.insync.replicas", Value: &min},
			&image.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 4}, &image.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 5},
			&image.PartitionRecord{TopicID: record.UUID{5}, Replicas: []record.NodeID{1, 2}, Isr: []record.NodeID{1, 2}, Leader: 1},
		})
		commit := func(records []image.Record) {
			img = replay(t, img, records)
			s.Next += record.Offset(len(records))
		}
		fence := func(id record.NodeID) {
			b, _ := img.Broker(id)
			commit(s.Fence(img, b))
		}
		s.Sessions.Begin(img, s.Now)
		if !c.leader {
			fence(2)
			fence(1)
		}
		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "t",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "flush.messages", Value: &each}}}}
		records, _ := s.IncrementalAlterConfigs(img, req)
		commit(records)
		if c.confirmed {
			topic, _ := img.Topic("t")
			records, response := s.AlterPartition(img, alter(topic.Partitions[0], 1, 2))
			if p := response.Topics[0].Partitions[0]; p.ErrorCode != 0 {
				t.Fatalf("%s: %+v", c.name, response)
			}
			commit(records)
		}
		if c.leader {
			fence(2)
		}
		s.Sessions.Begin(img, s.Now) // a controller failover
		s.Now += foreignSessionMs * 1_000_000
		back := kmsg.NewPtrBrokerRegistrationRequest()
		back.ClusterID, back.BrokerID, back.IncarnationID, back.PreviousBrokerEpoch = s.ClusterID, 2, record.UUID{7}, c.previous
		for _, f := range image.Supported() {
			back.Features = append(back.Features, kmsg.BrokerRegistrationRequestFeature{Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max})
		}
		records, response := s.RegisterBroker(img, back)
		if response.ErrorCode != 0 {
			t.Fatalf("%s: %+v", c.name, response)
		}
		commit(records)
		topic, _ := img.Topic("t")
		elr := slices.Sorted(slices.Values(topic.Partitions[0].Elr))
		if !slices.Equal(elr, c.elr) {
			t.Errorf("%s: the ELR is %v, want %v", c.name, elr, c.elr)
		}
	}
}

// alter returns an AlterPartition request in which the leader proposes an ISR without broker epochs.
func alter(p *image.Partition, isr ...record.NodeID) *kmsg.AlterPartitionRequest {
	req := kmsg.NewPtrAlterPartitionRequest()
	req.Version, req.BrokerID, req.BrokerEpoch = 3, int32(p.Leader), 4
	out := kmsg.NewAlterPartitionRequestTopicPartition()
	out.LeaderEpoch, out.PartitionEpoch = int32(p.LeaderEpoch), p.PartitionEpoch
	for _, id := range isr {
		out.NewEpochISR = append(out.NewEpochISR, kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: int32(id), BrokerEpoch: -1})
	}
	req.Topics = []kmsg.AlterPartitionRequestTopic{{TopicID: record.UUID{5}, Partitions: []kmsg.AlterPartitionRequestTopicPartition{out}}}
	return req
}
