package inventory

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"odradek/core/record"
	"odradek/disk/segment/formats"
)

// files is a directory. Only segments have contents.
type files map[string]segmentFile

type segmentFile struct {
	size int64
	Contents
}

// parseFiles reads a list of files, whose batches have one offset and ten bytes:
//
//	0-4        a segment with the offsets 0 to 3
//	0-9/20     the same up to offset 8, compacted to 20 bytes
//	0-4+5      with five bytes of garbage behind the batches
//	0-9/20@2   whose last batch but one ends at offset 2
//	4.index    an index
//	L0-40-4-1  a label, by the fields of its name without those of the transaction index
//	F0         the label of the first segment
func parseFiles(text string) files {
	all := files{}
	for _, word := range strings.Fields(text) {
		number := func(separator string, otherwise int64) int64 {
			_, rest, ok := strings.Cut(word, separator)
			if !ok {
				return otherwise
			}
			n, _ := strconv.ParseInt(rest[:len(rest)-len(strings.TrimLeft(rest, "0123456789"))], 10, 64)
			return n
		}
		base := record.Offset(number("", 0))
		switch fields := strings.Split(word[1:], "-"); {
		case word[0] == 'F':
			all["odradek-first-"+word[1:]+".deleted"] = segmentFile{}
		case word[0] == 'L':
			all["odradek-segment-"+strings.Join(slices.Insert(fields, 2, "0-00000000"), "-")+".deleted"] = segmentFile{}
		case strings.Contains(word, "."):
			all[fmt.Sprintf("%020d%s", base, word[strings.Index(word, "."):])] = segmentFile{}
		default:
			end := number("-", 0)
			bytes := number("/", 10*(end-int64(base)))
			all[formats.LogName(base)] = segmentFile{bytes + number("+", 0), Contents{Bytes: bytes,
				End: record.Offset(end), LastBase: record.Offset(end - 1),
				PreviousEnd: record.Offset(number("@", end-1))}}
		}
	}
	return all
}

// repair makes up to limit repairs. It returns the first and the last finding for each segment.
func (f files) repair(t *testing.T, d Directory, limit int) (first, last map[record.Offset]State, reads int) {
	d.Size = func(base record.Offset) int64 { return f[formats.LogName(base)].size }
	d.Read = func(base record.Offset) Contents { reads++; return f[formats.LogName(base)].Contents }
	first = map[record.Offset]State{}
	for range 5 {
		d.Names = slices.Sorted(maps.Keys(f))
		plan := Check(d)
		last = map[record.Offset]State{}
		for base, found := range plan.Findings { // any order: independent
			if last[base] = found.State; first[base] == "" {
				first[base] = found.State
			}
		}
		for _, r := range plan.Repairs {
			if limit--; limit < 0 {
				return first, last, reads
			}
			_, exists := f[r.Name]
			if base, _ := formats.ParseLog(r.Name); r.Action == Create && !exists {
				f[r.Name] = segmentFile{Contents: Contents{End: base}}
			} else if r.Action == Remove || r.Action == SetAside {
				if delete(f, r.Name); !exists {
					t.Errorf("%+v: the file does not exist", r)
				}
			}
		}
		if len(plan.Repairs) == 0 {
			return first, last, reads
		}
	}
	t.Fatalf("the repairs do not end: %v", d.Names)
	return nil, nil, 0
}

// describe lists the segments that are not in an ordinary state.
func describe(states map[record.Offset]State) string {
	var list []string
	for _, base := range slices.Sorted(maps.Keys(states)) {
		if state := states[base]; state != Active && state != Intact && state != Unlabelled {
			list = append(list, fmt.Sprint(base, " ", state))
		}
	}
	return strings.Join(list, ", ")
}

func TestCheck(t *testing.T) {
	const (
		written = "L0-40-4-0 L4-40-8-0 " // the labels of two segments
		merged  = "L0-20-8-1 "           // their label after a compaction
	)
	for _, c := range []struct {
		name, files string
		known       Directory
		found       string // the findings that need attention
		left        string // those that remain after the repairs
	}{
		{name: "intact", files: written + "F0 0-4 4-8 8-9"},
		{name: "written by Kafka", files: "0-3 4-8 8-9"},
		{name: "written by 0.7.0", files: "L0-30 L4-40 0-3 4-8 8-9"},
		{name: "garbage behind the batches", files: written + "0-4+5 4-8 8-9"},
		{name: "interrupted roll", files: written + "0-4 4-7"},
		{name: "cut", files: written + "0-2 4-8 8-9", found: "0 short", left: "0 short"},
		{name: "lost end", files: "L0-20-lost 0-2 4-5", found: "0 lost end", left: "0 lost end"},
		{name: "put back", files: "L0-0-lost 0-4 4-5"},

		{name: "removed", files: written + "0-4 8-9", found: "4 missing", left: "4 short"},
		{name: "removed with its label", files: "L0-40-4-0 0-4 8-9", found: "4 missing", left: "4 lost end"},
		{name: "removed with all labels", files: "0-4 4.index 8-9"},
		{name: "but not its transaction index", files: "0-4 4.txnindex 8-9", found: "4 missing", left: "4 lost end"},
		{name: "index of a merged segment", files: "0-8 4.txnindex 8-9"},
		{name: "label of a merged segment", files: written + merged + "0-8/20 8-9"},
		{name: "first removed", files: "F0 8-9", found: "0 missing", left: "0 lost end"},
		{name: "below the log start", files: "F0 8-9", known: Directory{Start: 8}},
		{name: "interrupted retention", files: "0.index 0.txnindex 8-9"},
		{name: "first removed after Kafka", files: "0.index 4.index 8-9", known: Directory{DeletionsFinished: true},
			found: "0 missing", left: "0 lost end"},
		{name: "active removed", files: "L0-40-4-0 0-4", known: Directory{DurableEnd: 6},
			found: "4 missing", left: "4 lost end"},
		{name: "active removed, with its index left", files: "0-4 4.timeindex", known: Directory{DurableEnd: 6},
			found: "4 missing", left: "4 lost end"},
		{name: "active without its final name", files: "L0-40-4-0 0-4 4.log.next", known: Directory{DurableEnd: 6}},
		{name: "interrupted truncation", files: "L0-40-4-0 0-4 4.index", known: Directory{DurableEnd: 4}},

		{name: "copied in two passes", files: written + merged + "0-8/20 4-8 8-9", found: "4 merged"},
		{name: "the merged one is corrupt", files: written + merged + "0-1+10 4-8 8-9", found: "4 surplus"},
		{name: "truncated between the passes", files: "L0-40-4-0 L0-80-8-0 0-8 4-6 8-9", found: "4 surplus"},
		{name: "two passes of Kafka's files", files: "0-7/20@6 4-6 8-9", known: Directory{HasOverlap: true},
			found: "4 surplus"},
		{name: "only one batch overlaps", files: "0-8/20@1 4-6 8-9", known: Directory{HasOverlap: true},
			found: "4 surplus"},
		{name: "a corrupt base offset", files: "0-8/40@3 4-8 8-9", known: Directory{HasOverlap: true}},

		{name: "complete backup on top", files: written + merged + "0-4 4-8 8-9", found: "0 older, 4 older"},
		{name: "its own tombstone returns too", files: written + "L0-20-8-1-purged 0-4 4-8 8-9",
			found: "0 older, 4 older"},
		{name: "incomplete backup on top", files: "L0-40-4-0 " + merged + "0-4 4-6 8-9",
			found: "0 older, 4 older", left: "4 lost end"},
		{name: "one older file", files: merged + "0-4 8-9", found: "0 older", left: "0 lost end"},
		{name: "shorter, with its own label", files: "L0-10-1-0 " + merged + "0-1 8-9",
			found: "0 older", left: "0 lost end"},
		{name: "a later tombstone is gone", files: "L0-20-4-1 L4-10-8-2-purged 0-4 4-8/10 8-9",
			found: "0 foreign", left: "0 short"},
		{name: "a merged tombstone is gone", files: "L0-20-8-2-purged 0-4 4-6 8-9",
			found: "0 foreign, 4 foreign", left: "0 short"},
		{name: "from before a truncation", files: "L0-40-4-0 0-6 4-5", found: "0 foreign", left: "0 short"},
	} {
		t.Run(c.name, func(t *testing.T) {
			first, last, reads := parseFiles(c.files).repair(t, c.known, 100)
			if describe(first) != c.found || describe(last) != c.left {
				t.Errorf("found %q and left %q, want %q and %q", describe(first), describe(last), c.found, c.left)
			}
			if isOrdinary := strings.HasPrefix(c.name, "written") || c.name == "intact"; isOrdinary && reads > 0 {
				t.Errorf("%d segments were read", reads)
			}
			for done := range 8 {
				interrupted := parseFiles(c.files)
				interrupted.repair(t, c.known, done)
				_, last, _ := interrupted.repair(t, c.known, 100)
				asLoss := strings.NewReplacer("short", "lost end").Replace
				if asLoss(describe(last)) != asLoss(c.left) {
					t.Errorf("a crash after %d repairs leaves %q, want %q", done, describe(last), c.left)
				}
			}
		})
	}
}
