package contract

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"odradek/core/record"
)

// Kafka's small files of a log directory. A checkpoint is text: its version, the number of entries,
// and a line for each partition that has something to say.
const (
	LogStartCheckpoint      = "log-start-offset-checkpoint"      // log starts that are no segment's base: what DeleteRecords promised
	RecoveryPointCheckpoint = "recovery-point-offset-checkpoint" // what lies below needs no reading at a start
	HighWatermarkCheckpoint = "replication-offset-checkpoint"    // what was committed, and durable here
	CleanerCheckpoint       = "cleaner-offset-checkpoint"        // what lies below is compacted
	CleanMark               = ".kafka_cleanshutdown"             // the last stop was clean
)

// CheckpointEntry is one line of a checkpoint.
type CheckpointEntry struct {
	Topic     string
	Partition int32
	Offset    record.Offset
}

// FormatCheckpoint writes Kafka's text form: the version 0, the number of entries, an entry a line.
func FormatCheckpoint(entries []CheckpointEntry) []byte {
	var lines []byte
	for i := range entries {
		lines = entries[i].Append(lines)
	}
	return CheckpointText(len(entries), lines)
}

// append writes e as one line of a checkpoint.
func (e *CheckpointEntry) Append(dst []byte) []byte {
	dst = append(append(dst, e.Topic...), ' ')
	dst = append(strconv.AppendInt(dst, int64(e.Partition), 10), ' ')
	return append(strconv.AppendInt(dst, int64(e.Offset), 10), '\n')
}

// CheckpointText puts the version and the number of entries in front of their lines.
func CheckpointText(count int, lines []byte) []byte {
	out := strconv.AppendInt(append(make([]byte, 0, len(lines)+16), "0\n"...), int64(count), 10)
	return append(append(out, '\n'), lines...)
}

// ParseCheckpoint reads Kafka's text form. The error says which line is wrong. An empty file is none that was cut short, for it is replaced whole: Kafka
// makes it so at its first start and may end before it writes anything.
func ParseCheckpoint(text []byte) ([]CheckpointEntry, error) {
	if len(text) == 0 {
		return nil, nil
	}
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if len(lines) < 2 || lines[0] != "0" {
		return nil, fmt.Errorf("line 1: expected checkpoint file version 0")
	}
	n, err := strconv.Atoi(lines[1])
	if err != nil || n != len(lines)-2 {
		return nil, fmt.Errorf("line 2: the entry count is %q, but the file contains %d entries", lines[1],
			len(lines)-2)
	}
	var entries []CheckpointEntry
	for i, line := range lines[2:] {
		f := strings.Split(line, " ")
		if len(f) != 3 || f[0] == "" {
			return nil, fmt.Errorf("line %d: invalid entry %q: expected TOPIC PARTITION OFFSET", i+3, line)
		}
		partition, err1 := strconv.ParseInt(f[1], 10, 32)
		offset, err2 := strconv.ParseInt(f[2], 10, 64)
		if err1 != nil || err2 != nil || partition < 0 || offset < 0 {
			return nil,
				fmt.Errorf("line %d: invalid entry %q: the partition and the offset must be non-negative integers", i+3,
					line)
		}
		entries = append(entries, CheckpointEntry{f[0], int32(partition), record.Offset(offset)})
	}
	return verifyChecksum(entries)
}

// ChecksumTopic is the topic of the entry whose offset is the CRC-32 of the other entries. No real topic can have that
// name. Apache Kafka and earlier releases ignore the entry, and omit it when they write the file.
const ChecksumTopic = "odradek~checksum"

func checksumOf(entries []CheckpointEntry) CheckpointEntry {
	var line []byte
	var sum uint32
	for i := range entries {
		line = entries[i].Append(line[:0])
		sum = crc32.Update(sum, crc32.IEEETable, line)
	}
	return CheckpointEntry{Topic: ChecksumTopic, Offset: record.Offset(sum)}
}

// WithChecksum returns a checkpoint with a checksum as its last entry. It returns a malformed one unchanged.
func WithChecksum(text []byte) []byte {
	entries, err := ParseCheckpoint(text)
	if err != nil {
		return text
	}
	return FormatCheckpoint(append(entries, checksumOf(entries)))
}

// verifyChecksum returns the entries without their checksum, if they have one.
func verifyChecksum(entries []CheckpointEntry) ([]CheckpointEntry, error) {
	at := slices.IndexFunc(entries, func(e CheckpointEntry) bool { return e.Topic == ChecksumTopic })
	if at < 0 {
		return entries, nil
	}
	stored := entries[at]
	entries = slices.Delete(entries, at, at+1)
	if computed := checksumOf(entries); computed != stored {
		return nil, fmt.Errorf("line %d: the checksum is %d, but the entries have the checksum %d", at+3,
			stored.Offset, computed.Offset)
	}
	return entries, nil
}
