package formats

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/record"
)

func TestLabelRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		label := Label{Base: record.Offset(rapid.Int64Min(0).Draw(t, "base")),
			Size:    rapid.Int64Range(ActiveSize, math.MaxInt64).Draw(t, "size"),
			Aborted: rapid.Int32Min(0).Draw(t, "aborted"), Sum: rapid.Uint32().Draw(t, "sum")}
		if got, ok := ParseLabel(label.Name()); !ok || got != label {
			t.Fatalf("%s is parsed as %+v, %t", label.Name(), got, ok)
		}
	})
}

func TestOtherNamesAreNoLabels(t *testing.T) {
	for _, name := range []string{"00000000000000000000.log.deleted", "odradek-segment-0-10-0-00000000",
		"odradek-segment-0-ten-0-00000000.deleted", "odradek-segment-0--1-0-00000000.deleted",
		"odradek-segment-0-10-0-0.deleted", "odradek-segment-.deleted"} {
		if IsLabel(name) {
			t.Errorf("%s counts as a label", name)
		}
	}
}
