package workload

import (
	"encoding/binary"
	"fmt"

	"odradek/clientlib/proto"
	"odradek/core/api"
	"odradek/core/base/prng"
	"odradek/sim/cluster"
	"odradek/sim/simnet"
)

// program is a client process: a client state machine and an application that uses it. The whole process can be paused,
// for longer than others wait for it. It handles the input that arrived during a pause when it resumes.
type program struct {
	w           *Driver
	id          int32
	name        string
	client      *proto.Client
	app         application
	rng         prng.Source
	links       []*programLink
	actor       cluster.ActorID
	wakeAt      Time // time of the scheduled wake-up, or 0
	pausedUntil Time // it is paused until this time
	ended       bool

	backlog    []func()
	dropEndTxn int // one in this many EndTxn responses is dropped; 0 for none
}

// application is the logic of a program.
type application interface {
	work()                    // performs any work that is due
	done(d *proto.Completion) // is called when an operation completes
	delivered(d *proto.Delivery)
	due() (Time, bool) // returns when work should next be called
}

// programLink is one connection of a program.
type programLink struct {
	id      proto.LinkID
	program *program
	ch      *cluster.Channel

	inFlight []txnRequest // transactional requests that have not arrived yet
	delayed  bool         // the connection is delayed, and delivers its data even after it is closed
}

// launch starts a program. The caller must set its application before the first event.
func (w *Driver) launch(name string, rng prng.Source, cfg proto.Config) *program {
	ms := int64(Millisecond)
	p := &program{w: w, id: int32(len(w.programs)), name: name, rng: rng}
	cfg.ClientID, cfg.Bootstrap, cfg.Codec, cfg.FrameMax, cfg.Seed = name, w.Bootstrap(), w.Codec, cluster.FrameMax,
		p.rng.Uint64()
	cfg.ReconnectBackoff, cfg.ReconnectBackoffMax, cfg.RetryBackoff, cfg.RetryBackoffMax = 10*ms, 100*ms, 10*ms, 200*ms
	p.actor, p.client = w.AddActor(p), proto.NewClient(cfg)
	w.programs = append(w.programs, p)
	p.poke()
	return p
}

func (p *program) now() int64 { return int64(p.w.Now) }

func (p *program) poke() { p.scheduleWake(p.w.Now) }

func (p *program) scheduleWake(at Time) {
	if p.ended || p.wakeAt > 0 && p.wakeAt <= at {
		return
	}
	p.wakeAt = max(at, 1)
	p.w.WakeAt(p.wakeAt, p.actor)
}

// pause suspends the program for d.
func (p *program) pause(d Time) {
	p.pausedUntil = p.w.Now + d
	p.w.Note(p.name, "the simulator pauses this client for "+d.String())
	p.wakeAt = 0
	p.scheduleWake(p.pausedUntil)
}

// Wake performs any work that is due.
func (p *program) Wake() {
	if p.ended || p.w.Now < p.wakeAt || p.wakeAt == 0 || p.w.Now < p.pausedUntil {
		return
	}
	p.wakeAt = 0
	for len(p.backlog) > 0 && !p.ended {
		next := p.backlog[0]
		p.backlog = p.backlog[1:]
		next()
	}
	if p.ended {
		return
	}
	p.client.Tick(p.now())
	p.applyEffects()
	if p.app.work(); p.ended || p.w.Now < p.pausedUntil {
		return
	}
	p.applyEffects()
	if at, ok := p.client.Deadline(); ok {
		p.scheduleWake(max(Time(at), p.w.Now+1))
	}
	if at, ok := p.app.due(); ok {
		p.scheduleWake(max(at, p.w.Now+1))
	}
	p.w.Phases.Check()
}

// end terminates the process abruptly.
func (p *program) end() {
	p.ended = true
	for _, l := range p.links {
		l.ch.Reset(true)
	}
	p.links, p.backlog = nil, nil
}

// deliver handles an external input now or, if the program is paused, when it resumes.
func (p *program) deliver(handle func()) {
	if p.w.Now < p.pausedUntil || len(p.backlog) > 0 {
		p.backlog = append(p.backlog, handle)
		return
	}
	handle()
	p.applyEffects()
	p.poke()
}

// applyEffects executes the outputs of the client state machine.
func (p *program) applyEffects() {
	for p.w.Failure == nil && !p.ended {
		fx := p.client.Take()
		for _, id := range fx.Close {
			if l := p.link(id); l != nil {
				p.forget(l)
				l.ch.Reset(p.rng.IntN(2) == 0 && !l.delayed)
				l.ch.Net.Learn(simnet.Client)
			}
		}
		for _, d := range fx.Dial {
			l := &programLink{id: d.Link, program: p}
			l.ch = p.w.Dial(l, p.name, d.Address)
			p.links = append(p.links, l)
		}
		for _, out := range fx.Write {
			if l := p.link(out.Link); l != nil {
				l.sendFrames(out.Bytes)
			}
			p.client.Reuse(cluster.Spoil(out.Bytes))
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

func (p *program) forget(closed *programLink) bool {
	for i, l := range p.links {
		if l == closed {
			p.links = append(p.links[:i], p.links[i+1:]...)
			return true
		}
	}
	return false
}

// sendFrames transmits the frames that the client has written.
func (l *programLink) sendFrames(frames []byte) {
	for rest := frames; len(rest) > 0; {
		size := 4 + int(binary.BigEndian.Uint32(rest))
		frame := rest[4:size]
		rest = rest[size:]
		key, correlation := api.Key(binary.BigEndian.Uint16(frame)), int32(binary.BigEndian.Uint32(frame[4:]))
		l.ch.Note("sends", key, correlation, frame)
		if a, ok := l.program.app.(*txnWorker); ok {
			a.onSend(l, key, correlation)
		}
		if n := l.program.dropEndTxn; key == endTxnKey && n > 0 && l.program.w.Phase == cluster.PhaseSafety &&
			l.program.rng.IntN(n) == 0 {
			l.ch.LosesReply = true
		}
	}
	l.ch.Send(simnet.Client, frames)
}

func (l *programLink) Connected(_ *cluster.Channel, ok bool) {
	p := l.program
	p.deliver(func() {
		switch {
		case p.link(l.id) != l:
		case ok:
			p.client.Opened(p.now(), l.id)
		default:
			p.forget(l)
			p.client.Lost(p.now(), l.id, errGone)
		}
	})
}

func (l *programLink) Arrived(_ *cluster.Channel, bytes []byte) {
	p := l.program
	if p.w.Now < p.pausedUntil || len(p.backlog) > 0 {
		bytes = append([]byte(nil), bytes...)
	}
	p.deliver(func() {
		if p.link(l.id) == l {
			p.client.Received(p.now(), l.id, bytes)
			cluster.Spoil(bytes)
		}
	})
}

func (l *programLink) Lost(*cluster.Channel) {
	p := l.program
	p.deliver(func() {
		if p.forget(l) {
			p.client.Lost(p.now(), l.id, errGone)
		}
	})
}

// fail ends the run with a violation that this program observed.
func (p *program) fail(oracle, format string, args ...any) {
	p.w.Fail(cluster.Correctness, oracle, p.name+": "+fmt.Sprintf(format, args...))
}
