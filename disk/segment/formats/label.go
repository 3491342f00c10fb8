package formats

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core/record"
)

// Label is what a log has recorded about one of its segments (design record 115). It is stored as the name of an empty
// file, so it has no data block that could be corrupt. The name ends in DeletedSuffix: Apache Kafka and earlier
// releases remove such files when they open the log, so a label that exists cannot have missed their changes.
type Label struct {
	Kind    LabelKind
	Base    record.Offset
	Size    int64  // of the segment's file, for LabelClosed and LabelLost
	Aborted int32  // the number of entries in the transaction index. An active segment may have further ones
	Sum     uint32 // the CRC-32C of those entries

	// Only LabelClosed has these fields. They are zero in the labels of release 0.7.0.
	Next record.Offset // the base offset of the following segment
	Compactions
}

// Compactions is the effect of compaction on a segment, including the segments that were merged into it.
type Compactions struct {
	Passes int32 // Of two labels for one segment, the one with more passes is the newer one.
	Purged bool  // a tombstone or a transaction marker was removed
}

// LabelKind says what a label states about its segment.
type LabelKind int8

// The kinds of labels.
const (
	NoLabel     LabelKind = iota
	LabelClosed           // the segment was closed with Size bytes
	LabelActive           // the segment may still grow
	LabelLost             // the offsets behind the first Size bytes were lost, and the true size is unknown
	// LabelFirst is a further label, which says only that its segment is the first of the log. Its name differs from
	// all other names of that segment, so that a pattern which removes those leaves it.
	LabelFirst
)

const (
	labelPrefix = "odradek-segment-"
	firstPrefix = "odradek-first-"
)

// Name returns the name of the label's file, or "" for NoLabel.
func (l Label) Name() string {
	size, rest := strconv.FormatInt(l.Size, 10), ""
	switch {
	case l.Kind == NoLabel:
		return ""
	case l.Kind == LabelFirst:
		return fmt.Sprint(firstPrefix, int64(l.Base), DeletedSuffix)
	case l.Kind == LabelActive:
		size = "active"
	case l.Kind == LabelLost:
		rest = "-lost"
	case l.Purged:
		rest = fmt.Sprintf("-%d-%d-purged", int64(l.Next), l.Passes)
	case l.Next > 0:
		rest = fmt.Sprintf("-%d-%d", int64(l.Next), l.Passes)
	}
	return fmt.Sprintf("%s%d-%s-%d-%08x%s%s", labelPrefix, int64(l.Base), size, l.Aborted, l.Sum, rest, DeletedSuffix)
}

// ParseLabel is the inverse of Name.
func ParseLabel(name string) (Label, bool) {
	// A field that does not parse gives a label with another name.
	number := func(field string, base int) int64 {
		n, _ := strconv.ParseInt(field, base, 64)
		return n
	}
	if rest, ok := strings.CutPrefix(name, firstPrefix); ok {
		l := Label{Kind: LabelFirst, Base: record.Offset(number(strings.TrimSuffix(rest, DeletedSuffix), 10))}
		return l, l.Base >= 0 && l.Name() == name
	}
	rest, ok := strings.CutPrefix(name, labelPrefix)
	if !ok {
		return Label{}, false
	}
	fields := strings.Split(strings.TrimSuffix(rest, DeletedSuffix), "-")
	if len(fields) < 4 {
		return Label{}, false
	}
	l := Label{Kind: LabelClosed, Base: record.Offset(number(fields[0], 10)), Size: number(fields[1], 10),
		Aborted: int32(number(fields[2], 10)), Sum: uint32(number(fields[3], 16))}
	switch {
	case fields[1] == "active":
		l.Kind = LabelActive
	case len(fields) == 5:
		l.Kind = LabelLost
	case len(fields) > 5:
		l.Next, l.Passes, l.Purged = record.Offset(number(fields[4], 10)), int32(number(fields[5], 10)), len(fields) > 6
	}
	return l, l.Name() == name
}

// IsLabel reports whether a file name is that of a Label.
func IsLabel(name string) bool {
	_, ok := ParseLabel(name)
	return ok
}
