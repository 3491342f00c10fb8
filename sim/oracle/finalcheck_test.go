package oracle

import (
	"testing"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/record"
)

func (w *watched) Deletable(string, int32) record.Offset         { return 0 }
func (w *watched) Uncommitted(string, int32, record.Offset) bool { return false }

// lossCause is the state of a partition that has lost its record at offset 0.
type lossCause struct {
	watched
	epoch            record.Epoch
	start, deletable record.Offset
	uncommitted      bool
}

func (c *lossCause) LeaderEpoch(string, int32) record.Epoch        { return c.epoch }
func (c *lossCause) LogStart(string, int32) record.Offset          { return c.start }
func (c *lossCause) Deletable(string, int32) record.Offset         { return c.deletable }
func (c *lossCause) Uncommitted(string, int32, record.Offset) bool { return c.uncommitted }

func TestMissingRecordNeedsACause(t *testing.T) {
	for name, c := range map[string]struct {
		acks  int16
		cause lossCause
		want  string
	}{
		"deleted on request":           {-1, lossCause{start: 1, deletable: 1}, ""},
		"log start without a cause":    {-1, lossCause{start: 1}, "R9"},
		"uncommitted with acks=1":      {1, lossCause{epoch: 1, uncommitted: true}, ""},
		"committed with acks=1":        {1, lossCause{epoch: 1}, "R9"},
		"uncommitted, the same leader": {1, lossCause{uncommitted: true}, "R9"},
		"uncommitted with acks=all":    {-1, lossCause{epoch: 1, uncommitted: true}, "R9"},
	} {
		run := &lossCause{}
		rules := Rules{Topics: []Topic{{Name: "t", Partitions: 1, Durable: true, Replicas: 3}}}
		l := NewRecords(run, rules, []Client{{Acks: c.acks}}, 3, run)
		l.RecordProduced(0, 1, 0, &proto.Message{Value: []byte("a")})
		l.Delivered(0, 1, 0, 0, errcode.None, 0)
		*run = c.cause
		if l.CheckFinalRead(); run.fired != c.want {
			t.Errorf("%s: found %q, want %q", name, run.fired, c.want)
		}
	}
}
