package image

import "slices"

// Features of a cluster besides metadata.version (KIP-584).
const (
	EligibleLeaders = "eligible.leader.replicas.version" // replicas that left an ISR too small to commit anything may lead (KIP-966)
	GroupVersion    = "group.version"                    // 1: consumer groups whose coordinator assigns (KIP-848)

	TransactionVersion = "transaction.version" // 2: each end of a transaction raises its producer's epoch (KIP-890)
)

// TransactionRaises is the level of TransactionVersion since which each end of a transaction raises its producer's epoch, and partitions are added by writing to them.
const TransactionRaises int16 = 2

// Supported are the levels that a node of this release can run.
func Supported() []FeatureRange {
	return []FeatureRange{{Name: EligibleLeaders, Min: 0, Max: 1}, {Name: GroupVersion, Min: 0, Max: 1},
		{Name: KRaftFeature, Min: 0, Max: KRaftDynamic}, {Name: MetadataVersion, Min: MetadataVersionMin, Max: MetadataVersionLatest},
		{Name: ShareVersion, Min: 0, Max: ShareDeadLetters}, {Name: StreamsVersion, Min: 0, Max: 1},
		{Name: TransactionVersion, Min: 0, Max: TransactionRaises}}
}

// FlushesEach is a feature by which a broker tells, in its registration, whether it flushes each message
// of topics of which no stored config says how often: level 1 if it does, 0 if not. That is of its own
// configuration, which a controller does not see. Controllers of Apache Kafka write it down and pass it
// over.
const FlushesEach = "odradek.flushes.each.message"

// Ours reports whether a broker is a node of Odradek: those of Apache Kafka do not know the feature.
func (b *Broker) Ours() bool {
	return slices.ContainsFunc(b.Features, func(f FeatureRange) bool { return f.Name == FlushesEach })
}

// ShareVersion is the feature that enables share groups (KIP-932).
const ShareVersion = "share.version"

// ShareDeadLetters is the level of ShareVersion that adds dead-letter topics (KIP-1191).
const ShareDeadLetters int16 = 2

// StreamsVersion is the feature that enables streams groups (KIP-1071).
const StreamsVersion = "streams.version"
