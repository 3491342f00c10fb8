package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"odradek/core/record"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/replay"
	"odradek/sim/replay/timeline"
	"odradek/sim/scenario"
)

// checkRecordings replays each node's recording through the oracles that do not need disk contents.
func checkRecordings(out, errOut io.Writer, paths []string) error {
	pieces, err := openRecordings(paths, errOut)
	if err != nil {
		return err
	}
	var now, firstAt time.Time
	var oracle, first string
	found := 0
	w := cluster.Witness{Broken: func(by, text string) {
		if found++; first == "" || now.Before(firstAt) {
			oracle, first, firstAt = by, text, now
		}
	}}
	watch := func(id record.NodeID, at time.Time, p *replay.Player) {
		now = at
		w.Observe(id, p)
	}
	s := timeline.BuildTimeline(pieces, timeline.Options{Slow: timeline.DefaultSlow, Watch: watch})
	_, now = s.Span()
	checked := w.End()
	for _, line := range s.Summary() {
		fmt.Fprintln(out, line)
	}
	for _, h := range s.Happenings {
		if h.Kind == timeline.Replay {
			h.Print(out)
		}
	}
	switch {
	case found > 0:
		fmt.Fprintf(out, "%s  %s: %s\n%d produce acknowledgements checked, %d violations\n",
			timeline.Clock(firstAt), oracle,
			first, checked, found)
		return Failure{sim.Correctness, "the recording violates a guarantee: oracle " + oracle}
	case s.NeedsOtherRelease():
		fmt.Fprintf(out, "%d acknowledgements checked; the rest of the recording was not checked\n", checked)
		return divergedError{}
	}
	fmt.Fprintf(out, "%d acknowledgements checked, no guarantee violated\n", checked)
	return nil
}

// modelOnRecordings makes the seeds simulate variations of the incident in the recordings, if the flags name any.
func (f *flags) modelOnRecordings(errOut io.Writer) error {
	if len(f.recordings) == 0 {
		return nil
	}
	pieces, err := openRecordings(f.recordings, errOut)
	if err != nil {
		return err
	}
	in, err := incidentOf(timeline.BuildTimeline(pieces, timeline.Options{Slow: timeline.DefaultSlow, Lenient: true}))
	if f.drawn.Name, f.drawn.Like = scenario.Brief, in; err == nil && len(in.Nodes) > 1 {
		f.drawn.Name = scenario.Cluster
	}
	return err
}

// faultsByEvent maps each kind of timeline event to the faults that reproduce it.
var faultsByEvent = map[timeline.Kind]scenario.FailureKinds{
	timeline.Ended: scenario.Ends, timeline.Stopping: scenario.Stops,
	timeline.StoodStill: scenario.Pauses,
	timeline.DiskFull:   scenario.FullDisks, timeline.DiskSlow: scenario.SlowDisks,
	timeline.DiskFailed: scenario.FailedDisk,
}

func incidentOf(s *timeline.Story) (*scenario.Incident, error) {
	shape, in := &s.Shape, &scenario.Incident{}
	busiest := slices.SortedFunc(maps.Keys(shape.Producers), func(a, b string) int {
		return cmp.Or(shape.Producers[b].Batches-shape.Producers[a].Batches, cmp.Compare(a, b))
	})
	for _, name := range busiest {
		if t, ok := shape.Image.Topic(name); ok {
			replicas := len(t.Partitions[0].Replicas)
			in.Topics = append(in.Topics, incidentTopic(shape.Producers[name], len(t.Partitions), replicas))
		}
	}
	if len(in.Topics) == 0 {
		return nil, errors.New("--recording: the replayable part of the recording contains no produce requests, so " +
			"there is no workload to simulate")
	}
	roles := map[record.NodeID]scenario.NodeOptions{}
	for _, id := range shape.Voters {
		roles[id] = scenario.NodeOptions{Voter: true}
	}
	for b := range shape.Image.Brokers() {
		roles[b.ID] = scenario.NodeOptions{Voter: roles[b.ID].Voter, Broker: true}
	}
	for _, id := range slices.Sorted(maps.Keys(roles)) {
		in.Nodes = append(in.Nodes, roles[id])
	}
	in.Nodes = limitNodes(in.Nodes)
	for _, h := range s.Happenings {
		if in.Mishap |= faultsByEvent[h.Kind]; h.Kind == timeline.Unanswered && !h.Quiet && s.Why(h).BlamesNetwork() {
			in.Mishap |= scenario.Silences
		}
	}
	return in, nil
}

// limitNodes keeps at most three voters and four other brokers.
func limitNodes(all []scenario.NodeOptions) (nodes []scenario.NodeOptions) {
	left := map[bool]int{true: 3, false: 4}
	for _, n := range all {
		if left[n.Voter]--; left[n.Voter] >= 0 {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

func incidentTopic(p *timeline.Producers, partitions, replicas int) scenario.IncidentTopic {
	t := scenario.IncidentTopic{Partitions: int32(partitions), Replicas: replicas, MinInsync: int(p.MinInsync),
		Durable: p.Durable}
	if p.Idempotent {
		t.Producers = append(t.Producers, scenario.IncidentProducer{Acks: -1, Idempotent: true, Codec: p.Codec})
	}
	for _, acks := range slices.Sorted(maps.Keys(p.Acks)) {
		if p.Plain {
			t.Producers = append(t.Producers, scenario.IncidentProducer{Acks: acks, Codec: p.Codec})
		}
	}
	return t
}
