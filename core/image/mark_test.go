package image

import "testing"

func TestMarksDistinguishHistories(t *testing.T) {
	first := EpochSpan{Epoch: 1, First: 100}
	original := Lineage{Epochs: []EpochSpan{first, {Epoch: 2, From: 10, First: 200}}}
	mark := original.Mark(At{Offset: 19, Epoch: 2})
	for name, c := range map[string]struct {
		epochs []EpochSpan
		lacks  bool
	}{
		"the same log":            {original.Epochs, false},
		"a later election":        {append(original.Epochs[:2:2], EpochSpan{Epoch: 3, From: 20, First: 300}), false},
		"a step of the clock":     {append(original.Epochs[:2:2], EpochSpan{Epoch: 2, From: 15, First: 50}), false},
		"a snapshot of Kafka":     {[]EpochSpan{{Epoch: 2, From: 15, First: 250}}, false},
		"a later snapshot":        {[]EpochSpan{{Epoch: 7, From: 25, First: 900}}, false},
		"a restore in the epoch":  {append(original.Epochs[:2:2], EpochSpan{Epoch: 3, From: 19, First: 300}), true},
		"a clone that came first": {[]EpochSpan{first, {Epoch: 2, From: 10, First: 190}}, true},
	} {
		if l := (Lineage{Epochs: c.epochs}); l.Lacks(mark, 30) != c.lacks {
			t.Errorf("%s: Lacks is not %t", name, c.lacks)
		}
	}
	if !original.Lacks(mark, 19) {
		t.Error("a shorter log has the mark")
	}
}
