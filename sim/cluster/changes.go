package cluster

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core"
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Change is a decision of a node that can lead to a failure, such as an election or a truncation. Its text names nodes
// as the trace does.
type Change struct {
	At        Time
	Node      string
	Partition string // such as t0-1; "" if it concerns the quorum or a whole node
	Text      string
}

// changeNotes lists the log events that report such decisions.
var changeNotes = []contract.NoteKind{contract.NoteFenced, contract.NoteDemoted, contract.NoteUnclean,
	contract.NoteLogCut, contract.NoteSnapshotFetched}

// recordChanges adds the decisions of the node's last step to Config.Record.
func (n *Node) recordChanges(ev *contract.Event) {
	if n.W.Cfg.Record == nil || !n.P.Booted || n.halts() {
		return
	}
	fx := &n.P.Fx
	if !n.W.Alone() {
		n.recordQuorumChange(ev)
	}
	if fx.Publish != nil && !n.W.Alone() {
		n.recordPartitionChanges(fx.Publish)
	}
	for i := range fx.Disk {
		switch op := &fx.Disk[i]; {
		case op.Kind != contract.DiskTruncate:
		case op.All:
			n.recordLogChange(op.Stream, "empties %s, which now starts at offset %d", op.Base)
		default:
			n.recordLogChange(op.Stream, "truncates %s to offset %d", op.To)
		}
	}
	for i := range fx.Notes {
		if slices.Contains(changeNotes, fx.Notes[i].Kind) {
			n.recordNote(&fx.Notes[i])
		}
	}
}

func (n *Node) recordChange(partition, format string, args ...any) {
	r := n.W.Cfg.Record
	r.Changes = append(r.Changes, Change{n.W.Now, n.Name, partition, fmt.Sprintf(format, args...)})
}

func (n *Node) recordQuorumChange(ev *contract.Event) {
	was, is := n.P.lastQuorum, n.Quorum()
	if is.Role == quorum.Prospective { // a pre-vote changes nothing, and the node may return to its leader
		return
	}
	n.P.lastQuorum = is
	sameEpoch := was.Epoch == is.Epoch
	switch {
	case is.Role == quorum.Leader && (was.Role != quorum.Leader || !sameEpoch):
		n.recordChange("", "is elected quorum leader in epoch %d; %s", is.Epoch, describeMetadataLog(is))
	case was.Role == quorum.Leader && is.Role != quorum.Leader:
		n.recordChange("", "is no longer the quorum leader of epoch %d", was.Epoch)
	}
	switch {
	case is.Observer:
	case is.Role == quorum.Follower && (was.Role != quorum.Follower || !sameEpoch):
		n.recordChange("", "follows %s in quorum epoch %d; %s", nameOf(is.Leader), is.Epoch, describeMetadataLog(is))
	case is.Role == quorum.Unattached && is.Voted != record.NoNode && (was.Voted != is.Voted || !sameEpoch) &&
		ev.Kind == contract.EvRequest: // a start only reloads the vote
		n.recordChange("", "votes for %s in quorum epoch %d", nameOf(is.Voted), is.Epoch)
	}
}

func describeMetadataLog(q core.QuorumState) string {
	return fmt.Sprintf("its metadata log ends at offset %d", q.LogEnd)
}

// recordPartitionChanges records each new leader and ISR once, for the node that publishes it first.
func (n *Node) recordPartitionChanges(img *image.Image) {
	r := n.W.Cfg.Record
	if r.partitions == nil {
		r.partitions = map[stream.ID]*image.Partition{}
	}
	for t := range img.Topics() {
		for i, is := range t.Partitions {
			id := stream.ID{Topic: t.ID, Partition: int32(i)}
			was := r.partitions[id]
			if was != nil && is.PartitionEpoch <= was.PartitionEpoch {
				continue
			}
			r.partitions[id] = is
			name := fmt.Sprintf("%s-%d", t.Name, i)
			switch {
			case was == nil:
				n.recordChange(name, "%s is created with leader %s and ISR %s", name, nameOf(is.Leader),
					namesOf(is.Isr))
			case was.Leader != is.Leader:
				n.recordChange(name, "the leader of %s changes from %s to %s in epoch %d, with ISR %s", name,
					nameOf(was.Leader), nameOf(is.Leader), is.LeaderEpoch, namesOf(is.Isr))
			case !slices.Equal(was.Isr, is.Isr):
				n.recordChange(name, "the ISR of %s changes from %s to %s", name, namesOf(was.Isr), namesOf(is.Isr))
			}
		}
	}
}

// recordLogChange records a change of a log. The format takes the log's name and the offset.
func (n *Node) recordLogChange(id stream.ID, format string, offset record.Offset) {
	if id == stream.Metadata {
		n.recordChange("", format, "the metadata log", offset)
		return
	}
	s, _ := n.P.Core.logState(id) // only a replica of this node can change
	name := fmt.Sprintf("%s-%d", s.Topic, id.Partition)
	n.recordChange(name, format, name, offset)
}

func (n *Node) recordNote(note *contract.Note) {
	text, fields := string(note.Kind), map[string]string{}
	for _, kv := range note.Fields {
		if fields[kv.Key] = kv.Value; kv.Key != "meaning" && kv.Value != "" {
			text += " " + kv.Key + "=" + kv.Value
		}
	}
	partition := ""
	if topic := fields["topic"]; topic != "" && topic != stream.MetadataName {
		partition = topic + "-" + fields["partition"]
	}
	n.recordChange(partition, "logs %s", text)
}

// nameOf returns the name that a node has in the trace.
func nameOf(id record.NodeID) string {
	if id == record.NoNode {
		return "none"
	}
	return fmt.Sprintf("n%d", id-1)
}

func namesOf(ids []record.NodeID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = nameOf(id)
	}
	return "[" + strings.Join(names, " ") + "]"
}
