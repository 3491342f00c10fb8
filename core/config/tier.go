package config

import (
	"math"
	"regexp"
)

// Tier is a broker's configuration of tiered storage and backup.
type Tier struct {
	URL     string // tier.url; empty: the broker uses no object store
	Enabled bool   // remote.log.storage.system.enable
	KeyFile string // tier.encryption.key.file

	SegmentBytes int32 // tier.segment.bytes
	SegmentMs    int64 // tier.segment.ms
	CacheBytes   int64 // tier.cache.bytes
	TimeoutMs    int64 // tier.request.timeout.ms
	ScrubMs      int64 // tier.scrub.interval.ms
	ScrubRate    int64 // tier.scrub.bytes.per.second; 0: no background scrub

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

	exclude *regexp.Regexp // backup.exclude.topics; nil: no topic
}

// BacksUp reports whether backup.enable is set and backup.exclude.topics does not match a topic.
func (t *Tier) BacksUp(topic string) bool {
	return t.Backup && (t.exclude == nil || InternalTopic(topic) || !t.exclude.MatchString(topic))
}

// longestTierMs is about a century. Longer times would overflow when they are converted to nanoseconds.
const longestTierMs = 3_200_000_000_000

// readTier reads the keys of tiered storage and backup. A controller checks them, and then ignores them.
func (n *Node) readTier(v *values) error {
	ms := func(key string) int64 { return min(v.long(key), longestTierMs) }
	t := Tier{
		URL: v.text(TierURLKey), Enabled: v.flag(TierSystemKey), KeyFile: v.text(TierKeyFileKey),
		SegmentBytes: int32(v.long("tier.segment.bytes")), SegmentMs: ms("tier.segment.ms"),
		CacheBytes: v.long("tier.cache.bytes"), TimeoutMs: ms("tier.request.timeout.ms"),
		ScrubMs: ms("tier.scrub.interval.ms"), ScrubRate: v.long("tier.scrub.bytes.per.second"),
		IntervalMs: ms("remote.log.manager.task.interval.ms"),
		BackoffMs:  ms(tierBackoffKey), BackoffMaxMs: max(ms(tierBackoffKey), ms(tierBackoffMaxKey)),
		Backup: v.flag(BackupKey), BackupIntervalMs: ms("backup.interval.ms"),
	}
	t.readLive(v)
	if _, err := ParseTierURL(t.URL); err != nil && t.URL != "" {
		return keyErr(TierURLKey, "invalid %s: %v", TierURLKey, err)
	}
	if pattern := v.text(backupExcludeKey); pattern != "" {
		// Compile the pattern without anchors first, so that an error quotes the user's text.
		_, err := regexp.Compile(pattern)
		if err == nil {
			t.exclude, err = regexp.Compile("^(?:" + pattern + ")$")
		}
		if err != nil {
			return keyErr(backupExcludeKey, "%s must be a regular expression in RE2 syntax, such as tmp-.*|test: %v",
				backupExcludeKey, err)
		}
	}
	if !n.Broker {
		t.URL, t.KeyFile, t.Enabled, t.Backup = "", "", false, false
	}
	for _, key := range []string{TierSystemKey, BackupKey} {
		if n.Broker && v.flag(key) && t.URL == "" {
			return keyErr(key, "%s=true requires an object store, but %s is not set: %s", key, TierURLKey, tierURLForms)
		}
	}
	n.Tier = t
	return nil
}

// readLive reads tierLiveKeys.
func (t *Tier) readLive(v *values) {
	rate := func(key string) int64 {
		if n := v.long(key); n < math.MaxInt64 {
			return n
		}
		return 0
	}
	t.FetchWaitMs, t.ListOffsetsMs = v.long(tierFetchWaitKey), min(v.long(tierListKey), longestTierMs)
	t.BackupRetentionMs = min(v.long(backupRetentionKey), longestTierMs)
	t.Readers, t.FollowFromTierEnd = int(v.long(tierReadersKey)), v.flag(tierFollowKey)
	t.CopyRate, t.FetchRate = rate(tierCopyRateKey), rate(tierFetchRateKey)
}

// checkTierDefaults checks that the broker's default retention settings are valid for a tiered topic.
func (n *Node) checkTierDefaults() error {
	if !n.Tier.Enabled {
		return nil
	}
	for _, unit := range []string{"bytes", "ms"} {
		if err := checkLocalRetention(&n.ownDefaults, unit); err != nil {
			return keyErr("log.local.retention."+unit, "log.local.retention.%s=%d exceeds the default retention of "+
				"%d (log.retention.%[1]s): lower it, or set it to -2", unit,
				n.ownDefaults.long("local.retention."+unit), n.ownDefaults.long("retention."+unit))
		}
	}
	return nil
}
