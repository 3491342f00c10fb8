package sim

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/prng"
	"odradek/core/record"
	"odradek/sim/oracle"
)

const (
	forDisks   Purpose = 0x1100 // of the options
	ForShifter Purpose = 0x1101
)

// DiskOptions say how a world's replicas move between directories, rot, and are scrubbed.
type DiskOptions struct {
	Every   Time  // longest time between two doings of the shifter; 0: there is none
	Rate    int64 // of copies between directories, in bytes a second; 0: no bound
	ScrubMs int64 // 0: as long as by default, so never
	Rots    bool  // the shifter has batches rot, too
	Aims    bool  // blows are aimed at handovers, and at what a follower has not claimed yet
}

func (d *DiskOptions) lines() []string {
	if d.Every == 0 {
		return nil
	}
	return []string{fmt.Sprintf("disks every<=%s rate=%d scrub-ms=%d rots=%t aims=%t", d.Every, d.Rate, d.ScrubMs,
		d.Rots, d.Aims)}
}

// drawDisks gives one world of so many its shifter.
func drawDisks(o *Options, oneOf int) {
	rng := Source(o.Seed, forDisks)
	if rng.IntN(oneOf) > 0 {
		return
	}
	d := DiskOptions{Every: Pick(&rng, o.Safety/20, o.Safety/5), Rate: Pick[int64](&rng, 0, 0, 4000, 50_000),
		Rots: rng.IntN(2) == 0 || o.Dirs == 1, Aims: rng.IntN(2) == 0}
	if d.Rate > 0 {
		o.Node = append(o.Node, contract.KeyValue{Key: "replica.alter.log.dirs.io.max.bytes.per.second",
			Value: fmt.Sprint(d.Rate)})
	}
	if d.Rots {
		d.ScrubMs = 2592 // so that it is a whole number of 1E-5 days
		o.Node = append(o.Node, contract.KeyValue{Key: "log.scrub.days", Value: "0.00003"})
	}
	if t := &o.Topics[0]; d.Rots && d.Aims && o.Profile.spec().rotsTails && t.Replicas > 1 {
		t.MinInsync, o.Eligible = t.Replicas, true // see aimAtTail
	}
	o.Disks = d
}

// logDirMover is an operator who moves replicas between the directories of one broker after another,
// and changes his mind on the way. In his time batches rot.
type logDirMover struct {
	w     *Driver
	c     *Client
	line  *Line
	rng   prng.Source
	again Time
	busy  bool
	done  bool // with this broker
}

func (c *Client) addShifter() {
	s := &logDirMover{w: c.W, c: c, rng: Source(c.W.Opt.Seed, ForShifter)}
	s.line = c.add("s", s)
	s.line.to = func() string { return Pick(&s.rng, s.w.Bootstrap()...) }
}

func (s *logDirMover) Poll(now Time) kmsg.Request {
	w := s.w
	if s.busy || now < s.again || w.Phase != PhaseSafety {
		return nil
	}
	if s.done {
		s.done = false
		s.line.drop("for another broker")
		return nil
	}
	s.again = now + 1 + Time(s.rng.N(uint64(w.Opt.Disks.Every)))
	if !s.c.known || w.Newest == nil || w.Newest.TopicCount() == 0 {
		return nil
	}
	if b := w.DrawBlow(&s.rng); w.Opt.Disks.Rots && b.Small%2 == 0 && s.w.Rot(b.N, &b) {
		w.Struck(BitRot, b.N.Name)
	}
	if w.Opt.Dirs == 1 {
		return nil
	}
	req := &kmsg.AlterReplicaLogDirsRequest{Version: int16(Between(&s.rng, 1, 2))}
	t := Pick(&s.rng, slices.Collect(w.Newest.Topics())...)
	for i := range t.Partitions { // also those that the broker has not: it may come to
		req.Dirs = append(req.Dirs, kmsg.AlterReplicaLogDirsRequestDir{Dir: DirPath(s.rng.IntN(w.Opt.Dirs)),
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: t.Name, Partitions: []int32{int32(i)}}}})
	}
	s.busy = true
	return req
}

// DirPath is what a node calls a log directory.
func DirPath(dir int) string { return fmt.Sprintf("/disk%d", dir) }

func (s *logDirMover) Answered(_ kmsg.Request, resp kmsg.Response) {
	s.busy, s.done = false, s.rng.IntN(2) == 0
	for _, t := range resp.(*kmsg.AlterReplicaLogDirsResponse).Topics {
		for _, p := range t.Partitions {
			switch code := errcode.Code(p.ErrorCode); code {
			case errcode.None, errcode.ReplicaNotAvailable, errcode.UnknownTopicOrPartition, errcode.KafkaStorageError:
			default:
				s.w.Fail(Correctness, "M6", fmt.Sprintf("a new directory for %s is answered %v", t.Topic, code))
			}
		}
	}
}

func (s *logDirMover) Lost() { s.busy = false }

func (s *logDirMover) Deadline(now Time) (Time, bool) { return s.again, s.again > now }

func (s *logDirMover) Unfinished() string { return "" }

// aimAtHandover has a blow fall at one of the operations by which a copy takes over, now and then:
// the power fails, or one of the two directories does.
func aimAtHandover(n *Node) {
	if w := n.W; w.Phase != PhaseSafety || !w.Opt.Disks.Aims {
		return
	}
	switch draw := n.RNG.IntN(12); {
	case draw < 3:
		n.CutAt = n.Disk.Ops() + 1 + n.RNG.IntN(12)
	case draw == 3:
		armDisk(n, Pick(&n.RNG, WriteError, SyncError), Pick(&n.RNG, "d0/", "d1/", "d1/"), false, 0)
	case draw == 4:
		n.W.After(1, Event{Kind: EvCutShort, Who: n.ID, Life: n.Life})
	}
}

// handoverBlow ends the process between two steps of a handover.
func handoverBlow(n *Node) {
	if n.W.Phase == PhaseSafety && (n.RNG.IntN(2) == 0 || !losesDir(n)) {
		n.Strike(ProcessCrash)
	}
}

// aimAtTail has a batch rot that a follower has just synced and not claimed yet, now and then, and
// the power fail. Where records need that follower, the batch is not committed when it comes back.
func aimAtTail(n *Node, ev *contract.Event) (struck bool) {
	w := n.W
	if ev.Kind != contract.EvDurable || !w.Opt.Disks.Rots || !w.Opt.Disks.Aims || w.Phase != PhaseSafety ||
		w.Newest == nil {
		return false
	}
	log, here := n.P.Core.Look(ev.Stream)
	topic := slices.IndexFunc(w.Opt.Topics, func(t TopicOptions) bool { return t.Name == log.Topic && t.Durable() })
	if !here || log.Leading || topic < 0 || !w.Opt.Eligible {
		return false
	}
	least := w.Opt.Topics[topic].MinInsync
	// Nothing can be committed without this one, so the others stay eligible.
	if t, ok := w.Newest.TopicByID(ev.Stream.Topic); !ok ||
		len(t.Partitions[ev.Stream.Partition].Isr) > least || least < 2 {
		return false
	}
	all := n.BatchesOf(n.LogPaths(log.Topic, ev.Stream.Partition))
	if len(all) < 2 || w.Replicas.Committed(ev.Stream, oracle.BatchOf(&all[len(all)-2].Batch)) {
		return false
	}
	v := &all[len(all)-2]
	data, _ := n.Disk.DurableData(v.Path)
	n.RotsTail = true
	struck = overwrite(n, topic, ev.Stream.Partition, v, v.End-2, []byte{^data[v.End-2]})
	if n.RotsTail = false; struck {
		w.Struck(BitRot, n.Name)
		n.Strike(PowerLoss)
	}
	return struck
}

// Unscrubbed names damage that a scrub must come to find and have mended: it lies in a sealed
// segment, and is not deleted (M7).
func (w *World) Unscrubbed() (text string) {
	if w.Opt.Disks.ScrubMs == 0 {
		return ""
	}
	for i := range w.Ledger.topics {
		for p := range w.Ledger.topics[i] {
			part, name := &w.Ledger.topics[i][p], w.Opt.Topics[i].Name
			id, known := w.streamOf(i, int32(p))
			if len(part.harms) == 0 || part.onlyHurt() || !known || !part.HurtBy.Serving() {
				continue
			}
			log, here := part.HurtBy.P.Core.Look(id)
			paths := part.HurtBy.LogPaths(name, int32(p))
			for _, h := range part.harms {
				at := slices.Index(paths, h.Path)
				if here && at >= 0 && at < len(paths)-1 && h.ends() > log.LogStart && !part.HurtBy.onlyCopy(id) {
					text += fmt.Sprintf("%s has damage in %s, at %d; ", part.HurtBy.Name, h.Path, h.At)
				}
			}
		}
	}
	return text
}

// ends is the offset behind the last batch that was hit.
func (h *Harm) ends() record.Offset { return h.Hit[len(h.Hit)-1].Next }

// Misplaced tells of folders that do not lie where the metadata say (M6).
func (w *World) Misplaced() (text string) {
	for _, n := range w.Nodes {
		if w.Opt.Disks.Every > 0 && !w.Cfg.BlackBox && w.Newest != nil {
			text += n.Logs.Misplaced(w.Newest)
		}
	}
	return text
}
