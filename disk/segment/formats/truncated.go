package formats

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/record"
)

// TruncatedSuffix ends the name of a file with batches that a truncation has removed. It has the format of a .log file.
// Kafka and earlier releases ignore it.
const TruncatedSuffix = ".truncated"

// TruncatedName names such a file after the offset and the leader epoch of its first batch.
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
