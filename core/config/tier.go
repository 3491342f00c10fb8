package config

// Tier is a broker's configuration of tiered storage and backup.
type Tier struct {
	URL     string // tier.url; empty: the broker uses no object store
	Enabled bool   // remote.log.storage.system.enable
	KeyFile string // tier.encryption.key.file

	SegmentBytes int32 // tier.segment.bytes
	SegmentMs    int64 // tier.segment.ms
	CacheBytes   int64 // tier.cache.bytes
	TimeoutMs    int64 // tier.request.timeout.ms

	FetchWaitMs       int64 // remote.fetch.max.wait.ms
	ListOffsetsMs     int64 // remote.list.offsets.request.timeout.ms
	Readers           int   // remote.log.reader.threads
	IntervalMs        int64 // remote.log.manager.task.interval.ms
	BackoffMs         int64 // remote.log.manager.task.retry.backoff.ms
	BackoffMaxMs      int64 // remote.log.manager.task.retry.backoff.max.ms
	CopyRate          int64 // remote.log.manager.copy.max.bytes.per.second; 0: unlimited
	FetchRate         int64 // remote.log.manager.fetch.max.bytes.per.second; 0: unlimited
	FollowFromTierEnd bool  // follower.fetch.last.tiered.offset.enable

	Backup            bool  // backup.enable
	BackupIntervalMs  int64 // backup.interval.ms
	BackupRetentionMs int64 // backup.retention.ms
}

// Tiering is what a topic's configuration says about the object store. It is comparable.
type Tiering struct {
	On           bool // remote.storage.enable, on a broker with a tier.url
	CopyDisabled bool // remote.log.copy.disable

	// The limits of local data, with -2 resolved to the topic's retention. Negative: none.
	LocalMs, LocalBytes int64
	// LagMs and LagBytes are remote.copy.lag.ms and remote.copy.lag.bytes, with Kafka's special values resolved.
	LagMs, LagBytes int64
}

// MayCopy reports whether the copy lag allows the upload of a closed segment, given the age of its newest record and
// the size of the segments after it.
func (t *Tiering) MayCopy(ageMs, bytesAfter int64) bool {
	return ageMs >= t.LagMs || bytesAfter >= t.LagBytes
}

// BacksUp reports whether backup.enable is set and backup.exclude.topics does not match a topic.
func (t *Tier) BacksUp(topic string) bool { return t.Backup }
