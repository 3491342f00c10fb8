package controller

import (
	"strings"
	"testing"

	"odradek/core/image"
	"odradek/core/record"
)

// When a config change makes a topic require fsync for more of its records, the controller bumps the leader epoch and
// marks the replicas as unflushed. Other changes do neither.
func TestStricterSyncPolicyBumpsLeaderEpoch(t *testing.T) {
	const noFsync, compact, tiered = "flush.messages=1000 ", "cleanup.policy=compact ", "remote.storage.enable=true "
	entries := func(text string) (records []image.Record) {
		for _, field := range strings.Fields(text) {
			name, value, _ := strings.Cut(field, "=")
			r := &image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "t", Name: name, Value: &value}
			if strings.HasPrefix(name, "log.") {
				r.ResourceType, r.ResourceName = image.ResourceBroker, ""
			}
			records = append(records, r)
		}
		return records
	}
	for _, c := range []struct {
		before, change string
		wantBump       bool
	}{
		{noFsync, compact, true},
		{noFsync, tiered, true},
		{noFsync, "log.cleanup.policy=compact", true},
		{noFsync + compact, "flush.messages=1", true},
		{noFsync + "cleanup.policy=delete", "log.cleanup.policy=compact", false},
		{noFsync + compact, "cleanup.policy=compact,delete", false},
		{noFsync + compact, "cleanup.policy=delete", false},
		{"", compact, true}, // only the broker's own configuration turns fsync off
		{"", "flush.messages=1", true},
		{"flush.messages=1", compact, false},
		{"flush.messages=1", noFsync + compact, false},
	} {
		both := []record.NodeID{1, 2}
		img := replay(t, image.Empty(), append([]image.Record{
			&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: image.MetadataVersionLatest},
			&image.RegisterBrokerRecord{BrokerID: 2, Features: []image.FeatureRange{{Name: image.FlushesEach}}},
			&image.TopicRecord{Name: "t", ID: record.UUID{5}},
			&image.PartitionRecord{TopicID: record.UUID{5}, Replicas: both, Isr: both, Leader: 1},
		}, entries(c.before)...))
		topic, _ := replay(t, img, state(t).harden(img, entries(c.change))).Topic("t")
		if p := topic.Partitions[0]; p.LeaderEpoch == 1 != c.wantBump || len(p.Unflushed) == 2 != c.wantBump {
			t.Errorf("%s after %s: epoch %d, unflushed %v; want a change: %t", c.change, c.before, p.LeaderEpoch,
				p.Unflushed, c.wantBump)
		}
	}
}
