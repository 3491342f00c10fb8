package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/disk/vfs"
	"odradek/net/wire"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/oracle/validation"
)

// Tell brings an event to the core after a drawn delay. Events of one key arrive in the order in which they were told, others in any: this is all the order
// that the contract gives.
func (n *Node) Tell(key Lane, ev contract.Event) {
	p := n.P
	at := max(n.W.Now+n.W.Opt.Core.Draw(&n.RNG), p.told[key])
	p.told[key] = at
	n.W.At(Event{Kind: EvCore, At: at, Who: n.ID, Life: n.Life, Core: n.W.eventOf(ev)})
}

// timeout is the event of every deadline: it says nothing else, and nobody writes to it.
var timeout = contract.Event{Kind: contract.EvTimeout}

// timer brings the core the Timeout it asked for. A deadline that was moved meanwhile is waited for anew.
func (n *Node) timer() {
	p := n.P
	p.armed = 0
	if at, ok := p.Core.Deadline(); ok && at <= n.mono() {
		leader := receivingFrom(n)
		if n.step(&timeout); n.P == p {
			checkContact(n, leader)
		}
	} else {
		n.arm()
	}
}

// arm has the core's next deadline come, unless an evTimer comes before it anyway.
func (n *Node) arm() {
	p := n.P
	deadline, ok := p.Core.Deadline()
	if !ok {
		return
	}
	at := max(n.W.Now, p.started+Time(deadline))
	if p.armed == 0 || at < p.armed {
		p.armed = at
		n.W.At(Event{Kind: EvTimer, At: at, Who: n.ID, Life: n.Life})
	}
}

// confirmsSession reports whether an event is the controller's response to a heartbeat. A node abandons its heartbeat
// when it loses the quorum leader, so a response does not count after that.
func (n *Node) confirmsSession(ev *contract.Event) bool {
	r, ok := ev.Answer.(*kmsg.BrokerHeartbeatResponse)
	return ok && errcode.Code(r.ErrorCode) != errcode.NotController &&
		errcode.Code(r.ErrorCode) != errcode.RequestTimedOut && n.Quorum().Leader != record.NoNode
}

// step runs one Step and carries its effects out.
func (n *Node) step(ev *contract.Event) {
	p, t := n.P, &n.W.Trace
	t.begin(n.W.Now, n.Name)
	t.line = append(t.line, "> "...)
	t.line = ev.Append(t.line)
	t.end()
	n.countSwap(ev, -1)
	p.Fx.Reset()
	if n.confirmsSession(ev) {
		p.answered = n.W.Now
	}
	now := n.systemTime()
	n.record(now, ev)
	p.Core.Step(now, ev, &p.Fx)
	n.replay(ev)
	t.begin(n.W.Now, n.Name)
	before := len(t.line)
	if t.line = p.Fx.Append(append(t.line, '\n')); len(t.line) > before+1 {
		t.line = t.line[:len(t.line)-1]
		t.end()
	}
	p.Booted = p.Booted || ev.Kind == contract.EvBoot
	n.W.FaultHooks.AfterStep(n)
	n.trackCompaction(ev)
	n.trackPack(ev)
	n.recordStates()
	n.recordChanges(ev)
	n.observe(ev)
	if !p.Core.Released() {
		n.checkClock()
		n.checkDefaultRetention()
	}
	n.settleFrame(ev)
	n.carryOut()
	if n.P != p || n.Cut {
		return // it has ended
	}
	n.followWithdrawal()
	if n.W.Opt.Operated && !n.W.Cfg.BlackBox {
		checkReady(n)
		n.reviewDoubts()
	}
	n.arm()
}

// settleFrame passes the frame of a Produce, or of what a leader answered, on: each batch in an Append effect holds it until written, refused ones do not.
func (n *Node) settleFrame(ev *contract.Event) {
	frame := ev.Pooled()
	if frame == record.NoFrame {
		return
	}
	if !n.W.Cfg.Broken.ReleaseEarly {
		for i := range n.P.Fx.Disk {
			if f := n.P.Fx.Disk[i].Batch.Frame; f != record.NoFrame {
				n.P.pool.Retain(f)
			}
		}
	}
	if n.W.Cfg.Broken.ReuseEarly {
		n.P.pool.reuseEarly(n.P.Fx.Disk)
	}
	n.P.pool.Release(frame)
}

// carryOut does what the Step asked for: publish, pin, queue for the disk, reply, report.
func (n *Node) carryOut() {
	p, fx := n.P, &n.P.Fx
	if fx.Publish != nil {
		n.observeImage(fx.Publish)
		n.publishToModel(fx.Publish)
		p.View.Image = fx.Publish
		view := p.View
		view.Config = p.configAt(view.Image)
		before := p.env
		p.env = wire.NewEnv(&view, n.prepare, nil)
		p.env.Withdrawn = before != nil && before.Withdrawn
		if !n.W.Cfg.Broken.Unjudged {
			p.env.Authorize(p.rights, before, true)
		}
		n.applyQuotas(before)
		if n.W.Mixed() {
			n.markReleases()
		}
	}
	extents := n.readExtents()
	if n.Cut {
		return
	}
	n.queueDisk()
	for i := range fx.Replies {
		if r := &fx.Replies[i]; r.Conn == contract.LoopbackConn {
			n.Tell(Lane{Kind: contract.EvAnswered}, p.loopback.Answer(r))
		} else if c := p.Conns[r.Conn]; c != nil {
			c.reply(r, extents[i])
		}
	}
	for i := range fx.Calls {
		call := &fx.Calls[i]
		if n.W.Opt.Nodes[n.ID].Kafkas {
			stripOdradekFeatures(call)
		}
		if call.Node == n.Self() {
			n.Tell(Lane{Kind: contract.EvRequest, conn: contract.LoopbackConn}, p.loopback.Request(call))
		} else {
			n.callPeer(call)
		}
	}
	n.cancelCalls(fx.Cancels)
	if !n.obeyHalts() {
		return
	}
	for i := range fx.Notes {
		n.checkReadable(&fx.Notes[i])
		switch n.markUpkeep(&fx.Notes[i]); fx.Notes[i].Kind {
		case contract.NoteReady:
			if p.Ready = true; n.W.Scribing > 1 {
				n.W.Reach(mark.JoinedAmidWrites)
			}
			if !n.W.Cfg.BlackBox && n.W.Opt.Nodes[n.ID].Broker {
				oracle.CheckRegistered(findings{n.W}, p.View.Image, n.Self(), p.Incarnation)
			}
		case contract.NoteLeft:
			if p.leaving {
				n.stop()
			}
		case contract.NoteStopped:
			n.finishStop(fx.Notes[i].Fields[0].Value == "true")
			return
		case contract.NoteFault:
			n.W.Fail(Crash, "panic", fmt.Sprint(fx.Notes[i].Fields))
		case contract.NoteBadSnapshot:
			n.W.Reach(mark.SnapshotPassedOver)
		}
	}
}

// mayBeReplaced reports whether a registration of this broker's dead predecessor may take its place if it
// comes late, as in Kafka: it leaves, or its start has outlasted a session.
func (n *Node) mayBeReplaced() bool {
	p := n.P
	return p.Ends() || !p.Ready && n.W.Now-p.started >= Time(n.Cfg.Replication.SessionMs)*Millisecond
}

// obeyHalts gives up what the core gives up; false: the process has ended. A directory may be given up in the Step with which the node stops: then it is not among
// those that stop in order.
func (n *Node) obeyHalts() (lives bool) {
	p, fx := n.P, &n.P.Fx
	for i := range fx.Halts {
		h := &fx.Halts[i]
		switch {
		case h.Scope == contract.HaltNode && n.W.Refusal.recordHalt(h.Reason):
			n.refused(h.Reason)
			return false
		case h.CopiesMetadata && n.HasCorruptMetadata:
			n.discardsMetadata = true
			n.Disk.Crash()
			n.Down("halted: " + h.Reason)
			return false
		case h.Scope == contract.HaltStream && n.W.Refusal.mayFail() &&
			strings.Contains(h.Reason, "partition.metadata"):
			// The others are served: see judgeServed.
		case h.Scope == contract.HaltStream && slices.Contains(p.lacks, h.Stream):
		case h.Scope == contract.HaltNode && n.mayBeReplaced() && strings.HasPrefix(h.Reason, "another process registered"):
			n.Disk.Crash()
			n.Down("halted: " + h.Reason)
			return false
		case h.Scope == contract.HaltNode && n.Forked && strings.Contains(h.Reason, "--discard-metadata"):
			n.ForkHalted = true
			n.Disk.Crash()
			n.Down("halted: " + h.Reason)
			return false
		case p.Dirs[h.Dir].Dir.Err() == nil:
			n.W.Fail(Crash, "halt", fmt.Sprintf("the broker halted (scope: %s) although no disk had failed: %s",
				h.Scope, h.Reason))
		case h.Scope == contract.HaltNode:
			n.W.Reach(mark.WholeLost)
			n.Disk.Crash()
			n.Down("halted: " + h.Reason)
			return false
		case h.Scope == contract.HaltDir:
			p.Dirs[h.Dir].Lost = true
			n.W.Reach(mark.DirLost)
		}
	}
	return !stopDivergedCopy(n)
}

// readExtents reads what replies name, before the next Step: the host's pins last no longer.
func (n *Node) readExtents() [][][]byte {
	replies := n.P.Fx.Replies
	if len(replies) == 0 {
		return nil
	}
	n.sending = true
	defer func() { n.sending = false }()
	out := make([][][]byte, len(replies))
	for i := range replies {
		if n.P.Conns[replies[i].Conn] == nil {
			continue
		}
		for x := range replies[i].Extents {
			if x.Cached() {
				out[i] = append(out[i], readCached(n, x))
				continue
			}
			view, ok := n.view(x.Stream)
			file, found := view.File(x)
			if !ok || !found {
				panic(fmt.Sprintf("invariant: a response refers to segment %d of log %s, which does not exist",
					x.Base, x.Stream))
			}
			b := make([]byte, x.Len)
			if _, err := readExtent(file, b, int64(x.Pos)); err != nil {
				if n.Cut {
					return out
				}
				if errors.Is(err, vfs.ErrIO) { // a real connection has already sent a part of the response
					n.W.Reach(mark.UnreadableSent)
					n.P.Conns[replies[i].Conn].unsendable = true
					break
				}
				panic(fmt.Sprintf("invariant: a response refers to the segment range %s/%d@%d+%d, which cannot "+
					"be read: %v", x.Stream, x.Base, x.Pos, x.Len, err))
			}
			out[i] = append(out[i], b)
		}
	}
	return out
}

// prepare runs record.Prepare on a connection's behalf.
func (n *Node) prepare(policy *record.Policy, data []byte, frame record.FrameID) (record.Batch, *record.Refusal) {
	if !n.W.Cfg.BlackBox {
		n.checkOwnClockIsValid()
		validation.CheckPrepare(findings{n.W}, data, func(batch []byte) bool {
			_, refusal := n.P.clock.Prepare(&n.P.prepare, policy, n.systemTime(), batch, record.NoFrame)
			return refusal == nil
		})
	}
	return n.P.clock.Prepare(&n.P.prepare, policy, n.systemTime(), data, frame)
}
