package startup

import (
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// StartFile names the empty file by which a partition directory carries its log start offset (design record 97). The
// offset is 0 if the first segment shows the log start.
func StartFile(topic record.UUID, start record.Offset) string {
	name := fmt.Sprintf("%s%d-%x", formats.StartPrefix, int64(start), topic[:])
	return fmt.Sprintf("%s-%08x", name, crc32.ChecksumIEEE([]byte(name)))
}

// CarriedStart returns the highest offset of the topic's valid start files among names, or record.NoOffset.
func CarriedStart(topic record.UUID, names []string) record.Offset {
	start := record.NoOffset
	for _, name := range names {
		rest, ok := strings.CutPrefix(name, formats.StartPrefix)
		if !ok {
			continue
		}
		digits, _, _ := strings.Cut(rest, "-")
		if n, err := strconv.ParseInt(digits, 10, 64); err == nil && name == StartFile(topic, record.Offset(n)) {
			start = max(start, record.Offset(n))
		}
	}
	return start
}

// CarriedTopic returns the topic ID of the first valid start file among names.
func CarriedTopic(names []string) (topic record.UUID, ok bool) {
	for _, name := range names {
		var start record.Offset
		var id []byte
		if _, err := fmt.Sscanf(name, formats.StartPrefix+"%d-%x", &start, &id); err != nil {
			continue
		}
		copy(topic[:], id)
		if name == StartFile(topic, start) {
			return topic, true
		}
	}
	return record.UUID{}, false
}

// Provenance is what a log directory knows about its checkpoint entries for one partition directory. The entries have
// no topic ID, and a crash can leave those of an earlier log with the same name.
type Provenance int8

// The provenances.
const (
	OfThisLog     Provenance = iota // it lists the log, was shut down gracefully, or comes from Apache Kafka
	OfEarlierCopy                   // it has removed a log with the same topic ID
	OfOtherTopic                    // it has removed a log with another topic ID
	Unknown
)

// LogStart is the inventory of one partition's log start offset. Absent offsets are record.NoOffset.
type LogStart struct {
	Provenance Provenance
	Entry      record.Offset // in the checkpoint file of its log directory
	Listed     record.Offset // the highest in the checkpoint files of the log directories that list the log
	Carried    record.Offset // by the partition directory
	Moved      bool          // another log directory lists the log
}

// Decide returns the log start offset, and whether the other checkpoint entries of the log directory apply to the log.
func (s LogStart) Decide() (start record.Offset, entriesApply bool) {
	// Apache Kafka and earlier releases update the checkpoint file, but not the start file.
	start = s.Listed
	if start == record.NoOffset {
		start = max(s.Carried, 0)
	}
	createdByKafka := s.Provenance == Unknown && !s.Moved && s.Carried == record.NoOffset
	entriesApply = s.Provenance == OfThisLog || createdByKafka
	if entriesApply || s.Provenance == OfEarlierCopy && !s.Moved { // DeleteRecords applies to every copy.
		start = max(start, s.Entry)
	}
	return start, entriesApply
}
