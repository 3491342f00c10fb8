package oracle

import (
	"testing"

	"odradek/core/api"
	"odradek/core/record"
)

func TestAcknowledgedBatchLacksOnlyCompactedRecords(t *testing.T) {
	var build record.Builder
	build.Reset(record.PlainSpec(0))
	build.Append(0, []byte("key"), []byte("value"), nil)
	first, err := build.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		stored  *record.Batch
		removed [2]bool
		want    bool
	}{
		"second record removed": {&first, [2]bool{false, true}, true},
		"wrong record missing":  {&first, [2]bool{true, false}, false},
		"whole batch removed":   {&record.Batch{}, [2]bool{true, true}, true},
		"whole batch missing":   {&record.Batch{}, [2]bool{false, true}, false},
	} {
		k := Acknowledgement{Result: &api.ProduceResult{}, Sent: &record.Batch{Count: 2, ProducerID: record.NoProducer},
			Compacted: func(offset record.Offset) bool { return c.removed[offset] }}
		if got := k.compactedTo(c.stored, nil); got != c.want {
			t.Errorf("%s: accepted is %t, want %t", name, got, c.want)
		}
	}
}
