package formats

import (
	"fmt"
	"math"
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

// damagedSuffix is like SupersededSuffix for a corrupt segment.
const damagedSuffix = LogSuffix + ".damaged"

// Kept describes a file with either suffix.
type Kept struct {
	Base, End record.Offset
	IsCorrupt bool
}

// Name returns the name of the file.
func (k Kept) Name() string {
	suffix := SupersededSuffix
	if k.IsCorrupt {
		suffix = damagedSuffix
	}
	return segmentFileName(k.Base, fmt.Sprintf("-%020d%s", k.End, suffix))
}

// ParseKept parses the name of such a file. Release 0.7.0 names a corrupt segment without its end, which is then the
// highest possible one.
func ParseKept(name string) (k Kept, ok bool) {
	offsets, isIntact := strings.CutSuffix(name, SupersededSuffix)
	if !isIntact {
		offsets, k.IsCorrupt = strings.CutSuffix(name, damagedSuffix)
	}
	base, end, hasEnd := strings.Cut(offsets, "-")
	k.Base, ok = ParseLog(base + LogSuffix)
	if !ok || offsets == name {
		return k, false
	}
	if !hasEnd {
		k.End = k.Base + math.MaxInt32
		return k, k.IsCorrupt
	}
	k.End, ok = ParseLog(end + LogSuffix)
	return k, ok
}

// IsRemoved reports whether a file holds batches that are no longer part of the log.
func IsRemoved(name string) bool {
	return strings.HasSuffix(name, TruncatedSuffix) || strings.HasSuffix(name, RescuedSuffix) ||
		strings.HasSuffix(name, SupersededSuffix)
}
