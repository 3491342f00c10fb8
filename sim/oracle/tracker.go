package oracle

import (
	"math"
	"slices"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

// Tracker follows the partition logs of one cluster for all oracles that need their contents. It takes the batches from
// the appends, and the commits from the leaders' high watermarks, which Replicas verifies. It forgets no batch,
// whatever retention, compaction or a truncation removes.
type Tracker struct {
	// Changes lists what the last step has changed in the followed logs: first the appends, then the rest for each log.
	Changes []Change

	run      Run
	codec    record.Codec
	topics   map[string]Durability
	logs     map[stream.ID]*TrackedLog
	followed []*TrackedLog
}

// Durability states whether the leaders of a followed topic can lack committed batches.
type Durability uint8

// These are the values of Durability.
const (
	Lossless Durability = iota + 1
	Lossy               // the committed log is that of the latest leader
)

// ChangeKind is the kind of a Change.
type ChangeKind uint8

// These are the kinds of changes.
const (
	BatchAppended  ChangeKind = iota // a leader has appended Entry
	BatchCommitted                   // Entry has joined the committed log
	LeaderElected                    // the leader of a later epoch has taken over
	BatchesLacked                    // that leader lacks the committed batches from Entry on
	LeaderObserved                   // a current or deposed leader has changed; Entry ends at its high watermark
)

// Change is one change of a log.
type Change struct {
	Kind  ChangeKind
	Log   *TrackedLog
	Entry *Entry
}

// NewTracker returns the tracker of an empty cluster.
func NewTracker(run Run, codec record.Codec) *Tracker {
	return &Tracker{run: run, codec: codec, topics: map[string]Durability{}, logs: map[stream.ID]*TrackedLog{}}
}

// Follow makes the tracker follow the commits of topics, in addition to their appends. Call it before they exist.
func (t *Tracker) Follow(d Durability, topics ...string) {
	for _, name := range topics {
		t.topics[name] = max(t.topics[name], d)
	}
}

// Log returns the log of a partition, which may be empty. topic is "" if the caller does not know the name.
func (t *Tracker) Log(id stream.ID, topic string) *TrackedLog {
	l := t.logs[id]
	if l == nil {
		l = &TrackedLog{ID: id, Epoch: record.NoEpoch, IntactBelow: math.MaxInt64, byEnd: map[entryKey]*Entry{},
			replicas: map[record.NodeID][]record.Batch{}, leaders: map[record.NodeID]leaderState{},
			endOfEpoch: map[record.Epoch]record.Offset{}}
		t.logs[id] = l
	}
	if l.Topic == "" {
		l.Topic, l.durability = topic, t.topics[topic]
		if l.durability != 0 {
			t.followed = append(t.followed, l)
		}
	}
	return l
}

// Observe applies one step of a node. epochsOf returns the leader epochs of a replica, or nil if they are unknown.
func (t *Tracker) Observe(s *Step, epochsOf func(stream.ID) []stream.EpochStart) {
	t.Changes = t.Changes[:0]
	for i := range s.Effects.Disk {
		if op := &s.Effects.Disk[i]; op.Kind == contract.DiskAppend && op.Stream != stream.Metadata {
			state, _ := s.Core.Look(op.Stream)
			t.append(t.Log(op.Stream, state.Topic), s.Node, op, epochsOf)
		}
	}
	for _, l := range t.followed {
		state, here := s.Core.Look(l.ID)
		was, is := l.leaders[s.Node], leaderState{s.Life, state}
		leads := here && state.Leading && !state.Failed
		if leads && was == is || !leads && !was.Leading {
			continue
		}
		epochs := stream.NewEpochs(epochsOf(l.ID))
		if leads {
			l.leaders[s.Node] = is
			t.observeLeader(l, s.Node, &state, &epochs)
			continue
		}
		delete(l.leaders, s.Node)
		if here && was.life == s.Life && l.durability == Lossless { // one step can commit and end the leadership
			t.commitUpTo(l, l.endingAt(s.Node, &epochs, state.HighWatermark))
		}
	}
}

func (t *Tracker) report(kind ChangeKind, l *TrackedLog, e *Entry) {
	t.Changes = append(t.Changes, Change{kind, l, e})
}

// append ignores truncations, because a power loss may undo one. The next append replaces the truncated batches.
func (t *Tracker) append(l *TrackedLog, node record.NodeID, op *contract.DiskOp,
	epochsOf func(stream.ID) []stream.EpochStart) {
	b := op.Batch
	b.Data = slices.Clone(b.Data)
	l.replicas[node] = append(l.Replica(node, b.BaseOffset), b)
	if op.Copied {
		return
	}
	e := &Entry{Batch: b, Next: b.NextOffset()}
	l.All, l.byEnd[entryKey{b.LeaderEpoch, e.Next}] = append(l.All, e), e
	if l.durability == 0 {
		return
	}
	epochs := stream.NewEpochs(epochsOf(l.ID))
	e.Prev, e.Content = l.endingAt(node, &epochs, b.BaseOffset), Decode(&b, t.codec)
	if !e.IsTransactional() {
		e.Outcome = TxnCommitted
	}
	if m, ok := b.Marker(); ok && m.Commit {
		e.Decides = TxnCommitted
	} else if ok {
		e.Decides = TxnAborted
	}
	t.report(BatchAppended, l, e)
}

func (t *Tracker) observeLeader(l *TrackedLog, node record.NodeID, s *LogState, epochs *stream.Epochs) {
	epoch, tip := epochs.Latest(), l.endingAt(node, epochs, s.HighWatermark)
	if epoch > l.Epoch && epoch >= l.FencedBelow {
		l.endOfEpoch[l.Epoch], l.Epoch = l.End, epoch
		t.report(LeaderElected, l, nil)
		if first := l.firstLacked(s, epochs); first != nil {
			t.report(BatchesLacked, l, first)
			l.lose(first.BaseOffset)
		}
	}
	// A deposed leader can still commit a batch that its successor has fetched.
	if epoch >= max(l.Epoch, l.FencedBelow) || l.durability == Lossless {
		t.commitUpTo(l, tip)
	} else if end := l.endOfEpoch[epoch]; s.HighWatermark > end {
		l.IntactBelow = min(l.IntactBelow, end) // it commits its own version
	}
	t.report(LeaderObserved, l, tip)
}

// commitUpTo extends the committed log by a batch, which may be nil, and its predecessors.
func (t *Tracker) commitUpTo(l *TrackedLog, e *Entry) {
	if e == nil || e.Next <= l.End {
		return
	}
	t.commitUpTo(l, e.Prev)
	e.CommittedIn = t.run.Event()
	l.commit(e)
	t.report(BatchCommitted, l, e)
}
