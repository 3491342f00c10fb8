package cluster

import (
	"bytes"
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/sim/oracle"
)

// TestHarmLies: damage is there until all that it hit is whole again, whoever wrote it: a start of the node writes from its journal what was appended last, and no more.
func TestHarmLies(t *testing.T) {
	var whole []byte
	var ends []int
	var builder record.Builder
	for i := range 3 {
		spec := record.PlainSpec(0)
		spec.BaseOffset = record.Offset(i)
		builder.Reset(spec)
		builder.Append(0, nil, bytes.Repeat([]byte{byte('a' + i)}, 100), nil)
		b, err := builder.Build(nil)
		if err != nil {
			t.Fatal(err)
		}
		whole = append(whole, b.Data...)
		ends = append(ends, len(whole))
	}
	// the end of the first, the second, and what the third begins with
	h := Harm{At: int64(ends[0] - 50), Bad: bytes.Repeat([]byte{0xee}, ends[1]-ends[0]+100)}
	hurt := slices.Clone(whole)
	copy(hurt[h.At:], h.Bad)
	half := slices.Clone(hurt)
	copy(half[ends[1]:], whole[ends[1]:])
	behind := int(h.At) + len(h.Bad)
	for name, c := range map[string]struct {
		data []byte
		lies bool
	}{
		"as it was hit":        {hurt, true},
		"partly written again": {half, true},
		"wholly written again": {whole, false},
		"the file is gone":     {nil, false},
		"cut before it":        {whole[:ends[0]], false},
		"cut, and zeros ahead": {append(slices.Clone(whole[:ends[0]]), make([]byte, behind)...), false},
	} {
		if h.liesIn(c.data) != c.lies {
			t.Errorf("%s: it lies there: %v", name, !c.lies)
		}
	}
}

// TestEmptied: a start that finds damage has the log emptied. If the power fails meanwhile the next start may take all behind that damage for lost, and nothing else.
func TestEmptied(t *testing.T) {
	p := partLedger{harms: []Harm{{Hit: []oracle.Batch{{Base: 8, Next: 12}}}}}
	if p.emptied(contract.OffsetRange{From: 8, To: 100}) {
		t.Error("no start has found the damage")
	}
	p.foundLost([]contract.OffsetRange{{From: 8, To: 12}})
	if !p.emptied(contract.OffsetRange{From: 8, To: 100}) || p.emptied(contract.OffsetRange{From: 12, To: 100}) {
		t.Errorf("found damage %+v", p.harms[0])
	}
}
