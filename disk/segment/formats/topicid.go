package formats

import (
	"math/bits"
	"slices"
	"strings"

	"odradek/core/record"
)

// StartPrefix begins the name of a start file.
const StartPrefix = "odradek-log-start-"

// LostTopicID reports whether a partition directory belongs to the topic that the list of streams names, although its
// partition.metadata does not say so. text is the content of that file, and names lists the directory.
//
// A valid file with another ID counts as corrupt only if a single bit differs, because Kafka or an operator may have
// replaced the directory. A directory with neither a segment nor a start file has lost everything, or is left from the
// interrupted creation of another topic's partition.
func LostTopicID(text []byte, names []string, listed record.UUID) bool {
	if found, err := ParsePartitionMetadata(text); err == nil {
		return found != listed && DiffersInOneBit(text, PartitionMetadata(listed))
	}
	hasFile := slices.Contains(names, MetadataFile)
	return slices.ContainsFunc(names, func(name string) bool {
		return hasFile && strings.HasPrefix(name, StartPrefix) || strings.HasSuffix(name, LogSuffix)
	})
}

// DiffersInOneBit compares two versions of a text file up to the end of the shorter one. It thus ignores a final
// newline, which Kafka omits.
func DiffersInOneBit(a, b []byte) bool {
	differing := 0
	for i := range min(len(a), len(b)) {
		differing += bits.OnesCount8(a[i] ^ b[i])
	}
	return differing == 1
}
