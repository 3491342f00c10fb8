package precondition

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// rules has the rule of each record type. A rule states when the record is allowed, and what else is due in the same
// atomic change.
var rules = map[image.Type]func(*decision){
	image.TypeRegisterBroker:           of(registerBroker),
	image.TypeUnregisterBroker:         of(unregisterBroker),
	image.TypeBrokerRegistrationChange: of(changeBroker),
	image.TypeRegisterController:       of(registerController),
	image.TypeUnregisterController:     of(unregisterController),
	image.TypeFeatureLevel:             of(setFeatureLevel),
	image.TypeProducerIDs:              of(allocateProducerIDs),

	image.TypeTopic:           of(createTopic),
	image.TypeRemoveTopic:     of(removeTopic),
	image.TypePartition:       of(createPartition),
	image.TypePartitionChange: of(changePartition),
	image.TypeClearElr:        of(clearELR),
	image.TypeConfig:          of(setConfig),

	image.TypeAccessControlEntry:        of(createACL),
	image.TypeRemoveAccessControlEntry:  of(removeACL),
	image.TypeUserScramCredential:       of(setCredential),
	image.TypeRemoveUserScramCredential: of(removeCredential),
	image.TypeDelegationToken:           of(setToken),
	image.TypeRemoveDelegationToken:     of(removeToken),
	image.TypeClientQuota:               of(setQuota),

	image.TypeTierStore:     of(setStore),
	image.TypeTierPointer:   of(setPointer),
	image.TypeTierTombstone: of(setTombstone),
	image.TypeBackup:        of(setBackup),
	image.TypeRestore:       of(startRestore),
	image.TypeEndRestore:    of(endRestore),
	image.TypeMirror:        of(setMirror),
	image.TypeMirrorPoint:   of(setMirrorPoint),
	image.TypeMirrorTopic:   of(setMirrorTopic),

	image.TypeBeginTransaction: beginTransaction,
	image.TypeEndTransaction:   endTransaction,
	image.TypeAbortTransaction: func(d *decision) { d.require(d.aborts, "it aborts a transaction") },
	image.TypeNoOp:             func(d *decision) { d.require(d.first && d.last, "it is alone in its batch") },
	image.TypeFenceBroker:      obsolete,
	image.TypeUnfenceBroker:    obsolete,
	image.TypeZkMigrationState: obsolete,
}

// decision is a record that a rule checks. The record is part of an atomic change, which is a batch or a transaction.
// The records of a change can have any order, so rules read other entities from start and end.
type decision struct {
	entry
	brokerHealth
	change      []entry
	start, end  *image.Image // the metadata before and after the whole change
	first, last bool         // the record's place in the change
	request     kmsg.Request // the request that has caused the change, or nil

	uncleanByDefault bool // the controller's own unclean.leader.election.enable
	selectsReplicas  bool // it has a replica.selector.class

	isOutdated func(record.NodeID, stream.ID) bool // see oracle.Node

	broken string // the first requirement that does not hold
	// unsafe is set if a requirement that protects committed records does not hold. The oracle is then eligibility.
	unsafe bool
}

func of[R image.Record](rule func(*decision, R)) func(*decision) {
	return func(d *decision) { rule(d, d.record.(R)) }
}

// causedBy reports whether the change is the response to a request of this type.
func (d *decision) causedBy(key kmsg.Key) bool {
	return d.request != nil && d.request.Key() == key.Int16()
}

// require states a requirement in a clause, and returns whether it holds.
func (d *decision) require(holds bool, format string, args ...any) bool {
	if !holds && d.broken == "" {
		d.broken = fmt.Sprintf(format, args...)
	}
	return holds
}

// requireForSafety is require for a requirement without which a leader may lack committed records.
func (d *decision) requireForSafety(holds bool, format string, args ...any) {
	d.require(holds, format, args...)
	d.unsafe = d.unsafe || !holds
}

// unsafeError is the violation of such a requirement.
type unsafeError struct{ error }

// requireLevel requires the feature level from which all nodes can read the record (KIP-778).
func (d *decision) requireLevel(feature string, level int16) {
	d.require(d.before.Feature(feature) >= level, "%s is at least %d", feature, level)
}

// The levels of metadata.version that introduce records, from Kafka's MetadataVersion.
const (
	levelMigration            = 8  // 3.4-IV0
	levelSCRAM                = 11 // 3.5-IV2
	levelTransactions         = 13 // 3.6-IV1
	levelTokens               = 14 // 3.6-IV2
	levelControllers          = 15 // 3.7-IV0
	levelDirectories          = 17 // 3.7-IV2
	levelELR                  = 23 // 4.0-IV1
	levelCordoned             = 30 // 4.3-IV0
	levelCIDR                 = 32 // 4.4-IV1
	levelUnregisterController = 33 // 4.4-IV2
)

// KIP-868. The transaction that bootstraps a cluster sets metadata.version itself.
func beginTransaction(d *decision) {
	d.require(d.first, "transactions are not nested")
	d.require(d.end.Feature(image.MetadataVersion) >= levelTransactions, "metadata.version supports transactions")
}

func endTransaction(d *decision) {
	d.require(d.last && d.change[0].record.Type() == image.TypeBeginTransaction, "it ends a transaction")
}

func obsolete(d *decision) { d.require(false, "no supported metadata.version writes this type") }

func subset[T comparable](part, whole []T) bool { return len(without(part, whole)) == 0 }

func without[T comparable](list, removed []T) (rest []T) {
	for _, x := range list {
		if !slices.Contains(removed, x) {
			rest = append(rest, x)
		}
	}
	return rest
}

func distinct[T comparable](list []T) bool {
	for i, x := range list {
		if slices.Contains(list[:i], x) {
			return false
		}
	}
	return true
}
