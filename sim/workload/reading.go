package workload

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/base/prng"
	"odradek/core/record"
	"odradek/sim/cluster"
	"odradek/sim/oracle"
	"odradek/sim/requests"
	"odradek/sim/scenario"
)

// reading reads the partitions of a topic, and meanwhile does what applications do: it seeks,
// pauses partitions and asks for latest offsets. The last readers of a world, too: those read every
// partition from its log start up to what its latest offset was. What they are given position.go
// judges.
type reading struct {
	c       *Client
	k       *proto.Consumer
	rng     prng.Source
	reset   proto.Reset
	parts   []cursor // empty: nothing is assigned yet
	next    Time     // of the application's own doings
	busy    Time     // until then it takes nothing
	asks    bool     // a latest offset is asked for
	final   bool
	heardAt int64 // the event in which the last answer came
	read    read  // what is being taken
	edit    *scenario.ClientEdit
}

// cursor is one partition as its reader must find it.
type cursor struct {
	at     record.Offset // the next record to be given; NoOffset: sought and not told yet
	sought sought        // what at rests on, if nothing was read since
	powers int           // losses before what at rests on: the process that served it, or the seek
	since  int           // losses when nothing was waiting to be taken last
	paused bool
	call   int64 // the event before which nothing that waits was served

	// As answers told, whatever the machine made of them.
	fetched int           // losses before the process that gave the last records
	told    record.Offset // highest high watermark
	behind  Time          // since when that is below what was acknowledged; 0: it is not

	end record.Offset // final: where to stop; NoOffset: not known yet
}

// sought is what an application sought.
type sought struct {
	kind   soughtKind
	offset record.Offset     // soughtOffset; soughtLatest: so many before the end
	time   record.UnixMillis // soughtTime
	floor  record.Offset     // what was acknowledged then
}

type soughtKind uint8

const (
	soughtNothing soughtKind = iota // at was read up to
	soughtOffset
	soughtEarliest
	soughtLatest
	soughtTime
)

func newReading(c *Client) *reading {
	o := c.opt
	r := &reading{c: c, edit: c.edit(), rng: scenario.Source(c.W.Opt.Seed, scenario.ForReads+scenario.Purpose(c.id)),
		reset: o.Reset}
	r.k = c.m.NewConsumer(proto.ConsumerConfig{MinBytes: o.MinBytes, MaxBytes: o.MaxBytes, PartitionMaxBytes: o.MaxBytes, MaxWait: int64(o.MaxWaitMs+1) * int64(Millisecond),
		Reset: o.Reset, NoSessions: !o.Sessions, Rack: c.W.Opt.Moves.Rack(c.id)})
	return r
}

// startReaders begins the last phase: for each topic somebody who reads all of it.
func (w *Driver) startReaders() {
	for i := range w.Opt.Topics {
		from := w.clientOf(i)
		if from == nil {
			continue // nobody was there to make it
		}
		opt := &scenario.ClientOptions{Topic: i, Timeout: 5 * Second, Versions: scenario.Versions{Produce: 11,
			Fetch: 12, ListOffsets: 8, Metadata: 12}, MaxBytes: 1 << 20, MaxWaitMs: 100, MinBytes: 1,
			Sessions: from.opt.Sessions, Reset: proto.ResetNone}
		c := newClient(w, int32(len(w.clients)), opt)
		c.begin()
		c.r, c.known = newReading(c), true
		c.r.final = true
		w.clients = append(w.clients, c)
	}
}

func (w *Driver) clientOf(topic int) *Client {
	for _, c := range w.clients {
		if c.opt.Topic == topic {
			return c
		}
	}
	return nil
}

// work does what the application does of its own accord.
func (r *reading) work() {
	now := r.c.W.Now
	switch {
	case !r.c.known || r.edit != nil && r.edit.NoReads:
		return
	case len(r.parts) == 0:
		r.assign()
	case r.c.W.Phase == cluster.PhaseDrain:
		r.busy = 0
		for i := range r.parts {
			r.pause(i, false)
		}
	case now < r.next || r.asks || r.quiet():
		return
	case r.final:
		r.next = now + 20*Millisecond
		for i := range r.parts {
			if r.parts[i].end == record.NoOffset {
				r.listLatest(i)
				return
			}
		}
	default:
		r.next = now + Time(r.rng.N(uint64(Second)))
		r.act(r.rng.IntN(len(r.parts)))
	}
}

// quiet reports whether it does nothing besides reading, if that.
func (r *reading) quiet() bool { return r.edit != nil && (r.edit.NoReads || r.edit.Steady) }

// assign begins with every partition, somewhere.
func (r *reading) assign() {
	r.parts = make([]cursor, r.c.topic.Partitions)
	for i := range r.parts {
		r.parts[i].end = record.NoOffset
		r.k.Assign(r.c.m, int64(r.c.W.Now), r.c.topic.Name, int32(i), proto.At(0))
		r.sought(i, sought{kind: soughtOffset})
		if !r.final && r.rng.IntN(3) == 0 && !r.quiet() {
			r.seek(i, r.draw(i))
		}
	}
}

// act does something with one partition.
func (r *reading) act(i int) {
	switch r.rng.IntN(8) {
	case 0, 1:
		r.seek(i, r.draw(i))
	case 2, 3:
		r.pause(i, !r.parts[i].paused)
	case 4:
		r.busy = r.c.W.Now + Time(r.rng.N(uint64(2*Second)))
		r.next = r.busy
	default:
		r.listLatest(i)
	}
}

// draw draws where to read on: mostly near the end, sometimes behind it.
func (r *reading) draw(i int) sought {
	rng, end := &r.rng, r.acked(i)
	switch rng.IntN(8) {
	case 0:
		return sought{kind: soughtEarliest}
	case 1, 2:
		return sought{kind: soughtLatest}
	case 3:
		return sought{kind: soughtLatest, offset: record.Offset(rng.IntN(20))}
	case 4:
		return sought{kind: soughtTime, time: scenario.WallBase +
			record.UnixMillis(rng.N(uint64(r.c.W.Now/Millisecond+1)))}
	case 5:
		return sought{kind: soughtOffset, offset: end + record.Offset(rng.IntN(10))}
	}
	return sought{kind: soughtOffset, offset: max(0, end-record.Offset(rng.IntN(40)))}
}

// acked is what every acknowledged record of a partition lies below.
func (r *reading) acked(i int) record.Offset {
	return r.c.W.Ledger.Part(r.c.opt.Topic, int32(i)).AckedEnd
}

// floor is what a latest offset does not lie below. In a cluster one that has just begun to lead, or does no longer and has not heard of it, may know less than others
// have acknowledged.
func (r *reading) floor(i int) record.Offset {
	if !r.c.W.Alone() {
		return 0
	}
	return r.acked(i)
}

// floors are those of all partitions.
func (r *reading) floors() []record.Offset {
	out := make([]record.Offset, len(r.parts))
	for i := range out {
		out[i] = r.floor(i)
	}
	return out
}

// seek has a partition read from elsewhere.
func (r *reading) seek(i int, s sought) {
	start := proto.At(s.offset)
	switch s.kind {
	case soughtEarliest:
		start = proto.Earliest()
	case soughtLatest:
		start = proto.Latest(int64(s.offset))
	case soughtTime:
		start = proto.AtTime(s.time)
	}
	r.k.Seek(r.c.m, int64(r.c.W.Now), r.c.topic.Name, int32(i), start)
	r.sought(i, s)
}

func (r *reading) sought(i int, s sought) {
	p := &r.parts[i]
	s.floor = r.acked(i)
	p.at, p.sought, p.powers, p.since = record.NoOffset, s, r.c.powers, r.c.powers
	if s.kind == soughtOffset {
		p.at = s.offset
	}
	p.call = r.c.W.Past.event()
	r.c.W.Past.sought(r.c, int32(i), p.at)
}

// goOn has a partition read from an offset on that is no other place than it was at: what lies between cannot be read.
func (r *reading) goOn(i int, from record.Offset) {
	if part := r.c.W.Ledger.Part(r.c.opt.Topic, int32(i)); r.final {
		part.Passed = append(part.Passed, oracle.Span{From: r.parts[i].at, To: from})
	}
	powers := r.parts[i].powers
	r.seek(i, sought{kind: soughtOffset, offset: from})
	r.parts[i].powers = powers
}

func (r *reading) pause(i int, paused bool) {
	if r.parts[i].paused != paused {
		r.parts[i].paused, r.parts[i].behind = paused, 0
		r.k.Pause(r.c.m, int64(r.c.W.Now), r.c.topic.Name, int32(i), paused)
	}
}

// listLatest asks for the latest offset of a partition.
func (r *reading) listLatest(i int) {
	req, leader := requests.ListOffsets(r.c.topic.Name, int32(i), latest), proto.Leader(r.c.topic.Name, int32(i))
	r.asks = true
	call := r.c.W.Past.event()
	r.c.do(proto.Operation{Request: req, Target: leader, MaxVersion: -1}, func(resp kmsg.Response) {
		r.asks = false
		r.listed(i, call, &resp.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0])
	})
}

// latest is ListOffsets' timestamp for the end.
const latest = -1

// listed records a latest offset, which the history checker compares with the acknowledged and earlier ones.
func (r *reading) listed(i int, call int64, told *kmsg.ListOffsetsResponseTopicPartition) {
	w, p := r.c.W, &r.parts[i]
	at := record.Offset(told.Offset)
	if told.ErrorCode != 0 { // the reference model checks the cause
		return
	}
	w.Past.latest(r.c, int32(i), call, at)
	if r.final {
		p.end = at
	}
}

// due returns when work may have something to do by itself.
func (r *reading) due() (Time, bool) {
	w := r.c.W
	return r.next, r.c.known && !r.asks && !r.quiet() &&
		(w.Phase == cluster.PhaseSafety || w.Phase == cluster.PhaseRead && r.unfinished() != "")
}

// unfinished: a last reader reads to the end; any other one reads, once faults have stopped, all that was acknowledged.
func (r *reading) unfinished() string {
	for i := range r.parts {
		p, until := &r.parts[i], r.acked(i)
		switch {
		case r.final && p.end == record.NoOffset:
			return fmt.Sprintf("the consumer has not yet obtained the end offset of partition %d", i)
		case r.final:
			until = p.end
		case r.c.opt.MinBytes > r.c.opt.MaxBytes || len(r.c.W.Ledger.Part(r.c.opt.Topic, int32(i)).Damaged) > 0:
			continue // it waits for more than it takes, batch by batch; or there may be nothing that it can read
		case p.at < until && r.c.W.Findings().Overrun(r.c.topic.Name, int32(i)): // what was acknowledged may be gone
			if _, end, led := r.c.W.bounds(r.c.topic.Name, int32(i)); led {
				until = min(until, end)
			}
		}
		if p.at < until {
			return fmt.Sprintf("the consumer has read partition %d only up to offset %d; the end offset is %d",
				i, p.at, until)
		}
	}
	if r.final && len(r.parts) == 0 {
		return "the consumer has no assigned partitions"
	}
	return ""
}
