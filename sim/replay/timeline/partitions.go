package timeline

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/recording"
	"odradek/core/stream"
)

// partitions holds every state of each partition that any node has published.
type partitions map[stream.ID]*history

type history struct {
	topic     string
	states    map[int32]*state // keyed by partition epoch
	decisions []decision
}

type state struct {
	*image.Partition
	offset       record.Offset // offset of the first metadata image that had this state
	publications []publication // when nodes that were up to date published it
}

type publication struct {
	run   *Run
	at    time.Time
	place Place
}

// decision is a partition change that the active controller has appended.
type decision struct {
	offset record.Offset
	*Happening
}

func (p partitions) of(id stream.ID) *history {
	if p[id] == nil {
		p[id] = &history{states: map[int32]*state{}}
	}
	return p[id]
}

// published records the partition changes in a metadata image. live is false while the node is reading old metadata.
func (r *reader) published(img *image.Image, live bool) {
	for t := range img.Topics() {
		before, was := r.image.TopicByID(t.ID)
		if before == t {
			continue
		}
		for i, p := range t.Partitions {
			if was && i < len(before.Partitions) && before.Partitions[i] == p {
				continue
			}
			h := r.story.partitions.of(stream.ID{Topic: t.ID, Partition: int32(i)})
			s := h.states[p.PartitionEpoch]
			if h.topic = t.Name; s == nil {
				s = &state{Partition: p, offset: img.Offset()}
				h.states[p.PartitionEpoch] = s
			}
			if s.offset = min(s.offset, img.Offset()); live {
				s.publications = append(s.publications, publication{r.run, r.now, r.place})
			}
		}
	}
	r.image = img
	r.story.Shape.published(img)
}

// watchController records the decisions of the active controller.
func (r *reader) watchController() {
	c, fx := r.player.Core, &r.player.Effects
	began := c.Active && !r.life.isController
	if c.Active != r.life.isController && !c.Halted && !c.Config.Alone() {
		h := &Happening{Kind: Controls, Text: "is no longer the active controller"}
		if began {
			h.Text = fmt.Sprintf("becomes the active controller in epoch %d", c.Quorum().Epoch)
		}
		r.report(h)
	}
	if r.life.isController = c.Active; !c.Active {
		return
	}
	var decided *Happening
	for i := range fx.Disk {
		op := &fx.Disk[i]
		if op.Stream != stream.Metadata || op.Kind != contract.DiskAppend || op.Batch.Control() {
			continue
		}
		for _, rec := range recording.AppendRecords(nil, &op.Batch) {
			if change, ok := rec.(*image.PartitionChangeRecord); ok {
				if decided == nil {
					decided = r.report(r.describeDecision(began))
				}
				h := r.story.partitions.of(stream.ID{Topic: change.TopicID, Partition: change.PartitionID})
				h.decisions = append(h.decisions, decision{op.Batch.BaseOffset, decided})
			}
		}
	}
}

// describeDecision describes what caused the controller to change partitions in the current step.
func (r *reader) describeDecision(began bool) *Happening {
	h := &Happening{Kind: Decided, Quiet: true, Other: record.NoNode,
		Text:    "the controller elects the preferred leaders",
		Because: "auto.leader.rebalance.enable is true"}
	for _, reported := range slices.Backward(r.story.Happenings) {
		if reported.Place != r.place || reported.run != r.run {
			break
		}
		if reported.Kind == Fenced {
			h.cause, h.Text, h.Because = reported,
				"the controller removes the fenced broker from all ISRs and partition leaderships",
				""
		}
	}
	q := r.player.Step.Event.Request
	if began || q != nil {
		h.Text, h.Because = "the newly active controller elects leaders for offline partitions", ""
	}
	if q == nil || q.Body == nil {
		return h
	}
	describe := func(id int32, format string) { h.Other, h.Text = record.NodeID(id), fmt.Sprintf(format, id) }
	switch b := q.Body.(type) {
	case *kmsg.AlterPartitionRequest:
		describe(b.BrokerID, "the controller applies the ISR change that the leader, node %d, requested")
		h.Code = byLeader
	case *kmsg.BrokerRegistrationRequest:
		describe(b.BrokerID, "the controller registers node %d after its restart")
	case *kmsg.BrokerHeartbeatRequest:
		switch {
		case b.WantShutdown:
			describe(b.BrokerID, "the controller receives a controlled shutdown request from node %d")
		case len(b.OfflineLogDirs) > 0:
			describe(b.BrokerID, "node %d reports an offline log directory to the controller")
		case len(controller.ReadFullDirs(&b.UnknownTags)) > 0:
			describe(b.BrokerID, "the controller receives a heartbeat from node %d, which has a full log directory")
			h.Code = byFullBroker
		default:
			describe(b.BrokerID, "the controller unfences node %d")
		}
	case *kmsg.AssignReplicasToDirsRequest:
		describe(b.BrokerID, "node %d reports to the controller that a replica is lost or in a different log directory")
	default:
		h.Text = fmt.Sprintf("the controller receives a %v request from %q", q.Key, q.ClientID)
	}
	return h
}

// byLeader is the Code of a decision that a leader requested.
const byLeader = 1

// byFullBroker is the Code of a decision that follows a heartbeat with full directories.
const byFullBroker = 2

// change is the key by which the changes of several partitions are merged into one line.
type change struct {
	kind     Kind
	topic    string
	from, to record.NodeID
	offset   record.Offset
}

// reportPartitions reports each leader or ISR change once, at the node that saw it first.
func (s *Story) reportPartitions() {
	reported := map[change]*Happening{}
	for _, id := range slices.SortedFunc(maps.Keys(s.partitions), stream.ID.Compare) {
		h := s.partitions[id]
		epochs := slices.Sorted(maps.Keys(h.states))
		for i := 1; i < len(epochs); i++ {
			before, after := h.states[epochs[i-1]], h.states[epochs[i]]
			for _, c := range changesOf(before, after, h.topic) {
				if reported[c] == nil {
					reported[c] = s.reportChange(c, after, s.decisionAbout(c.from, h.findDecision(before, after)))
				}
				reported[c].Partitions = append(reported[c].Partitions, id.Partition)
			}
		}
	}
	for c, h := range reported {
		name := formatPartitions(c.topic, h.Partitions)
		switch {
		case c.kind == OutOfSync:
			h.Text = fmt.Sprintf("%s: node %d leaves the ISR", name, c.from)
		case c.kind == InSync:
			h.Text = fmt.Sprintf("%s: node %d rejoins the ISR", name, c.to)
		case c.from < 0:
			h.Text = fmt.Sprintf("%s: node %d becomes the leader of the partition, which had no leader", name, c.to)
		default:
			h.Text = fmt.Sprintf("%s: the leader changes from node %d to %s", name, c.from, nodeOrNone(c.to))
		}
	}
	s.partitions = nil
}

func changesOf(before, after *state, topic string) (list []change) {
	if len(after.publications) == 0 {
		return nil
	}
	if before.Leader != after.Leader {
		list = append(list, change{Leads, topic, before.Leader, after.Leader, after.offset})
	}
	for _, id := range before.Isr {
		if !slices.Contains(after.Isr, id) {
			list = append(list, change{OutOfSync, topic, id, record.NoNode, after.offset})
		}
	}
	for _, id := range after.Isr {
		if !slices.Contains(before.Isr, id) {
			list = append(list, change{InSync, topic, record.NoNode, id, after.offset})
		}
	}
	return list
}

// findDecision returns the first decision between two states. It returns nil if that controller's recording is missing.
func (h *history) findDecision(before, after *state) (first *Happening) {
	at := after.offset + 1
	for _, d := range h.decisions {
		// Of two decisions at the same offset, the later one was committed.
		if d.offset > before.offset && (d.offset < at || d.offset == at && first != nil && d.At.After(first.At)) {
			first, at = d.Happening, d.offset
		}
	}
	return first
}

// decisionAbout returns a decision with the fencing of a node as its cause, if the same step has fenced several nodes.
func (s *Story) decisionAbout(id record.NodeID, decided *Happening) *Happening {
	if decided == nil || decided.cause == nil || decided.cause.Other == id {
		return decided
	}
	for _, h := range s.Happenings {
		isSameStep := h.run == decided.run && h.Place == decided.Place
		if isSameStep && h.Kind == Fenced && h.Other == id {
			own := *decided
			own.cause = h
			return &own
		}
	}
	return decided
}

func (s *Story) reportChange(c change, after *state, decided *Happening) *Happening {
	when := func(x publication) time.Time { return x.run.node.Corrected(x.at) }
	first := slices.MinFunc(after.publications, func(a, b publication) int { return when(a).Compare(when(b)) })
	at := when(first)
	h := &Happening{At: at, Until: at, Node: first.run.node.ID, Kind: c.kind, Topic: c.topic, Count: 1, cause: decided,
		Other: c.from, Place: first.place, run: first.run}
	if c.kind == InSync {
		h.Other = c.to
	}
	if decided != nil {
		h.Lines = decided.Lines
	}
	s.Happenings = append(s.Happenings, h)
	return h
}
