package cli

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
)

func TestManyStalledPartitionsAreSummarized(t *testing.T) {
	var out strings.Builder
	s := &session{cmd: new(cobra.Command)}
	s.cmd.SetErr(&out)
	w := s.watcher()
	list := make([]clientlib.Waiting, 100)
	for i := range list {
		list[i].Partition, list[i].Err = int32(i), errors.New("no leader")
		w.since[clientlib.TopicPartition{Partition: int32(i)}] = time.Now().Add(-quietPeriod)
	}
	w.update(list)
	w.update(list)
	want := strings.Repeat("odradek: waiting: no leader\n", 5) + "odradek: waiting for 95 more partitions\n"
	if out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
