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
	forDisks   purpose = 0x1100 // of the options
	forShifter purpose = 0x1101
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
	rng := source(o.Seed, forDisks)
	if rng.IntN(oneOf) > 0 {
		return
	}
	d := DiskOptions{Every: pick(&rng, o.Safety/20, o.Safety/5), Rate: pick[int64](&rng, 0, 0, 4000, 50_000),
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

// shifter is an operator who moves replicas between the directories of one broker after another,
// and changes his mind on the way. In his time batches rot.
type shifter struct {
	w     *Driver
	c     *client
	line  *line
	rng   prng.Source
	again Time
	busy  bool
	done  bool // with this broker
}

func (c *client) addShifter() {
	s := &shifter{w: c.w, c: c, rng: source(c.w.opt.Seed, forShifter)}
	s.line = c.add("s", s)
	s.line.to = func() string { return pick(&s.rng, s.w.bootstrap()...) }
}

func (s *shifter) poll(now Time) kmsg.Request {
	w := s.w
	if s.busy || now < s.again || w.phase != phaseSafety {
		return nil
	}
	if s.done {
		s.done = false
		s.line.drop("for another broker")
		return nil
	}
	s.again = now + 1 + Time(s.rng.N(uint64(w.opt.Disks.Every)))
	if !s.c.known || w.newest == nil || w.newest.TopicCount() == 0 {
		return nil
	}
	if b := w.drawBlow(&s.rng); w.opt.Disks.Rots && b.small%2 == 0 && s.w.rot(b.n, &b) {
		w.struck(bitRot, b.n.name)
	}
	if w.opt.Dirs == 1 {
		return nil
	}
	req := &kmsg.AlterReplicaLogDirsRequest{Version: int16(between(&s.rng, 1, 2))}
	t := pick(&s.rng, slices.Collect(w.newest.Topics())...)
	for i := range t.Partitions { // also those that the broker has not: it may come to
		req.Dirs = append(req.Dirs, kmsg.AlterReplicaLogDirsRequestDir{Dir: dirPath(s.rng.IntN(w.opt.Dirs)),
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: t.Name, Partitions: []int32{int32(i)}}}})
	}
	s.busy = true
	return req
}

// dirPath is what a node calls a log directory.
func dirPath(dir int) string { return fmt.Sprintf("/disk%d", dir) }

func (s *shifter) answered(_ kmsg.Request, resp kmsg.Response) {
	s.busy, s.done = false, s.rng.IntN(2) == 0
	for _, t := range resp.(*kmsg.AlterReplicaLogDirsResponse).Topics {
		for _, p := range t.Partitions {
			switch code := errcode.Code(p.ErrorCode); code {
			case errcode.None, errcode.ReplicaNotAvailable, errcode.UnknownTopicOrPartition, errcode.KafkaStorageError:
			default:
				s.w.fail(Correctness, "M6", fmt.Sprintf("a new directory for %s is answered %v", t.Topic, code))
			}
		}
	}
}

func (s *shifter) lost() { s.busy = false }

func (s *shifter) deadline(now Time) (Time, bool) { return s.again, s.again > now }

func (s *shifter) unfinished() string { return "" }

// aimAtHandover has a blow fall at one of the operations by which a copy takes over, now and then:
// the power fails, or one of the two directories does.
func aimAtHandover(n *node) {
	if w := n.w; w.phase != phaseSafety || !w.opt.Disks.Aims {
		return
	}
	switch draw := n.rng.IntN(12); {
	case draw < 3:
		n.cutAt = n.disk.Ops() + 1 + n.rng.IntN(12)
	case draw == 3:
		armDisk(n, pick(&n.rng, writeError, syncError), pick(&n.rng, "d0/", "d1/", "d1/"), false, 0)
	case draw == 4:
		n.w.after(1, event{kind: evCutShort, who: n.id, life: n.life})
	}
}

// handoverBlow ends the process between two steps of a handover.
func handoverBlow(n *node) {
	if n.w.phase == phaseSafety && (n.rng.IntN(2) == 0 || !losesDir(n)) {
		n.strike(processCrash)
	}
}

// aimAtTail has a batch rot that a follower has just synced and not claimed yet, now and then, and
// the power fail. Where records need that follower, the batch is not committed when it comes back.
func aimAtTail(n *node, ev *contract.Event) (struck bool) {
	w := n.w
	if ev.Kind != contract.EvDurable || !w.opt.Disks.Rots || !w.opt.Disks.Aims || w.phase != phaseSafety ||
		w.newest == nil {
		return false
	}
	log, here := n.p.core.Look(ev.Stream)
	topic := slices.IndexFunc(w.opt.Topics, func(t TopicOptions) bool { return t.Name == log.Topic && t.Durable() })
	if !here || log.Leading || topic < 0 || !w.opt.Eligible {
		return false
	}
	least := w.opt.Topics[topic].MinInsync
	// Nothing can be committed without this one, so the others stay eligible.
	if t, ok := w.newest.TopicByID(ev.Stream.Topic); !ok ||
		len(t.Partitions[ev.Stream.Partition].Isr) > least || least < 2 {
		return false
	}
	all := n.batchesOf(n.logPaths(log.Topic, ev.Stream.Partition))
	if len(all) < 2 || w.replicas.Committed(ev.Stream, oracle.BatchOf(&all[len(all)-2].batch)) {
		return false
	}
	v := &all[len(all)-2]
	data, _ := n.disk.DurableData(v.path)
	n.rotsTail = true
	struck = overwrite(n, topic, ev.Stream.Partition, v, v.end-2, []byte{^data[v.end-2]})
	if n.rotsTail = false; struck {
		w.struck(bitRot, n.name)
		n.strike(powerLoss)
	}
	return struck
}

// unscrubbed names damage that a scrub must come to find and have mended: it lies in a sealed
// segment, and is not deleted (M7).
func (w *World) unscrubbed() (text string) {
	if w.opt.Disks.ScrubMs == 0 {
		return ""
	}
	for i := range w.ledger.topics {
		for p := range w.ledger.topics[i] {
			part, name := &w.ledger.topics[i][p], w.opt.Topics[i].Name
			id, known := w.streamOf(i, int32(p))
			if len(part.harms) == 0 || part.onlyHurt() || !known || !part.hurtBy.serving() {
				continue
			}
			log, here := part.hurtBy.p.core.Look(id)
			paths := part.hurtBy.logPaths(name, int32(p))
			for _, h := range part.harms {
				at := slices.Index(paths, h.path)
				if here && at >= 0 && at < len(paths)-1 && h.ends() > log.LogStart && !part.hurtBy.onlyCopy(id) {
					text += fmt.Sprintf("%s has damage in %s, at %d; ", part.hurtBy.name, h.path, h.at)
				}
			}
		}
	}
	return text
}

// ends is the offset behind the last batch that was hit.
func (h *harm) ends() record.Offset { return h.hit[len(h.hit)-1].Next }

// misplaced tells of folders that do not lie where the metadata say (M6).
func (w *World) misplaced() (text string) {
	for _, n := range w.nodes {
		if w.opt.Disks.Every > 0 && !w.cfg.BlackBox && w.newest != nil {
			text += n.logs.Misplaced(w.newest)
		}
	}
	return text
}
