package story

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
)

// life is what is known of a process.
type life struct {
	ready    bool
	controls bool
	started  *Happening
	leaving  bool
}

// pauseLeast is how late a node must be to have stood still.
const pauseLeast = 400 * time.Millisecond

// watchPause looks, before a Step, whether the core had wanted one long before.
func (r *reader) watchPause() {
	c := r.player.Core
	if c == nil || !r.life.ready {
		return
	}
	due, ok := c.Deadline()
	now := r.player.Step.Now.Mono
	if !ok || time.Duration(now-max(due, c.Now.Mono)) < pauseLeast {
		return
	}
	still := time.Duration(now - c.Now.Mono)
	r.tell(&Happening{Kind: StoodStill, At: r.now.Add(-still), Lines: []string{}, Text: "is unresponsive for " +
		span(still),
		Because: "a timer fired late: the process was paused, or its machine was overloaded or swapping"})
}

// watchLife looks at starts, stops, and what the node has told its operators. It needs no replay.
func (r *reader) watchLife() {
	p := &r.player
	switch ev := p.Step.Event; ev.Kind {
	case contract.EvBoot:
		r.tellStart(ev.Boot)
	case contract.EvLeave, contract.EvStop:
		if !r.life.leaving {
			r.life.leaving = true
			r.tell(&Happening{Kind: Stopping, Text: "receives a shutdown request"})
		}
	}
	if p.Ran {
		r.life.ready = p.Core.Stage == env.StageReady
	}
	for i := range p.Effects.Notes {
		if h := r.ofNote(&p.Effects.Notes[i]); h != nil {
			r.once(repeat{kind: h.Kind, detail: h.Text}, func() *Happening { return h })
		}
	}
	for _, halt := range p.Effects.Halts {
		h := &Happening{Kind: DiskFailed, Text: "takes a log directory offline", Because: halt.Reason}
		switch halt.Scope {
		case contract.HaltNode:
			h.Kind, h.Text, r.run.stopped = Ended, "halts after a fatal error", true
		case contract.HaltStream:
			h.Text = "takes " + r.name(halt.Stream) + " offline"
		}
		r.tell(h)
	}
}

func (r *reader) tellStart(b *contract.Boot) {
	how := " after an unclean shutdown"
	switch {
	case !b.Metadata.Exists:
		how = " with an empty log directory (a new node, or a replaced disk)"
	case len(b.Dirs) > 0 && b.Dirs[0].Clean:
		how = " after a graceful shutdown"
	}
	r.life.started = r.tell(&Happening{Kind: Started, Text: "starts" + how, Lines: []string{"> " + releaseOf(&r.run.Head)}})
}

// ofNote words a line of the node's log; nil: the story has it otherwise.
func (r *reader) ofNote(n *contract.Note) *Happening {
	field := map[string]string{}
	var all []string
	for _, kv := range n.Fields {
		if field[kv.Key] = kv.Value; kv.Key != "meaning" && kv.Value != "" {
			all = append(all, kv.Key+"="+kv.Value)
		}
	}
	h := &Happening{Kind: Told, Text: strings.Join(append([]string{string(n.Kind)}, all...), " "),
		Because: field["meaning"], Topic: field["topic"]}
	if partition, err := strconv.ParseInt(field["partition"], 10, 32); err == nil {
		h.Partitions = []int32{int32(partition)}
	}
	name := field["topic"] + "-" + field["partition"]
	switch n.Kind {
	case contract.NoteReady:
		h.Kind, h.Text = Ready, "is ready"
	case contract.NoteStopped:
		h.Text, r.run.stopped = "has stopped", true
	case contract.NoteLeft, contract.NoteVoters, contract.NoteScrubbed, contract.NoteCompacted:
		h.Quiet = true
	case contract.NoteLeaderChanged:
		if h.Other = everybody; r.player.Ran {
			return nil
		}
	case contract.NoteTopicCreated:
		partitions, _ := strconv.Atoi(field["partitions"])
		h.Text, h.Other = fmt.Sprintf("topic %s is created with %s", h.Topic, counted(partitions, "partition")),
			everybody
	case contract.NoteTopicDeleted:
		h.Text, h.Other = fmt.Sprintf("topic %s is deleted", h.Topic), everybody
	case contract.NotePartitionsCreated, contract.NoteConfigChanged:
		h.Other = everybody
	case contract.NoteFenced:
		id, _ := strconv.ParseInt(field["broker"], 10, 32)
		h.Kind, h.Other, h.Text = Fenced, record.NodeID(id), "the controller fences node "+field["broker"]
		h.Because = fmt.Sprintf(
			"the controller received no heartbeat from the node for %s ms (broker.session.timeout.ms)",
			field["silent-ms"])
	case contract.NoteDiskFull:
		h.Kind, h.Text = DiskFull, "runs out of disk space: "+field["path"]
	case contract.NoteDiskRoom:
		h.Text = "has free disk space again: " + field["path"]
	case contract.NoteFetchRefused:
		h.Kind, h.Text, h.Because = CannotCopy, "cannot replicate "+name+" from node "+field["leader"], field["reason"]
	case contract.NoteSegmentsDeleted:
		h.Kind, h.Quiet = Deleted, true
		h.Text = fmt.Sprintf("retention deletes the records of partition %s up to offset %s", name, field["logStart"])
	case contract.NoteLogCut:
		h.Text = fmt.Sprintf("truncates %s bytes of an interrupted write from %s", field["bytes"], name)
	}
	return h
}
