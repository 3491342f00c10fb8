package api

// The keys of the requests that Odradek adds for tiered storage and backup. They are far above Kafka's.
const (
	AlterTier     Key = 10000
	ManageTier    Key = 10001
	RestoreBackup Key = 10002
)
