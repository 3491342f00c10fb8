package workload

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/scenario"
)

// trimmer deletes records of its client's topic while others produce and read. The topic lives as long as the world, so what was answered must hold over every
// crash: it asks for each start once more when the power has failed for the last time.
type trimmer struct {
	pacing
	c     *Client
	line  *Line
	rng   prng.Source
	parts []trimming
	at    int // the partition that the request under way is of
	left  int
	last  []bool // by partition: whether its start was told after the last power loss
}

func newTrimmer(c *Client) *trimmer {
	t := &trimmer{c: c, rng: scenario.Source(c.W.Opt.Seed, scenario.ForTrims+scenario.Purpose(c.id)), left: c.opt.Trims}
	for i := range c.topic.Partitions {
		t.parts = append(t.parts, trimming{topic: c.topic.Name, partition: i, loose: c.W.Opt.Retains,
			replicated: !c.W.Alone()})
	}
	t.last = make([]bool, len(t.parts))
	return t
}

func (t *trimmer) Poll(now Time) kmsg.Request {
	w := t.c.W
	if t.waits(now) || !t.c.known {
		return nil
	}
	if w.Phase == cluster.PhaseDrain {
		if t.at = slices.Index(t.last, false); t.at < 0 {
			return nil
		}
		if t.nextAt = now + 100*Millisecond; w.redirectToLeader(t.line, t.c.topic.Name, t.parts[t.at].partition) {
			return nil
		}
		t.busy = true
		return t.parts[t.at].look()
	}
	if w.Phase != cluster.PhaseSafety || t.left == 0 {
		return nil
	}
	if w.redirectToLeader(t.line, t.c.topic.Name, t.parts[t.at].partition) {
		t.nextAt = now + 100*Millisecond
		return nil
	}
	t.left--
	t.busy, t.nextAt = true, now+Time(t.rng.N(uint64(w.Opt.Safety)/uint64(t.c.opt.Trims)))
	if w.Alone() { // of several it was drawn before: the line leads to its leader
		t.at = t.rng.IntN(len(t.parts))
	}
	p := &t.parts[t.at]
	p.end = w.Ledger.Part(t.c.opt.Topic, p.partition).AckedEnd
	if t.rng.IntN(6) == 0 {
		return p.delete(toTheWatermark, t.c.opt.TimeoutMs)
	}
	return p.request(&t.rng, t.c.opt.TimeoutMs)
}

func (t *trimmer) Answered(_ kmsg.Request, resp kmsg.Response) {
	t.busy = false
	p := &t.parts[t.at]
	switch a := resp.(type) {
	case *kmsg.DeleteRecordsResponse:
		p.deleted(&a.Topics[0].Partitions[0])
	case *kmsg.ListOffsetsResponse:
		told := &a.Topics[0].Partitions[0]
		if found := p.listed(told); found != "" && !t.c.W.Exempt(t.hurt(), mark.ExemptCorruptFiles) {
			t.c.W.Fail(cluster.Correctness, "start", found)
		}
		t.last[t.at] = t.c.W.Phase == cluster.PhaseDrain && errcode.Code(told.ErrorCode) == errcode.None
	}
	if !t.c.W.Alone() {
		t.at = t.rng.IntN(len(t.parts))
	}
}

// hurt reports whether damage has hit the partition: its log may begin behind what was hit.
func (t *trimmer) hurt() bool {
	return len(t.c.W.Ledger.Part(t.c.opt.Topic, t.parts[t.at].partition).Damaged) > 0
}

func (t *trimmer) Unfinished() string {
	if i := slices.Index(t.last, false); i >= 0 {
		return fmt.Sprintf("no broker has returned the log start offset of %s-%d", t.c.topic.Name, i)
	}
	return ""
}

// trimmed is below which offset clients have asked for the records of a partition to be deleted.
func (w *Driver) trimmed(topic string, partition int32) (below record.Offset) {
	for _, c := range w.clients {
		for _, l := range c.lines {
			if t, ok := l.Talk.(*trimmer); ok && c.topic.Name == topic && int(partition) < len(t.parts) {
				below = max(below, t.parts[partition].asked)
			}
		}
	}
	return below
}
