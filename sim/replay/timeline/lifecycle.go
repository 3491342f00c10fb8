package timeline

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
)

// lifecycle is the state of a process.
type lifecycle struct {
	ready        bool
	isController bool
	started      *Happening
	leaving      bool
}

// minPause is how late a timer must fire for the node to count as paused.
const minPause = 400 * time.Millisecond

// watchPause checks, before a step, whether one of the core's timers is long overdue.
func (r *reader) watchPause() {
	c := r.player.Core
	if !r.player.Exact() || !r.life.ready {
		return
	}
	due, ok := c.Deadline()
	now := r.player.Step.Now.Mono
	if !ok || time.Duration(now-max(due, c.Now.Mono)) < minPause {
		return
	}
	pause := time.Duration(now - c.Now.Mono)
	r.report(&Happening{Kind: StoodStill, At: r.now.Add(-pause), Lines: []string{}, Text: "is unresponsive for " +
		formatDuration(pause),
		Because: "a timer fired late: the process was paused, or its machine was overloaded or swapping"})
}

// watchLifecycle reports starts, stops and the node's log events. It does not need a replay.
func (r *reader) watchLifecycle() {
	p := &r.player
	switch ev := p.Step.Event; ev.Kind {
	case contract.EvBoot:
		r.reportStart(ev.Boot)
	case contract.EvLeave, contract.EvStop:
		if !r.life.leaving {
			r.life.leaving = true
			r.report(&Happening{Kind: Stopping, Text: "receives a shutdown request"})
		}
	}
	if p.Ran {
		r.life.ready = p.Core.Stage == env.StageReady
	}
	for i := range p.Effects.Notes {
		if h := r.fromLogEvent(&p.Effects.Notes[i]); h != nil {
			r.reportOnce(repeatKey{kind: h.Kind, detail: h.Text}, func() *Happening { return h })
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
		r.report(h)
	}
}

func (r *reader) reportStart(b *contract.Boot) {
	how := " after an unclean shutdown"
	switch {
	case !b.Metadata.Exists:
		how = " with an empty log directory (a new node, or a replaced disk)"
	case len(b.Dirs) > 0 && b.Dirs[0].Clean:
		how = " after a graceful shutdown"
	}
	r.life.started = r.report(&Happening{Kind: Started, Text: "starts" + how,
		Lines: []string{"> " + releaseOf(&r.run.Head)}})
}

// fromLogEvent converts a log event to a timeline event. It returns nil if the timeline gets that information
// elsewhere.
func (r *reader) fromLogEvent(n *contract.Note) *Happening {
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
		if h.Other = allNodes; r.player.Ran {
			return nil
		}
	case contract.NoteTopicCreated:
		partitions, _ := strconv.Atoi(field["partitions"])
		h.Text, h.Other = fmt.Sprintf("topic %s is created with %s", h.Topic, formatCount(partitions, "partition")),
			allNodes
	case contract.NoteTopicDeleted:
		h.Text, h.Other = fmt.Sprintf("topic %s is deleted", h.Topic), allNodes
	case contract.NotePartitionsCreated, contract.NoteConfigChanged:
		h.Other = allNodes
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
