package config

import "math"

// These are the broker properties of tiered storage and backup that other packages refer to.
const (
	TierURLKey     = "tier.url"
	TierKeyFileKey = "tier.encryption.key.file"
	TierSystemKey  = "remote.log.storage.system.enable"
	BackupKey      = "backup.enable"
)

// RemoteStorageKey is the topic property that enables tiered storage.
const RemoteStorageKey = "remote.storage.enable"

const (
	backupExcludeKey  = "backup.exclude.topics"
	tierFetchWaitKey  = "remote.fetch.max.wait.ms"
	tierListKey       = "remote.list.offsets.request.timeout.ms"
	tierReadersKey    = "remote.log.reader.threads"
	tierCopyRateKey   = "remote.log.manager.copy.max.bytes.per.second"
	tierFetchRateKey  = "remote.log.manager.fetch.max.bytes.per.second"
	tierFollowKey     = "follower.fetch.last.tiered.offset.enable"
	tierBackoffKey    = "remote.log.manager.task.retry.backoff.ms"
	tierBackoffMaxKey = "remote.log.manager.task.retry.backoff.max.ms"
)

// tierKeys are part of NodeKeys.
var tierKeys = []Key{
	{Name: BackupKey, Type: Bool, Default: "false", Internal: true,
		Doc: "Whether the broker continuously backs up all topics to the object store of tier.url. Restore points " +
			"are created only while all brokers have this setting."},
	{Name: backupExcludeKey, Type: String, Internal: true,
		Doc: "Regular expression for the names of topics that are not backed up. It must match the whole name, and " +
			"never applies to internal topics. Use the same value on all brokers."},
	{Name: "backup.interval.ms", Type: Long, Default: "60000", Min: 1, Max: math.MaxInt64, Internal: true,
		Doc: "Interval in milliseconds between restore points."},
	{Name: "backup.retention.ms", Type: Long, Default: "86400000", Min: 1, Max: math.MaxInt64, Internal: true,
		Doc: "Time in milliseconds for which a restore point is kept after a later complete point has replaced it. " +
			"Time during which the cluster is down does not count."},
	{Name: tierFollowKey, Type: Bool, Default: "true",
		Doc: "Whether an empty replica of a tiered partition starts after the last offset in the object store, " +
			"instead of copying the leader's whole local log."},
	{Name: "log.local.retention.bytes", Type: Long, Default: "-2", Min: -2, Max: math.MaxInt64,
		Doc: "Default size in bytes up to which a tiered partition keeps uploaded segments on disk. -2 uses the " +
			"topic's retention.bytes, and -1 means no limit."},
	{Name: "log.local.retention.ms", Type: Long, Default: "-2", Min: -2, Max: math.MaxInt64,
		Doc: "Default time in milliseconds for which a tiered partition keeps uploaded segments on disk. -2 uses " +
			"the topic's retention.ms, and -1 means no limit."},
	{Name: "log.remote.copy.lag.bytes", Type: Long, Default: "-1", Min: -1, Max: math.MaxInt64,
		Doc: "Default number of newer bytes after which a closed segment of a tiered partition is uploaded. 0 " +
			"uploads immediately, and -1 uses the local retention size."},
	{Name: "log.remote.copy.lag.ms", Type: Long, Default: "0", Min: -1, Max: math.MaxInt64,
		Doc: "Default age in milliseconds at which a closed segment of a tiered partition is uploaded. 0 uploads " +
			"immediately, and -1 uses the local retention time."},
	{Name: tierFetchWaitKey, Type: Int, Default: "500", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum time in milliseconds for which a fetch waits for the object store. The download continues " +
			"afterwards and serves the next fetch."},
	{Name: tierListKey, Type: Long, Default: "30000", Min: 1, Max: math.MaxInt64,
		Doc: "Maximum time in milliseconds for which a ListOffsets request waits for the object store."},
	{Name: tierCopyRateKey, Type: Long, Default: "9223372036854775807", Min: 1, Max: math.MaxInt64,
		Doc: "Maximum bytes per second that this broker uploads to the object store."},
	{Name: tierFetchRateKey, Type: Long, Default: "9223372036854775807", Min: 1, Max: math.MaxInt64,
		Doc: "Maximum bytes per second that this broker downloads from the object store."},
	{Name: "remote.log.manager.task.interval.ms", Type: Long, Default: "30000", Min: 1, Max: math.MaxInt64,
		Doc: "Interval in milliseconds between checks for segments to upload and objects to delete."},
	{Name: tierBackoffMaxKey, Type: Long, Default: "30000", Min: 1, Max: math.MaxInt64, Internal: true,
		Doc: "Maximum time in milliseconds before the broker retries a failed request to the object store."},
	{Name: tierBackoffKey, Type: Long, Default: "500", Min: 1, Max: math.MaxInt64, Internal: true,
		Doc: "Initial time in milliseconds before the broker retries a failed request to the object store."},
	{Name: tierReadersKey, Type: Int, Default: "10", Min: 1, Max: math.MaxInt32,
		Doc: "Maximum number of concurrent downloads from the object store."},
	{Name: TierSystemKey, Type: Bool, Default: "false",
		Doc: "Whether topics can enable tiered storage. Requires tier.url. Set it on all brokers."},
	{Name: "tier.cache.bytes", Type: Long, Default: "1073741824", Max: math.MaxInt64, Internal: true,
		Doc: "Size in bytes of the disk cache for data from the object store. With 0, the broker discards data once " +
			"it is served and does not read ahead."},
	{Name: TierKeyFileKey, Type: String, Internal: true,
		Doc: "File with one base64-encoded 256-bit key per line. The broker encrypts objects with the first key and " +
			"decrypts with any of them. If empty, the broker does not encrypt objects."},
	{Name: "tier.request.timeout.ms", Type: Long, Default: "30000", Min: 1, Max: math.MaxInt64, Internal: true,
		Doc: "Time in milliseconds without progress after which a request to the object store fails."},
	{Name: "tier.scrub.bytes.per.second", Type: Long, Default: "4194304", Max: math.MaxInt64, Internal: true,
		Doc: "Average bytes per second that this broker downloads to verify its objects in the background. 0 " +
			"disables these checks."},
	{Name: "tier.scrub.interval.ms", Type: Long, Default: "604800000", Min: 1, Max: math.MaxInt64, Internal: true,
		Doc: "Interval in milliseconds at which the broker downloads and verifies each of its objects, if " +
			"tier.scrub.bytes.per.second allows."},
	{Name: "tier.segment.bytes", Type: Int, Default: "134217728", Min: 1, Max: math.MaxInt32, Internal: true,
		Doc: "Upper limit in bytes on segment.bytes for partitions that are tiered or backed up."},
	{Name: "tier.segment.ms", Type: Long, Default: "21600000", Min: 1, Max: math.MaxInt64, Internal: true,
		Doc: "Time in milliseconds after its first write at which the broker closes a segment of a partition that " +
			"is tiered or backed up, even if the partition is idle."},
	{Name: TierURLKey, Type: String, Internal: true,
		Doc: "Object store for tiered storage and backup: s3://BUCKET/PREFIX?region=REGION, " +
			"azure://ACCOUNT/CONTAINER/PREFIX or file:///DIRECTORY. " +
			"An s3 URL also takes the parameters endpoint, addressing, credentials and kms-key. " +
			"Use the same store on all brokers. An azure URL takes only endpoint and credentials."},
}

// tierLiveKeys are the keys of Tier that can change while the broker runs.
var tierLiveKeys = []string{tierFetchWaitKey, tierListKey, tierReadersKey, tierCopyRateKey, tierFetchRateKey,
	tierFollowKey, backupRetentionKey}
