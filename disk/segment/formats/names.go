// Package formats defines the names and the encodings of the small files in a log directory. It does no I/O.
package formats

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
)

// Names of Kafka's files in a partition's folder.
const (
	MetadataFile    = "partition.metadata"
	LogSuffix       = ".log"
	NextSuffix      = ".log.next" // a segment that has begun before its predecessor is durable
	IndexSuffix     = ".index"
	TimeIndexSuffix = ".timeindex"
	TxnIndexSuffix  = ".txnindex"
	DeletedSuffix   = ".deleted" // a file that Kafka was about to remove
	CleanedSuffix   = ".cleaned" // a compaction that never finished
	TmpSuffix       = ".tmp"     // a Store that never finished
	SwapSuffix      = ".swap"    // a file that takes the place of others
	DeleteSuffix    = "-delete"  // a folder whose removal has begun
	StraySuffix     = "-stray"   // a folder that the metadata does not know; nobody opens it
	nameMax         = 255        // longest file name
)

func FolderName(topic string, partition int32) string {
	return topic + "-" + strconv.Itoa(int(partition))
}

// DeletedName is <topic>-<partition>.<32 hex>-delete. Kafka draws the 32 digits at random; the topic id,
// never reused, makes the name
// unique without a draw. The topic is cut so that the name stays a file name.
func DeletedName(topic string, id stream.ID) string { return AsideName(topic, id, DeleteSuffix) }

func AsideName(topic string, id stream.ID, suffix string) string {
	tail := fmt.Sprintf("-%d.%x%s", id.Partition, id.Topic[:], suffix)
	return topic[:min(len(topic), nameMax-len(tail))] + tail
}

// IsDeletedName reports whether a folder has a name as deletedName, or Kafka, gives. Others that end in the
// same word are somebody's own.
func IsDeletedName(name string) bool {
	rest, ok := strings.CutSuffix(name, DeleteSuffix)
	dot := strings.LastIndexByte(rest, '.')
	if !ok || dot < 0 || len(rest)-dot-1 != 32 || strings.Trim(rest[dot+1:], "0123456789abcdef") != "" {
		return false
	}
	_, _, ok = ParseFolder(rest[:dot])
	return ok
}

// ParseFolder splits <topic>-<partition> at the last dash; ok is false for every other name.
func ParseFolder(name string) (topic string, partition int32, ok bool) {
	dash := strings.LastIndexByte(name, '-')
	if dash <= 0 {
		return "", 0, false
	}
	n, err := strconv.ParseInt(name[dash+1:], 10, 32)
	if err != nil || n < 0 || strconv.FormatInt(n, 10) != name[dash+1:] {
		return "", 0, false
	}
	return name[:dash], int32(n), true
}

func LogName(base record.Offset) string { return segmentFileName(base, LogSuffix) }

func NextName(base record.Offset) string { return segmentFileName(base, NextSuffix) }

func IndexName(base record.Offset) string { return segmentFileName(base, IndexSuffix) }

func TimeIndexName(base record.Offset) string { return segmentFileName(base, TimeIndexSuffix) }

// segmentFileName pads an offset to 20 digits.
func segmentFileName(base record.Offset, suffix string) string {
	var buf [20]byte
	digits := strconv.AppendInt(buf[:0], int64(base), 10)
	return "00000000000000000000"[len(digits):] + string(digits) + suffix
}

func ParseLog(name string) (base record.Offset, ok bool) {
	digits, found := strings.CutSuffix(name, LogSuffix)
	if !found || len(digits) != 20 {
		return 0, false
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	return record.Offset(n), err == nil && n >= 0
}

func TxnIndexName(base record.Offset) string { return segmentFileName(base, TxnIndexSuffix) }

func PartitionMetadata(topic record.UUID) []byte {
	return []byte("version: 0\ntopic_id: " + topic.String() + "\n")
}

// ParsePartitionMetadata reads the two lines; anything else is an error, for example the empty file that a
// power loss leaves.
func ParsePartitionMetadata(text []byte) (record.UUID, error) {
	lines := strings.Split(strings.TrimRight(string(text), "\n"), "\n")
	if len(lines) != 2 || lines[0] != "version: 0" || !strings.HasPrefix(lines[1], "topic_id: ") {
		return record.UUID{}, errors.New("expected the two lines \"version: 0\" and \"topic_id: <id>\"")
	}
	id, err := record.ParseUUID(strings.TrimPrefix(lines[1], "topic_id: "))
	if err == nil && id.IsZero() {
		err = errors.New("topic_id is the zero UUID, which is not a valid topic ID")
	}
	return id, err
}
