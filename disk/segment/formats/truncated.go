package formats

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/record"
)

// TruncatedSuffix is the suffix of a file that holds batches that a truncation has removed. The file has the format of
// a .log file. Kafka and earlier releases ignore it.
const TruncatedSuffix = ".truncated"

// TruncatedName returns the name of such a file, given the offset and the leader epoch of its first batch.
func TruncatedName(base record.Offset, epoch record.Epoch) string {
	return segmentFileName(base, fmt.Sprintf("-%010d%s", max(epoch, 0), TruncatedSuffix))
}

// ParseTruncated is the inverse of TruncatedName.
func ParseTruncated(name string) (base record.Offset, epoch record.Epoch, ok bool) {
	rest, found := strings.CutSuffix(name, TruncatedSuffix)
	offset, digits, _ := strings.Cut(rest, "-")
	base, ok = ParseLog(offset + LogSuffix)
	n, err := strconv.ParseUint(digits, 10, 31)
	return base, record.Epoch(n), found && ok && err == nil
}

// RescuedSuffix is the suffix of a discarded segment whose records are missing in the object store. Kafka and earlier
// releases ignore the file.
const RescuedSuffix = ".rescued"

// RescuedName returns the name of such a file. It includes the end offset, so that a shorter segment never replaces a
// longer one.
func RescuedName(base, next record.Offset) string {
	return segmentFileName(base, fmt.Sprintf("-%020d%s", next, RescuedSuffix))
}

// SupersededSuffix is the suffix of an intact segment of a log that is being copied again. Kafka and earlier releases
// ignore the file.
const SupersededSuffix = ".superseded"

// SupersededName returns the name of such a file.
func SupersededName(base, next record.Offset) string {
	return segmentFileName(base, fmt.Sprintf("-%020d%s", next, SupersededSuffix))
}

// ParseSuperseded returns the end offset in the name of such a file.
func ParseSuperseded(name string) (next record.Offset, ok bool) {
	rest, found := strings.CutSuffix(name, SupersededSuffix)
	if !found {
		return 0, false
	}
	_, digits, _ := strings.Cut(rest, "-")
	return ParseLog(digits + LogSuffix)
}

// IsRemoved reports whether a file holds batches that are no longer part of the log.
func IsRemoved(name string) bool {
	return strings.HasSuffix(name, TruncatedSuffix) || strings.HasSuffix(name, RescuedSuffix) ||
		strings.HasSuffix(name, SupersededSuffix)
}
