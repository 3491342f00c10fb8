package config

import (
	"slices"
	"testing"
)

// kafkaInternalKeys are the broker properties that Apache Kafka 4.4 defines as internal.
var kafkaInternalKeys = []string{
	"controller.performance.always.log.threshold.ms", "controller.performance.sample.period.ms",
	"group.consumer.assignor.offload.enable", "group.consumer.regex.refresh.interval.ms",
	"group.share.assignor.offload.enable", "group.share.dlq.manager.class.name",
	"group.share.initialize.retry.interval.ms", "group.share.persister.class.name",
	"group.streams.acceptable.recovery.lag", "group.streams.assignor.offload.enable",
	"group.streams.max.warmup.replicas", "group.streams.min.task.offset.interval.ms",
	"group.streams.num.warmup.replicas", "group.streams.task.offset.interval.ms",
	"internal.metadata.delete.delay.millis", "internal.metadata.log.segment.bytes",
	"internal.metadata.max.batch.size.in.bytes", "log.initial.task.delay.ms",
	"producer.id.expiration.check.interval.ms", "remote.log.index.file.cache.ttl.ms",
	"remote.log.manager.task.retry.backoff.max.ms", "remote.log.manager.task.retry.backoff.ms",
	"remote.log.manager.task.retry.jitter", "server.max.startup.time.ms",
	"share.coordinator.cold.partition.snapshot.interval.ms", "share.coordinator.state.topic.prune.interval.ms",
	"unclean.leader.election.interval.ms", "unstable.api.versions.enable", "unstable.feature.versions.enable",
}

// As in Kafka, DescribeConfigs lists an internal property only if it is set.
func TestInternalKeysAreListedOnlyIfSet(t *testing.T) {
	set := Entry{tierBackoffKey, "100"}
	for _, given := range [][]Entry{nil, {set}} {
		node, err := ParseNode(given)
		if err != nil {
			t.Fatal(err)
		}
		settings := append(NodeSettings(node), IdleSettings(node)...)
		for _, name := range kafkaInternalKeys {
			listed := slices.ContainsFunc(settings, func(s Setting) bool { return s.Key.Name == name })
			if want := given != nil && name == set.Key; listed != want {
				t.Errorf("with the settings %v, %s is listed: %t, want %t", given, name, listed, want)
			}
		}
	}
}
