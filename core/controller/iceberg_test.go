package controller

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

var rawTable = set(config.IcebergModeKey, "raw")

// withTable returns a cluster whose topic My-Orders has a table, and whose topic plain has none.
func withTable(t *testing.T) (*State, *image.Image) {
	s := state(t)
	img := replay(t, brokers(t), []image.Record{&image.RegisterBrokerRecord{BrokerID: 1, BrokerEpoch: 1,
		LogDirs: []record.UUID{{8}}, Features: []image.FeatureRange{{Name: WritesIceberg, Max: 1}}}})
	records, _ := s.CreateTopics(img, create(topic("My-Orders", rawTable), topic("plain")))
	return s, replay(t, img, records)
}

func expectTableError(t *testing.T, message *string, want string) {
	t.Helper()
	if message == nil {
		message = new(string)
	}
	if !strings.Contains(*message, want) || want == "" && *message != "" {
		t.Errorf("got the error %q, want %q", *message, want)
	}
}

func TestNewTopicsWithTables(t *testing.T) {
	wide := func(t *kmsg.CreateTopicsRequestTopic) { t.NumPartitions = config.MaxIcebergPartitions + 1 }
	var many []kmsg.CreateTopicsRequestTopic
	for i := range config.MaxIcebergTables {
		many = append(many, topic(fmt.Sprint("t", i), rawTable))
	}
	for want, req := range map[string]*kmsg.CreateTopicsRequest{
		"":                        create(topic("my.orders", rawTable, set(config.IcebergTableKey, "other"))),
		"My-Orders already uses":  create(topic("my.orders", rawTable)),
		"a-b already uses":        create(topic("a-b", rawTable), topic("a.b", rawTable)),
		"lowercase letters":       create(topic("a", rawTable, set(config.IcebergTableKey, "../b"))),
		"internal topic":          create(topic(config.GroupsTopic, rawTable)),
		"at most 2000 partitions": create(topic("a", rawTable, wide)),
		"at most 1000 Iceberg":    create(many...),
	} {
		s, img := withTable(t)
		_, resp := s.CreateTopics(img, req)
		last := len(resp.Topics) - 1
		if expectTableError(t, resp.Topics[last].ErrorMessage, want); last > 0 {
			expectTableError(t, resp.Topics[last-1].ErrorMessage, "")
		}
	}
}

func TestTablesInAMixedCluster(t *testing.T) {
	s, img := withTable(t)
	img = replay(t, img, []image.Record{&image.RegisterBrokerRecord{BrokerID: 2, BrokerEpoch: 2}})
	for change, want := range map[string]string{
		"plain odradek.iceberg.mode raw":     "broker 2 has no iceberg.url",
		"My-Orders odradek.iceberg.mode off": "",
		"My-Orders retention.ms 5":           "",
	} {
		words := strings.Fields(change)
		records, resp := s.IncrementalAlterConfigs(img, &kmsg.IncrementalAlterConfigsRequest{
			Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: words[0],
				Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: words[1], Value: &words[2]}}}}})
		if expectTableError(t, resp.Resources[0].ErrorMessage, want); (len(records) > 0) != (want == "") {
			t.Errorf("%s: got %d records", change, len(records))
		}
	}
}

func TestTableLimitsNewPartitions(t *testing.T) {
	s, img := withTable(t)
	for count, want := range map[int32]string{2000: "", 2001: "at most 2000 partitions"} {
		_, resp := s.CreatePartitions(img, &kmsg.CreatePartitionsRequest{
			Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "My-Orders", Count: count}}})
		expectTableError(t, resp.Topics[0].ErrorMessage, want)
	}
}
