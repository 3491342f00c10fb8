package segment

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
	metadataFile    = "partition.metadata"
	logSuffix       = ".log"
	indexSuffix     = ".index"
	timeIndexSuffix = ".timeindex"
	txnIndexSuffix  = ".txnindex"
	deletedSuffix   = ".deleted" // a file that Kafka was about to remove
	cleanedSuffix   = ".cleaned" // a compaction that never finished
	tmpSuffix       = ".tmp"     // a Store that never finished
	swapSuffix      = ".swap"    // a file that takes the place of others
	deleteSuffix    = "-delete"  // a folder whose removal has begun
	straySuffix     = "-stray"   // a folder that the metadata does not know; nobody opens it
	nameMax         = 255        // longest file name
)

func folderName(topic string, partition int32) string {
	return topic + "-" + strconv.Itoa(int(partition))
}

// deletedName is <topic>-<partition>.<32 hex>-delete. Kafka draws the 32 digits at random; the topic id, never reused, makes the name
// unique without a draw. The topic is cut so that the name stays a file name.
func deletedName(topic string, id stream.ID) string { return asideName(topic, id, deleteSuffix) }

func asideName(topic string, id stream.ID, suffix string) string {
	tail := fmt.Sprintf("-%d.%x%s", id.Partition, id.Topic[:], suffix)
	return topic[:min(len(topic), nameMax-len(tail))] + tail
}

// isDeletedName reports whether a folder has a name as deletedName, or Kafka, gives. Others that end in the same word are somebody's own.
func isDeletedName(name string) bool {
	rest, ok := strings.CutSuffix(name, deleteSuffix)
	dot := strings.LastIndexByte(rest, '.')
	if !ok || dot < 0 || len(rest)-dot-1 != 32 || strings.Trim(rest[dot+1:], "0123456789abcdef") != "" {
		return false
	}
	_, _, ok = parseFolder(rest[:dot])
	return ok
}

// parseFolder splits <topic>-<partition> at the last dash; ok is false for every other name.
func parseFolder(name string) (topic string, partition int32, ok bool) {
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

func logName(base record.Offset) string { return fmt.Sprintf("%020d%s", int64(base), logSuffix) }

func indexName(base record.Offset) string { return fmt.Sprintf("%020d%s", int64(base), indexSuffix) }

func timeIndexName(base record.Offset) string {
	return fmt.Sprintf("%020d%s", int64(base), timeIndexSuffix)
}

func parseLog(name string) (base record.Offset, ok bool) {
	digits, found := strings.CutSuffix(name, logSuffix)
	if !found || len(digits) != 20 {
		return 0, false
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	return record.Offset(n), err == nil && n >= 0
}

func txnIndexName(base record.Offset) string {
	return fmt.Sprintf("%020d%s", int64(base), txnIndexSuffix)
}

func partitionMetadata(topic record.UUID) []byte {
	return []byte("version: 0\ntopic_id: " + topic.String() + "\n")
}

// parsePartitionMetadata reads the two lines; anything else is an error, for example the empty file that a power loss leaves.
func parsePartitionMetadata(text []byte) (record.UUID, error) {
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
