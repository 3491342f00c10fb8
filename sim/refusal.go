package sim

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"odradek/core"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/cluster"
	"odradek/sim/inject"
	"odradek/sim/mark"
	"odradek/sim/oracle"
	"odradek/sim/scenario"
)

// refusalTime is how long a node has to start, or to refuse to.
const refusalTime = 20 * Second

// beginRefusal has the last faults strike; false if there are none, or no node to strike.
func (w *run) beginRefusal() bool {
	n := w.Nodes[0]
	if !slices.ContainsFunc(scenario.LastFaults, func(k scenario.FaultKind) bool { return w.Opt.Faults[k] > 0 }) ||
		!n.Serving() || n.P.Stopping {
		return false
	}
	r := &cluster.FinalDamage{Topics: map[string]record.UUID{}, Cluster: n.P.View.ClusterID,
		InDir: map[stream.ID]stream.DirID{}, Wiped: make([]bool, w.Opt.Dirs)}
	for t := range n.P.View.Image.Topics() {
		r.Topics[t.Name] = t.ID
	}
	for id, d := range n.P.Where { // any order: into a map
		r.InDir[id] = d.Dir.ID()
	}
	w.stopWorkloads()
	r.Before.Image = settled(n)
	w.Phase, w.Refusal = cluster.PhaseRefuse, r
	w.Opt.Calm()
	n.Heals()
	n.PausedUntil = 0
	n.LosePower()
	r.Before.Logs = logsHeld(n)
	for _, k := range scenario.LastFaults {
		if drawn := w.Faults[k].Drawn(); w.Opt.Faults[k] > 0 {
			w.RecordDecision(k, scenario.FromEnd, drawn)
		}
		b := w.RandomFaultParams(&w.Faults[k])
		if w.Opt.Faults[k] > 0 && strikeLast(n, k, &b) {
			w.RecordFault(k, n.Name)
		}
	}
	n.Down("without power")
	w.After(refusalTime, cluster.Event{Kind: cluster.EvPhase, N: uint64(cluster.PhaseDone)})
	return true
}

func strikeLast(n *cluster.Node, k scenario.FaultKind, b *cluster.Strike) bool {
	switch k {
	case scenario.MetadataRot:
		return rotMetadata(n, b)
	case scenario.Wipe:
		return wipeDisk(n, b)
	}
	file, hit := inject.SpoilNow(n, k, b)
	if hit {
		n.W.Refusal.Spoiled = append(n.W.Refusal.Spoiled, file)
	}
	return hit
}

// rotMetadata turns a bit of a metadata record that the platter has.
func rotMetadata(n *cluster.Node, b *cluster.Strike) bool {
	folder := n.Disk.Root(0) + "__cluster_metadata-0"
	names, _ := n.Disk.DurableNames(folder)
	all := n.BatchesOf(oracle.LogFiles(folder, names))
	if len(all) == 0 {
		return false
	}
	from, to := inject.NewestSnapshot(n), inject.MetadataPoint(n)
	needed := slices.DeleteFunc(slices.Clone(all), func(v cluster.BatchLocation) bool {
		return v.Batch.NextOffset() <= from || v.Batch.NextOffset() > to
	})
	if len(needed) > 0 && b.Small < 30 { // Elsewhere, the node may start despite the corruption.
		all = needed
	}
	v := all[int(b.Size)%len(all)]
	data, _ := n.Disk.DurableData(v.Path)
	at := v.Pos + 21 + int64(b.Size)%(v.End-v.Pos-21) // what the CRC covers
	err := n.Disk.Corrupt(v.Path, at, []byte{data[at] ^ 1<<(b.Small%8)})
	r := n.W.Refusal
	r.Rotten, r.Above, r.Unread = err == nil, v.Batch.NextOffset() > to, v.Batch.NextOffset() <= from
	if r.Above { // it may be cut as an interrupted write, with the leader epochs that were committed behind it
		n.W.Epochs.DiskLost()
	}
	return err == nil
}

// wipeDisk empties the disk, or one of two directories.
func wipeDisk(n *cluster.Node, b *cluster.Strike) bool {
	dir := b.Small % n.W.Opt.Dirs
	n.W.Refusal.Wiped[dir] = true
	if dir == 0 {
		n.Logs.DiskLost()
		n.W.Epochs.DiskLost() // with an empty disk everything begins anew
	}
	return n.Disk.Wipe(strings.TrimSuffix(n.Disk.Root(dir), "/")) == nil
}

// judgeRefusal compares what the node makes of its directories with what was done to them.
func (w *run) judgeRefusal() {
	r, n := w.Refusal, w.Nodes[0]
	switch {
	case r.Halted != "" && r.Wiped[0]:
		w.Reach(mark.HaltedByWipe)
	case r.Halted != "" && r.Rotten:
		w.Reach(mark.HaltedByRot)
	case r.Halted != "":
		w.judgeReason()
	case !n.Serving():
		w.Fail(cluster.Liveness, "refusal",
			fmt.Sprintf("%s after the last injected fault, the node should have either started or reported an error, "+
				"but has done neither",
				refusalTime))
	case r.Wiped[0] && n.P.Streams > 0: // an empty directory says nothing of what was beside it
		w.Fail(cluster.Correctness, "wipe", "the node should have failed to start, because its metadata directory "+
			"was wiped while its other log directory still has data, but the node is serving requests")
	case r.Wiped[0]:
		if w.Opt.Dirs == 1 && n.P.View.ClusterID == r.Cluster || n.P.View.Image.TopicCount() > 0 {
			w.Fail(cluster.Correctness, "wipe",
				fmt.Sprintf("the node should have started with no state after its disk was wiped, but kept old state "+
					"(cluster ID now %s, previously %s)", n.P.View.ClusterID,
					r.Cluster))
		}
	case r.Rotten && !r.Above && !r.Unread:
		w.Fail(cluster.Correctness, "metadata",
			"the node should have failed to start, because a metadata record that was already synced to disk is "+
				"corrupt, but the node is serving requests")
	default:
		w.judgeServed()
	}
}

// judgeReason: who reads why the node does not start must learn which file it is.
func (w *run) judgeReason() {
	r := w.Refusal
	for _, file := range r.Spoiled {
		if strings.Contains(r.Halted, path.Base(file)) ||
			scenario.ImageRot.CorruptsFile(file) && strings.Contains(r.Halted, "snapshot") {
			w.Reach(mark.HaltedBySpoiled)
			return
		}
	}
	w.Fail(cluster.Correctness, "refusal",
		fmt.Sprintf("the node failed to start, but its error does not name the corrupt files %v: %s",
			r.Spoiled, r.Halted))
}

// judgeServed: all topics are there, and of every partition either all that was acknowledged, or an error where its directory was wiped.
func (w *run) judgeServed() {
	r, n := w.Refusal, w.Nodes[0]
	for _, t := range w.Opt.Topics {
		if now, ok := n.P.View.Image.Topic(t.Name); r.Topics[t.Name] != (record.UUID{}) &&
			(!ok || now.ID != r.Topics[t.Name]) {
			w.Fail(cluster.Correctness, "metadata", "topic "+
				t.Name+" disappeared after a metadata record was corrupted")
		}
	}
	w.judgeHeld()
	list, _, _ := n.P.Core.Inspect(core.Place{}, 1<<20, nil)
	offline := len(r.InDir)
	for _, s := range list {
		dir, was := r.InDir[s.Stream]
		gone := was && r.Wiped[dir] || n.MissesLog(s.Stream)
		if !s.Failed {
			offline--
		}
		p := w.Ledger.OraclePartition(s.Topic, s.Stream.Partition)
		switch {
		case gone && !s.Failed:
			w.Fail(cluster.Correctness, "wipe",
				fmt.Sprintf("%s-%d is online although its log directory was wiped", s.Topic, s.Stream.Partition))
		case !gone && s.Failed && r.LacksName(s.Topic, s.Stream.Partition):
			w.Reach(mark.SpoiledOffline)
		case !gone && s.Failed:
			w.Fail(cluster.Correctness, "wipe",
				fmt.Sprintf("%s-%d is offline although its log directory is intact", s.Topic, s.Stream.Partition))
		case !gone && p != nil && w.Durable(s.Topic) && s.LogEnd < p.AckedEnd:
			w.Fail(cluster.Correctness, "R9",
				fmt.Sprintf(
					"the log of %s-%d ends at %d, but all offsets below %d were acknowledged and should have survived",
					s.Topic,
					s.Stream.Partition, s.LogEnd, p.AckedEnd))
		}
	}
	if r.Wiped[len(r.Wiped)-1] && offline > 0 {
		w.Reach(mark.DirWiped)
	}
}

// Some faults take what one copy cannot replace: damaged metadata, and a directory that comes back empty. Such a run ends there: no client can be served as before.
// What must hold is that the node says so. It does not start, or answers for what is gone with an error, and serves all else. So these faults strike when the
// others have stopped, at a node that starts after them.
