package formats

import (
	"testing"

	"odradek/core/record"
)

func TestReplayAppliesAnOlderEpochAfterAnExpiry(t *testing.T) {
	w := ProducerWindows{}
	w.Enter(&record.Batch{BaseOffset: 24, ProducerID: 7, ProducerEpoch: 2, BaseSequence: 3})
	w.Enter(&record.Batch{BaseOffset: 29, ProducerID: 7, ProducerEpoch: 1, Attributes: record.AttrTransactional})
	if e := w.Entries()[0]; e.Epoch != 1 || e.Last().Offset != 29 || !e.Open {
		t.Errorf("the state is %+v, expected an open transaction at offset 29 in epoch 1", e)
	}
}
