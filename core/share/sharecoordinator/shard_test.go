package sharecoordinator

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

var (
	topic      = record.UUID{1}
	noProducer = coordinator.NoProducer
	noFence    coordinator.Fence
)

func fenceAt(offset record.Offset) coordinator.Fence {
	return coordinator.Fence{Topic: record.UUID{2}, Offset: offset}
}

// testShard runs a coordinator. The writes in out form its log, and those below out.Obsolete count as deleted.
type testShard struct {
	*Shard
	t   *testing.T
	in  *coordinator.In
	out *coordinator.Out
}

func newTestShard(t *testing.T) *testShard {
	records := []image.Record{&image.TopicRecord{Name: "t", ID: topic}}
	for p := range int32(4) {
		one := []record.NodeID{1}
		records = append(records, &image.PartitionRecord{PartitionID: p, TopicID: topic, Replicas: one, Isr: one})
	}
	img, err := image.Empty().Replay(records, image.At{Offset: 1, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	s := New(Config{Limits: 7, UpdatesPerSnapshot: 4, ColdSnapshotMs: 100, PruneMs: 100})
	return &testShard{s, t, &coordinator.In{Image: img, MaxBatch: 1 << 20}, coordinator.NewOut(s, 0)}
}

func (h *testShard) want(what string, r result, code errcode.Code) {
	h.t.Helper()
	if r.code != code {
		h.t.Fatalf("%s: got %v, want %v", what, r.code, code)
	}
}

func (h *testShard) readAs(k Key, leaderEpoch int32) result {
	_, r := h.read(h.in, k, leaderEpoch, h.out)
	return r
}

func (h *testShard) checkReplay() {
	h.t.Helper()
	loaded := New(h.config)
	for at := h.out.Obsolete; at < h.out.Next(); at++ {
		p := h.out.Writes[at].Pairs[0]
		if err := loaded.Replay(at, noProducer, p.Key, p.Value); err != nil {
			h.t.Fatal(err)
		}
	}
	if got, want := loaded.AppendStored(nil), h.AppendStored(nil); !bytes.Equal(got, want) {
		h.t.Fatalf("the log from %d holds\n%sbut the shard has\n%s", h.out.Obsolete, got, want)
	}
}

func (h *testShard) runIdlePasses(steps int) {
	for range steps {
		h.in.Wall += 60
		h.Due(h.in, passTimer, h.out)
	}
}

// The state matches a model and the replay of the pruned log, and an idle coordinator shrinks to one record per key.
func TestRandomHistories(t *testing.T) {
	for seed := range uint64(30) {
		h, rng := newTestShard(t), rand.New(rand.NewPCG(seed, 0))
		model := map[Key]*State{}
		for range 200 {
			k := Key{"gh"[rng.IntN(2):], topic, rng.Int32N(4)}
			switch m, draw := model[k], rng.IntN(20); {
			case m == nil || draw == 0:
				model[k] = &State{Start: rng.Int64N(5) - 1}
				h.want("initialize", h.initialize(h.in, k, 0, model[k].Start, noFence, h.out), errcode.None)
			case draw == 1:
				delete(model, k)
				h.want("delete", h.delete(h.in, k, noFence, h.out), errcode.None)
			case draw < 8:
				h.runIdlePasses(1)
				h.checkReplay()
			default:
				w := State{Start: rng.Int64N(15) - 1, Batches: randomBatches(rng)}
				m.Start, m.Batches = max(m.Start, w.Start), append(m.Batches, w.Batches...)
				h.want("write", h.write(h.in, k, &w, h.out), errcode.None)
				want := byOffset(m.Batches, m.Start)
				if got, _ := h.State(k); got.Start != m.Start || !slices.Equal(got.Batches, want) {
					t.Fatalf("seed %d: got %+v, want %v from %d", seed, got, want, m.Start)
				}
			}
		}
		h.runIdlePasses(100)
		end := h.out.Next()
		if h.runIdlePasses(20); h.out.Next() != end || int(end-h.out.Obsolete) != len(model) {
			t.Fatalf("seed %d: %d keys idle in the log from %d to %d, then %d", seed, len(model), h.out.Obsolete, end,
				h.out.Next())
		}
		h.in.Image = image.Empty()
		if h.runIdlePasses(20); h.Len() != 0 {
			t.Fatalf("seed %d: %d keys outlive their topic", seed, h.Len())
		}
		h.checkReplay()
	}
}

func TestEpochs(t *testing.T) {
	h, k := newTestShard(t), Key{"g", topic, 0}
	write := func(state, leader int32) result {
		return h.write(h.in, k, &State{StateEpoch: state, LeaderEpoch: leader}, h.out)
	}
	h.want("read before initialize", h.readAs(k, 0), errcode.InvalidRequest)
	h.want("write before initialize", write(0, 0), errcode.InvalidRequest)
	h.want("delete before initialize", h.delete(h.in, k, noFence, h.out), errcode.None)
	h.want("unknown partition", h.initialize(h.in, Key{"g", topic, 4}, 2, Unset, noFence, h.out),
		errcode.UnknownTopicOrPartition)
	h.want("initialize", h.initialize(h.in, k, 2, Unset, noFence, h.out), errcode.None)
	h.want("older initialize", h.initialize(h.in, k, 1, Unset, noFence, h.out), errcode.FencedStateEpoch)
	h.want("read", h.readAs(k, 5), errcode.None)
	h.want("older leader reads", h.readAs(k, 4), errcode.FencedLeaderEpoch)
	h.want("older leader writes", write(2, 4), errcode.FencedLeaderEpoch)
	h.want("no leader epoch", write(2, -1), errcode.InvalidRequest)
	h.want("no state epoch", write(-1, 5), errcode.InvalidRequest)
	h.want("older state", write(1, 5), errcode.FencedStateEpoch)
	h.want("state of a deleted group", write(3, 5), errcode.FencedStateEpoch)
	h.want("newer leader writes", write(2, 6), errcode.None)
	h.want("a write does not fence", write(2, 5), errcode.None)
	h.in.Refused = errcode.NotEnoughReplicas
	h.want("a read that cannot fence", h.readAs(k, 7), errcode.CoordinatorNotAvailable)
	h.checkReplay()
}

func TestLateRequestsKeepTheState(t *testing.T) {
	h, k := newTestShard(t), Key{"g", topic, 0}
	write := func(start int64, completed int32) result {
		return h.write(h.in, k, &State{StateEpoch: 2, Start: start, Completed: completed}, h.out)
	}
	h.want("initialize", h.initialize(h.in, k, 2, Unset, fenceAt(10), h.out), errcode.None)
	h.want("write without a read", write(50, 0), errcode.FencedStateEpoch)
	h.want("read", h.readAs(k, 0), errcode.None)
	h.want("write", write(7, 3), errcode.None)
	h.want("write for an earlier group with the same state epoch",
		h.write(h.in, k, &State{StateEpoch: 2, Start: 50, Fence: fenceAt(3)}, h.out), errcode.FencedStateEpoch)
	h.want("late write", write(5, 4), errcode.None)
	h.want("late write with the same start", write(7, 1), errcode.None)
	h.want("repeated initialize", h.initialize(h.in, k, 2, Unset, fenceAt(10), h.out), errcode.None)
	h.want("late initialize", h.initialize(h.in, k, 9, 0, fenceAt(8), h.out), errcode.FencedStateEpoch)
	h.want("late delete", h.delete(h.in, k, fenceAt(9), h.out), errcode.FencedStateEpoch)
	if s, _ := h.State(k); s.Start != 7 || s.Completed != 3 {
		t.Fatalf("got %+v", s)
	}
	h.want("a new group of the same name", h.initialize(h.in, k, 1, 4, fenceAt(11), h.out), errcode.None)
	if s, _ := h.State(k); s.Start != 4 || s.Completed != 0 || s.StateEpoch != 3 {
		t.Fatalf("got %+v", s)
	}
}

func TestStateNeverOutgrowsARecord(t *testing.T) {
	h, k := newTestShard(t), Key{"g", topic, 0}
	h.config.UpdatesPerSnapshot, h.in.MaxBatch = 500, 1000
	r := h.initialize(h.in, k, 0, 0, noFence, h.out)
	for i := int64(0); r.ok() && i < 100; i++ {
		r = h.write(h.in, k, &State{Batches: []Batch{{2 * i, 2 * i, 2, 1}}}, h.out)
	}
	h.want("growth", r, errcode.UnknownServerError)
	h.want("read", h.readAs(k, 1), errcode.None)
	h.want("progress", h.write(h.in, k, &State{LeaderEpoch: 1, Start: 50}, h.out), errcode.None)
}
