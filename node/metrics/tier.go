package metrics

import (
	"cmp"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/core/replica/remote"
	"odradek/node/runtime"
	"odradek/node/runtime/objects"
)

// tier reports tiered storage and backup, on a broker with tier.url.
func (s *scrape) tier(look *runtime.Look, allTopics bool) {
	traffic, t := look.Objects, &look.Tier
	if traffic == nil {
		return
	}
	for v, verb := range objects.Verbs {
		for r, result := range objects.Results {
			s.counter("odradek_tier_requests_total", "Requests to the object store, by verb (put, get, list, delete "+
				"or copy) and result (ok, not_found or error).", traffic.Requests[v][r], "verb", verb, "result", result)
		}
	}
	bytes := map[string]int64{"upload": traffic.Uploaded, "download": traffic.Downloaded}
	for direction, n := range bytes { // any order: Prometheus sorts
		s.counter("odradek_tier_bytes_total", "Bytes of successful requests to the object store, by direction "+
			"(upload or download).", n, "direction", direction)
	}
	s.gauge("odradek_tier_store_failing", "1 if any of this broker's operations on the object store is failing, or "+
		"the broker has stopped writing to the store, otherwise 0.", flag(t.Failing))
	for _, operation := range remote.Operations {
		s.gauge("odradek_tier_operation_failing", "1 from a failed attempt of an operation on the object store "+
			"(audit, copy, delete, download, expiry, owner, point, restore, retention or upload) until that attempt "+
			"has been repeated successfully, otherwise 0.",
			flag(slices.Contains(t.Failures, operation)), "operation", operation)
	}
	s.gauge("odradek_tier_cache_bytes", "Size in bytes of the disk cache for data from the object store.", t.CacheBytes)
	if t.BackupEnabled {
		s.gauge("odradek_backup_restorable", "0 if there is no restore point, or if the newest one is known to lack "+
			"an object or an encryption key, otherwise 1.", flag(t.Restorable))
		s.sample(prometheus.GaugeValue, "odradek_backup_age_seconds", "Age in seconds of the latest complete restore "+
			"point. Without one, the time since the broker became ready.", float64(t.BackupAgeMs)/1e3)
		s.sample(prometheus.GaugeValue, "odradek_backup_interval_seconds", "Configured interval in seconds between "+
			"restore points (backup.interval.ms).", float64(look.BackupIntervalMs)/1e3)
		s.sample(prometheus.GaugeValue, "odradek_backup_longest_pause_seconds", "Longest time in seconds for which a "+
			"restore point has paused this broker's transaction coordinators.", float64(t.LongestPauseMs)/1e3)
	}
	s.tierTopics(t.Topics, allTopics)
}

// tierTopics reports the broker's total and per-topic metrics. Unless allTopics is set, it reports only the largest
// topics, and one sum for the rest.
func (s *scrape) tierTopics(topics []remote.TopicStats, allTopics bool) {
	slices.SortStableFunc(topics, func(a, b remote.TopicStats) int { return cmp.Compare(b.StoredBytes, a.StoredBytes) })
	var total, rest remote.TopicStats
	for i := range topics {
		if addTierStats(&total, &topics[i]); allTopics || i < TopicsMax {
			s.tierTopic(&topics[i], "topic", topics[i].Topic)
		} else {
			addTierStats(&rest, &topics[i])
		}
	}
	if !allTopics && len(topics) > TopicsMax {
		s.tierTopic(&rest, "topic", others)
	}
	s.tierTopic(&total)
	s.gauge("odradek_tier_borrowed_bytes", "Bytes of restored partitions that are still stored only in the source "+
		"of the restore, for the partitions that this broker leads.", total.BorrowedBytes)
	s.gauge("odradek_tier_damaged_offsets", "Number of offsets whose objects are missing or corrupt, in the "+
		"partitions that this broker leads.", total.DamagedOffsets)
}

func addTierStats(sum, t *remote.TopicStats) {
	sum.CopyBytes += t.CopyBytes
	sum.CopyRequests += t.CopyRequests
	sum.CopyErrors += t.CopyErrors
	sum.FetchBytes += t.FetchBytes
	sum.FetchRequests += t.FetchRequests
	sum.FetchErrors += t.FetchErrors
	sum.DeleteRequests += t.DeleteRequests
	sum.DeleteErrors += t.DeleteErrors
	sum.BuildStateRequests += t.BuildStateRequests
	sum.BuildStateErrors += t.BuildStateErrors
	sum.CopyLagBytes += t.CopyLagBytes
	sum.CopyLagSegments += t.CopyLagSegments
	sum.StoredBytes += t.StoredBytes
	sum.BorrowedBytes += t.BorrowedBytes
	sum.DamagedOffsets += t.DamagedOffsets
}

// tierTopic reports Kafka's Remote* metrics.
func (s *scrape) tierTopic(t *remote.TopicStats, labels ...string) {
	counter := func(name, help string, value int64) {
		s.counter("kafka_server_brokertopicmetrics_"+name+"_total", help, value, labels...)
	}
	counter("remotecopybytes", "Bytes of segments that this broker has uploaded to the object store.", t.CopyBytes)
	counter("remotecopyrequests", "Segments that this broker has tried to upload to the object store.", t.CopyRequests)
	counter("remotecopyerrors", "Failed uploads of segments to the object store.", t.CopyErrors)
	counter("remotefetchbytes", "Bytes that this broker has downloaded from the object store for consumers.",
		t.FetchBytes)
	counter("remotefetchrequests", "Chunks of about 4 MiB that this broker has tried to download for consumers.",
		t.FetchRequests)
	counter("remotefetcherrors", "Failed downloads of chunks from the object store.", t.FetchErrors)
	counter("remotedeleterequests", "Attempts to delete a partition's expired and superseded objects.",
		t.DeleteRequests)
	counter("remotedeleteerrors", "Failed attempts to delete a partition's expired and superseded objects.",
		t.DeleteErrors)
	counter("buildremotelogauxstaterequests", "Attempts of replicas to load leader epochs and producer state from "+
		"the object store.", t.BuildStateRequests)
	counter("buildremotelogauxstateerrors", "Failed attempts of replicas to load leader epochs and producer state "+
		"from the object store.", t.BuildStateErrors)
	s.gauge("kafka_server_brokertopicmetrics_remotecopylagbytes", "Bytes of closed segments that are not uploaded "+
		"yet, in the partitions that this broker leads.", t.CopyLagBytes, labels...)
	s.gauge("kafka_server_brokertopicmetrics_remotecopylagsegments", "Number of closed segments that are not "+
		"uploaded yet, in the partitions that this broker leads.", t.CopyLagSegments, labels...)
	s.gauge("kafka_server_brokertopicmetrics_remotelogsizebytes", "Bytes of records in the object store, for the "+
		"partitions that this broker leads.", t.StoredBytes, labels...)
}
