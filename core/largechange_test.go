package core

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/cluster/metadata"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// withELRs returns the records of a topic whose partitions have the ISR 3 and the ELR 4, and need two in-sync replicas.
func withELRs(partitions int32) []image.Record {
	id, two := record.UUID{7}, "2"
	records := []image.Record{&image.TopicRecord{Name: "t", ID: id},
		&image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "t", Name: "min.insync.replicas",
			Value: &two}}
	for i := range partitions {
		records = append(records, &image.PartitionRecord{TopicID: id, PartitionID: i, Replicas: []record.NodeID{3, 4},
			Leader: 3, Isr: []record.NodeID{3}, Elr: []record.NodeID{4}})
	}
	return records
}

// A controller can fail between two batches. If a property took effect without its consequences, a replica that lacks
// acknowledged records could become the leader.
func TestConfigChangeIsOneBatchWithItsConsequences(t *testing.T) {
	const partitions = controller.MaxRecords + 1
	for name, value := range map[string]string{"min.insync.replicas": "1", "flush.messages": "1"} {
		t.Run(name, func(t *testing.T) {
			v := newControllersAndBrokers(t)
			n, rarely := v.nodes[v.controller()], "1000"
			n.core.Effects = &n.fx
			log := n.core.metadata
			log.AppendAll(append(withELRs(partitions), &image.ConfigRecord{ResourceType: image.ResourceTopic,
				ResourceName: "t", Name: "flush.messages", Value: &rarely}))
			req := kmsg.NewPtrIncrementalAlterConfigsRequest()
			req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic,
				ResourceName: "t",
				Configs:      []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}}}}
			records, _ := n.core.controller().IncrementalAlterConfigs(log.Working(), req)
			before := len(log.Tail)
			log.AppendAll(records)
			if batches := len(log.Tail) - before; len(records) != partitions+1 || batches != 1 {
				t.Errorf("%d records in %d batches, want %d in one", len(records), batches, partitions+1)
			}
		})
	}
}

// A follower that cannot fetch a batch never catches up, and a quorum that needs this follower stops.
func TestChangeBeyondOneBatchIsRejected(t *testing.T) {
	for partitions, want := range map[int32]errcode.Code{150_000: errcode.None, 200_000: errcode.PolicyViolation} {
		v := newControllersAndBrokers(t)
		n, rarely, always := v.nodes[v.controller()], "1000", "1"
		n.core.Effects = &n.fx
		n.core.metadata.AppendAll(append(withELRs(partitions), &image.ConfigRecord{ResourceType: image.ResourceTopic,
			ResourceName: "t", Name: "flush.messages", Value: &rarely}))
		req := kmsg.NewPtrIncrementalAlterConfigsRequest()
		req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic,
			ResourceName: "t",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
				{Name: "flush.messages", Value: &always}}}}
		o := controller.Operations[api.IncrementalAlterConfigs]
		records, resp := n.core.decide(&o, &contract.Request{Key: api.IncrementalAlterConfigs, Body: req})
		result := resp.(*kmsg.IncrementalAlterConfigsResponse).Resources[0]
		if errcode.Code(result.ErrorCode) != want || (len(records) == 0) != (want != errcode.None) {
			t.Fatalf("%d partitions: %d records and %+v, want %v", partitions, len(records), result, want)
		}
		if want != errcode.None && !strings.Contains(*result.ErrorMessage, "groups of topics") {
			t.Errorf("the message does not name the fix: %s", *result.ErrorMessage)
		}
		n.fx.Disk = nil
		n.core.metadata.AppendAll(records)
		expectFetchableBatches(t, n.fx.Disk, min(len(records), 1))
	}
}

func TestIndependentRecordsAreDividedBySize(t *testing.T) {
	v := newControllersAndBrokers(t)
	n := v.nodes[v.controller()]
	n.core.Effects, n.fx.Disk = &n.fx, nil
	var records []image.Record
	for i := range 600 {
		records = append(records, &image.UserScramCredentialRecord{Name: fmt.Sprint(i, strings.Repeat("u", 30_000)),
			Mechanism: 1, Iterations: 4096})
	}
	if err := n.core.metadata.CheckSize(records); err != nil {
		t.Fatal(err)
	}
	n.core.metadata.AppendAll(records)
	expectFetchableBatches(t, n.fx.Disk, 3)
}

// expectFetchableBatches checks the number of appended batches, and their size including the headers.
func expectFetchableBatches(t *testing.T, ops []contract.DiskOp, want int) {
	t.Helper()
	var sizes []int
	for i := range ops {
		if ops[i].Kind == contract.DiskAppend {
			sizes = append(sizes, int(ops[i].Batch.Size))
		}
	}
	if len(sizes) != want || want > 0 && slices.Max(sizes) > metadata.MaxBatchBytes*101/100 {
		t.Errorf("the batches have %v bytes, want %d batches of at most %d", sizes, want, metadata.MaxBatchBytes)
	}
}

// An earlier release could commit a lower min.insync.replicas without emptying all ELRs.
func TestNewControllerEmptiesOutdatedELRs(t *testing.T) {
	for minimum, wantELR := range map[string]int{"1": 0, "2": 1} {
		v := newControllersAndBrokers(t)
		n := v.nodes[v.controller()]
		n.core.Effects = &n.fx
		n.core.metadata.Append(append(withELRs(1), &image.ConfigRecord{ResourceType: image.ResourceTopic,
			ResourceName: "t", Name: "min.insync.replicas", Value: &minimum}))
		n.core.controlEnded()
		n.core.maybeControl()
		if topic, _ := n.core.metadata.Working().Topic("t"); len(topic.Partitions[0].Elr) != wantELR {
			t.Errorf("with min.insync.replicas=%s, the partition is %+v", minimum, topic.Partitions[0])
		}
	}
}
