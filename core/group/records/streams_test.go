package records

import (
	"encoding/hex"
	"reflect"
	"testing"

	"odradek/core/group/streamsgroup"
)

// TestStreamsRecordsHaveKafkasFormat compares with values that Apache Kafka 4.4's generated classes have serialized.
func TestStreamsRecordsHaveKafkasFormat(t *testing.T) {
	a, b := streamsgroup.Task{Subtopology: "0", Partition: 1}, streamsgroup.Task{Subtopology: "1", Partition: 2}
	pairs := []streamsgroup.KeyValue{{Key: "k", Value: "v"}}
	internal := []streamsgroup.InternalTopic{{Name: "c", Partitions: 3, Replicas: 2, Configs: pairs}}
	for _, c := range []struct {
		value Value
		kafka string
	}{
		{&StreamsGroup{Epoch: 5, Hash: 6, ValidatedEpoch: 0, AssignmentConfigs: pairs, StoredDescription: 7,
			FailedDescription: 8},
			"000000000005000000000000000604000400000000010602026b027600020400000007030400000008"},
		{&StreamsGroup{Epoch: 5, ValidatedEpoch: -1, StoredDescription: -1, FailedDescription: -1},
			"000000000005000000000000000000"},
		{&StreamsMember{InstanceID: new("i"), ClientID: "c", ClientHost: "h", RebalanceTimeoutMs: 9, TopologyEpoch: 1,
			ProcessID: "p", Endpoint: &Endpoint{"e", 40000}, Tags: pairs},
			"000002690002630268000000090000000102700102659c400002026b02760000"},
		{&StreamsMember{}, "000000000101000000000000000001ff0100"},
		{&StreamsTarget{streamsgroup.Assignment{Active: streamsgroup.Tasks{a}, Standby: streamsgroup.Tasks{b}}},
			"00000202300200000001000202310200000002000100"},
		{&StreamsAssignment{streamsgroup.Current{Epoch: 4, PreviousEpoch: 3, State: streamsgroup.Unrevoked,
			Assigned: streamsgroup.Assignment{Active: streamsgroup.Tasks{a}, Standby: streamsgroup.Tasks{b}},
			Revoking: streamsgroup.Assignment{Active: streamsgroup.Tasks{b}},
			Since:    map[streamsgroup.Task]int32{a: 2, b: 3}}},
			"000000000004000000030202023002000000010100050200000002020231020000000200010202310200000002010005" +
				"0200000003010100"},
		{&StreamsTopology{streamsgroup.Topology{Epoch: 1, Subtopologies: []streamsgroup.Subtopology{{ID: "0",
			Sources: []string{"s"}, Changelogs: internal, RepartitionSinks: []string{"r"}, RepartitionSources: internal,
			Copartitions: []streamsgroup.Copartition{{Sources: []int16{0}, RepartitionSources: []int16{0}}}}}}},
			"0000000000010202300202730102026300000003000202026b0276000002027202026300000003000202026b02760000" +
				"0202000001020000000000"},
	} {
		if got := hex.EncodeToString(Encode(c.value)); got != c.kafka {
			t.Errorf("%T is encoded as\n%s, and by Kafka as\n%s", c.value, got, c.kafka)
		}
		stored, _ := hex.DecodeString(c.kafka)
		read := reflect.New(reflect.TypeOf(c.value).Elem()).Interface().(Value)
		if err := Decode(stored, read); err != nil || !reflect.DeepEqual(read, c.value) {
			t.Errorf("decoded %+v (%v), want %+v", read, err, c.value)
		}
		if Decode(stored[:len(stored)-1], read) == nil {
			t.Errorf("a truncated %T was accepted", c.value)
		}
	}
}
