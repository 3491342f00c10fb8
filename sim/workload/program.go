package workload

import (
	"encoding/binary"
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/prng"
	"odradek/sim/cluster"
	"odradek/sim/simnet"
)

// program is a process that has a client's machine and does something with it: its application. It may be held up as a whole, for longer than others wait for it; what
// comes meanwhile it finds when it goes on.
type program struct {
	w     *Driver
	id    int32
	name  string
	m     *proto.Client
	app   application
	rng   prng.Source
	links []*programLink
	actor cluster.ActorID
	armed Time // of the evWake that is coming; 0: none
	until Time // it is held up
	ended bool

	missed    []func()
	losesEnds int // of so many answers to EndTxn one is lost; 0: none by itself
}

// application is what a program does.
type application interface {
	work()                    // does what is due
	done(d *proto.Completion) // an operation has ended
	delivered(d *proto.Delivery)
	due() (Time, bool) // when work may have something to do by itself
}

// programLink is one of its connections.
type programLink struct {
	id proto.LinkID
	of *program
	ch *cluster.Channel

	asks []requested // of transactions, not yet arrived
	late bool        // it is held up, and what it carries arrives all the same
}

// launch starts a program. Its application is set by who launches it, before the first event.
func (w *Driver) launch(name string, rng prng.Source, cfg proto.Config) *program {
	ms := int64(Millisecond)
	p := &program{w: w, id: int32(len(w.programs)), name: name, rng: rng}
	cfg.ClientID, cfg.Bootstrap, cfg.Codec, cfg.FrameMax, cfg.Seed = name, w.Bootstrap(), w.Codec, cluster.FrameMax,
		p.rng.Uint64()
	cfg.ReconnectBackoff, cfg.ReconnectBackoffMax, cfg.RetryBackoff, cfg.RetryBackoffMax = 10*ms, 100*ms, 10*ms, 200*ms
	p.actor, p.m = w.AddActor(p), proto.NewClient(cfg)
	w.programs = append(w.programs, p)
	p.poke()
	return p
}

func (p *program) now() int64 { return int64(p.w.Now) }

func (p *program) poke() { p.arm(p.w.Now) }

func (p *program) arm(at Time) {
	if p.ended || p.armed > 0 && p.armed <= at {
		return
	}
	p.armed = max(at, 1)
	p.w.WakeAt(p.armed, p.actor)
}

// holdUp has the program do nothing for a while.
func (p *program) holdUp(d Time) {
	p.until = p.w.Now + d
	p.w.Note(p.name, "the simulator pauses this client for "+d.String())
	p.armed = 0
	p.arm(p.until)
}

// Wake does what is due.
func (p *program) Wake() {
	if p.ended || p.w.Now < p.armed || p.armed == 0 || p.w.Now < p.until {
		return
	}
	p.armed = 0
	for len(p.missed) > 0 && !p.ended {
		next := p.missed[0]
		p.missed = p.missed[1:]
		next()
	}
	if p.ended {
		return
	}
	p.m.Tick(p.now())
	p.carryOut()
	if p.app.work(); p.ended || p.w.Now < p.until {
		return
	}
	p.carryOut()
	if at, ok := p.m.Deadline(); ok {
		p.arm(max(Time(at), p.w.Now+1))
	}
	if at, ok := p.app.due(); ok {
		p.arm(max(at, p.w.Now+1))
	}
	p.w.Phases.Check()
}

// end is that the process ends, without a word to anybody.
func (p *program) end() {
	p.ended = true
	for _, l := range p.links {
		l.ch.Reset(true)
	}
	p.links, p.missed = nil, nil
}

// hears does something that comes from outside, now or when the program goes on.
func (p *program) hears(what func()) {
	if p.w.Now < p.until || len(p.missed) > 0 {
		p.missed = append(p.missed, what)
		return
	}
	what()
	p.carryOut()
	p.poke()
}

// carryOut does what the machine wants.
func (p *program) carryOut() {
	for p.w.Failure == nil && !p.ended {
		fx := p.m.Take()
		for _, id := range fx.Close {
			if l := p.link(id); l != nil {
				p.forget(l)
				l.ch.Reset(p.rng.IntN(2) == 0 && !l.late)
				l.ch.Net.Learn(simnet.Client)
			}
		}
		for _, d := range fx.Dial {
			l := &programLink{id: d.Link, of: p}
			l.ch = p.w.Dial(l, p.name, d.Address)
			p.links = append(p.links, l)
		}
		for _, out := range fx.Write {
			if l := p.link(out.Link); l != nil {
				l.sends(out.Bytes)
			}
			p.m.Reuse(cluster.Spoil(out.Bytes))
		}
		for i := range fx.Delivered {
			p.app.delivered(&fx.Delivered[i])
		}
		for i := range fx.Done {
			p.app.done(&fx.Done[i])
		}
		if len(fx.Done)+len(fx.Delivered) == 0 {
			return
		}
	}
}

func (p *program) link(id proto.LinkID) *programLink {
	for _, l := range p.links {
		if l.id == id {
			return l
		}
	}
	return nil
}

func (p *program) forget(gone *programLink) bool {
	for i, l := range p.links {
		if l == gone {
			p.links = append(p.links[:i], p.links[i+1:]...)
			return true
		}
	}
	return false
}

// sends takes what the machine writes: whole frames.
func (l *programLink) sends(frames []byte) {
	for rest := frames; len(rest) > 0; {
		size := 4 + int(binary.BigEndian.Uint32(rest))
		frame := rest[4:size]
		rest = rest[size:]
		key, correlation := api.Key(binary.BigEndian.Uint16(frame)), int32(binary.BigEndian.Uint32(frame[4:]))
		l.ch.Note("sends", key, correlation, frame)
		if a, ok := l.of.app.(*txnWorker); ok {
			a.sends(l, key, correlation)
		}
		if n := l.of.losesEnds; key == endTxnKey && n > 0 && l.of.w.Phase == cluster.PhaseSafety &&
			l.of.rng.IntN(n) == 0 {
			l.ch.LosesReply = true
		}
	}
	l.ch.Send(simnet.Client, frames)
}

func (l *programLink) Connected(_ *cluster.Channel, ok bool) {
	p := l.of
	p.hears(func() {
		switch {
		case p.link(l.id) != l:
		case ok:
			p.m.Opened(p.now(), l.id)
		default:
			p.forget(l)
			p.m.Lost(p.now(), l.id, errGone)
		}
	})
}

func (l *programLink) Arrived(_ *cluster.Channel, bytes []byte) {
	p := l.of
	if p.w.Now < p.until || len(p.missed) > 0 {
		bytes = append([]byte(nil), bytes...)
	}
	p.hears(func() {
		if p.link(l.id) == l {
			p.m.Received(p.now(), l.id, bytes)
			cluster.Spoil(bytes)
		}
	})
}

func (l *programLink) Lost(*cluster.Channel) {
	p := l.of
	p.hears(func() {
		if p.forget(l) {
			p.m.Lost(p.now(), l.id, errGone)
		}
	})
}

// broken ends the run with a promise that this program saw broken.
func (p *program) broken(oracle, format string, args ...any) {
	p.w.Fail(cluster.Correctness, oracle, p.name+": "+fmt.Sprintf(format, args...))
}
