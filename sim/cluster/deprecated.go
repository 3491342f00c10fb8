package cluster

import (
	"odradek/clientlib/proto"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// Stored is the former name of BatchLocation.
//
// Deprecated: Use BatchLocation.
type Stored = BatchLocation

// Hurt is the former name of RecordCorruption.
//
// Deprecated: Use RecordCorruption.
func (l *ledger) Hurt(topic int, partition int32, s oracle.Span) {
	l.RecordCorruption(topic, partition, s)
}

// LedHurt reports whether a corrupt replica has led a partition.
//
// Deprecated: Use the field LedDamaged of OraclePartition.
func (l *ledger) LedHurt(topic string, partition int32) bool {
	p := l.OraclePartition(topic, partition)
	return p != nil && p.LedDamaged
}

// HurtFrom is the former name of CorruptedFrom.
//
// Deprecated: Use CorruptedFrom.
func (p *partLedger) HurtFrom(offset record.Offset) bool { return p.CorruptedFrom(offset) }

// Named is the former name of OraclePartition.
//
// Deprecated: Use OraclePartition.
func (l *ledger) Named(topic string, partition int32) *partLedger {
	return l.OraclePartition(topic, partition)
}

// Place is the former name of PartitionState.
//
// Deprecated: Use PartitionState.
type Place = PartitionState

// IsAnyAway is the former name of AnyReplicaUnreachable.
//
// Deprecated: Use AnyReplicaUnreachable.
func (w *World) IsAnyAway(p PartitionState) bool { return w.AnyReplicaUnreachable(p) }

// Decided is the former name of RecordDecision.
//
// Deprecated: Use RecordDecision.
func (w *World) Decided(k scenario.FaultKind, from scenario.Origin, drawn uint64) {
	w.RecordDecision(k, from, drawn)
}

// Struck is the former name of RecordFault.
//
// Deprecated: Use RecordFault.
func (w *World) Struck(k scenario.FaultKind, who string) { w.RecordFault(k, who) }

// Awaited is the former name of DeferredFault.
//
// Deprecated: Use DeferredFault.
type Awaited = DeferredFault

// Baring is the former name of DeletedIndexes.
//
// Deprecated: Use DeletedIndexes.
type Baring = DeletedIndexes

// PutBack is the former name of PlacedDir.
//
// Deprecated: Use PlacedDir.
type PutBack = PlacedDir

// TodaysWire is the former name of CurrentWire.
//
// Deprecated: Use CurrentWire.
type TodaysWire = CurrentWire

// Disagree is the former name of DescribeDisagreement.
//
// Deprecated: Use DescribeDisagreement.
func (w *World) Disagree() string { return w.DescribeDisagreement() }

// Question is the former name of VerificationRequest.
//
// Deprecated: Use VerificationRequest.
type Question = VerificationRequest

// LostLead is the former name of LostLeadership.
//
// Deprecated: Use LostLeadership.
type LostLead = LostLeadership

// ClientAt is the former name of CoordinatorClient.
//
// Deprecated: Use CoordinatorClient.
type ClientAt = CoordinatorClient

// Refusal is the former name of FinalDamage.
//
// Deprecated: Use FinalDamage.
type Refusal = FinalDamage

// Apart is the former name of DescribeDegraded.
//
// Deprecated: Use DescribeDegraded.
func (w *World) Apart() (lacking string) { return w.DescribeDegraded() }

// AnyApart is the former name of AnyDegraded.
//
// Deprecated: Use AnyDegraded.
func (w *World) AnyApart() bool { return w.AnyDegraded() }

// PartsApart is the former name of DegradedPartitions.
//
// Deprecated: Use DegradedPartitions.
func (w *World) PartsApart(yield func(proto.TopicPartition, *image.Partition) bool) {
	w.DegradedPartitions(yield)
}
