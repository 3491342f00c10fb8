package formats

import (
	"testing"

	"pgregory.net/rapid"

	"odradek/core/record"
)

func TestLabelRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		label := Label{Kind: LabelKind(rapid.IntRange(int(LabelClosed), int(LabelFirst)).Draw(t, "kind")),
			Base: record.Offset(rapid.Int64Min(0).Draw(t, "base"))}
		if label.Kind != LabelFirst {
			label.Aborted, label.Sum = rapid.Int32Min(0).Draw(t, "aborted"), rapid.Uint32().Draw(t, "sum")
		}
		if label.Kind == LabelClosed || label.Kind == LabelLost {
			label.Size = rapid.Int64Min(0).Draw(t, "size")
		}
		if label.Kind == LabelClosed && rapid.Bool().Draw(t, "format 10") {
			label.Next = record.Offset(rapid.Int64Min(1).Draw(t, "next"))
			label.Compactions = Compactions{rapid.Int32Min(0).Draw(t, "passes"), rapid.Bool().Draw(t, "purged")}
		}
		if got, ok := ParseLabel(label.Name()); !ok || got != label {
			t.Fatalf("%s is parsed as %+v, %t", label.Name(), got, ok)
		}
	})
}

func TestOtherNamesAreNoLabels(t *testing.T) {
	for _, name := range []string{"00000000000000000000.log.deleted", "odradek-segment-0-10-0-00000000",
		"odradek-segment-0-ten-0-00000000.deleted", "odradek-segment-0--1-0-00000000.deleted",
		"odradek-segment-0-10-0-0.deleted", "odradek-segment-.deleted",
		"odradek-segment-0-10-0-00000000-5.deleted", "odradek-segment-0-10-0-00000000-5-1-other.deleted"} {
		if IsLabel(name) {
			t.Errorf("%s counts as a label", name)
		}
	}
}
