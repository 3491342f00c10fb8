package api

// The keys of the requests that Odradek adds for tiered storage and backup. They are far above Kafka's.
const (
	AlterTier     Key = 10000
	ManageTier    Key = 10001
	RestoreBackup Key = 10002
)

// TierServed lists the requests that broker listeners serve in addition to Served, if the broker has a tier.url.
var TierServed = []Range{
	{ManageTier, 0, 0, 0, "ManageTier"},
	{RestoreBackup, 0, 0, 0, "RestoreBackup"},
}

// TierByController lists the requests that controller listeners serve in addition to ByController. Controllers do not
// know whether brokers have a tier.url. Kafka's nodes and clients skip keys that they do not know.
var TierByController = []Range{
	{AlterTier, 0, 0, 0, "AlterTier"},
	{RestoreBackup, 0, 0, 0, "RestoreBackup"},
}

// TierTable returns what a listener serves in addition to Table. hasStore is true if the node has a tier.url.
func TierTable(controller, hasStore bool) []Range {
	switch {
	case controller:
		return TierByController
	case hasStore:
		return TierServed
	}
	return nil
}
