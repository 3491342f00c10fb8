package metadata

import (
	"fmt"
	"slices"

	"odradek/core/controller"
	"odradek/core/image"
	"odradek/core/record"
)

const (
	// MaxBatchBytes limits a batch of the metadata log. Earlier releases cannot fetch a batch of over 8 MiB.
	MaxBatchBytes = 8_000_000
	// recordOverhead is the approximate size of a record in a batch, without its value.
	recordOverhead = 11
)

// AppendAll appends the records of one change, and returns the offset whose commit commits the last. A controller can
// fail between two batches, so only a change whose every prefix is safe is divided into several.
func (l *Log) AppendAll(records []image.Record) (end record.Offset) {
	if slices.ContainsFunc(records, raisesKRaftVersion) {
		end, records = l.appendControls(l.Quorum.Raise()), slices.DeleteFunc(slices.Clone(records), raisesKRaftVersion)
	}
	if slices.ContainsFunc(records, needsOneBatch) {
		return l.Append(records)
	}
	for len(records) > 0 {
		n := l.fitting(records[:min(len(records), controller.MaxRecords)])
		end = l.Append(records[:n])
		records = records[n:]
	}
	return end
}

// CheckSize returns an error for the client if a change needs a single batch but does not fit into one.
func (l *Log) CheckSize(records []image.Record) error {
	if !slices.ContainsFunc(records, needsOneBatch) || l.fitting(records) == len(records) {
		return nil
	}
	return fmt.Errorf("nothing was changed, because this change needs %d metadata records, which exceed the limit of "+
		"%d bytes: split the request, or set the property on groups of topics before you change the default",
		len(records), MaxBatchBytes)
}

// fitting returns how many of the first records fit into one batch. The size limit of requests ensures that one does.
func (l *Log) fitting(records []image.Record) int {
	if len(records) == 1 {
		return 1
	}
	level, size := l.Working().Feature(image.MetadataVersion), 0
	var value []byte
	for i, r := range records {
		if raisesKRaftVersion(r) { // it becomes a control batch
			continue
		}
		value = encode(value[:0], r, level)
		if size += len(value) + recordOverhead; size > MaxBatchBytes {
			return max(i, 1)
		}
	}
	return len(records)
}

// encode appends a record in the version that the metadata.version level requires.
func encode(dst []byte, r image.Record, level int16) []byte {
	dst, err := image.AppendRecord(dst, r, image.VersionFor(r, level))
	if err != nil {
		panic("invariant: cannot encode a metadata record that this controller generated: " + err.Error())
	}
	return dst
}

// needsOneBatch reports whether a record must be committed together with the rest of its change. For example, a lower
// min.insync.replicas is safe only with the records that empty the ELRs. The other records are independent of each
// other, or, like the fencing of a broker, follow their consequences.
func needsOneBatch(r image.Record) bool {
	switch r.Type() {
	case image.TypePartitionChange, image.TypeRegisterBroker, image.TypeUnregisterBroker,
		image.TypeBrokerRegistrationChange, image.TypeProducerIDs, image.TypeRemoveTopic,
		image.TypeAccessControlEntry, image.TypeRemoveAccessControlEntry,
		image.TypeUserScramCredential, image.TypeRemoveUserScramCredential:
		return false
	}
	return true
}
