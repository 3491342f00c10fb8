package tiercmd

import (
	"fmt"
	"testing"

	"odradek/clientlib"
)

func TestInternalTopicsComeLastOrAreOmitted(t *testing.T) {
	of := func(topic string) (p clientlib.TierPartition) {
		p.Topic = topic
		return p
	}
	partitions := []clientlib.TierPartition{of("__consumer_offsets"), of("_schemas"), of("orders")}
	const complete = "_schemas orders __consumer_offsets "
	for _, c := range []struct {
		table, all bool
		want       string
	}{
		{false, false, complete}, {true, true, complete},
		{true, false, "the list omits 1 partition of internal topics: add --internal to see them; _schemas orders "},
	} {
		got := ""
		s := Session{Table: c.table, Log: func(format string, args ...any) { got += fmt.Sprintf(format+"; ", args...) }}
		for _, p := range s.partitionsToList(partitions, c.all) {
			got += p.Topic + " "
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
