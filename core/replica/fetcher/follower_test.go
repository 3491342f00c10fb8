package fetcher

import (
	"maps"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// node models a broker with followers in one log directory, and leaders that implement fetch sessions.
type node struct {
	Fetchers
	positions     map[stream.ID]Position
	sessions      map[*Fetcher]map[stream.ID]int64 // the contents of the leader's session
	inFlight      map[*Fetcher]bool
	timers        []uint64
	lastID        uint64
	responseBytes int64 // the bytes that catchUpOnce delivers for each partition
}

func newNode() *node {
	n := &node{positions: map[stream.ID]Position{}, sessions: map[*Fetcher]map[stream.ID]int64{},
		inFlight: map[*Fetcher]bool{}}
	n.Fetchers = New(n)
	return n
}

func (n *node) NewID() uint64 {
	n.lastID++
	return n.lastID
}

func (n *node) position(id stream.ID) Position { return n.positions[id] }

func (n *node) addTimer(timer uint64) {
	if timer != 0 {
		n.timers = append(n.timers, timer)
	}
}

func (n *node) add(partition int32, leader record.NodeID) stream.ID {
	id := stream.ID{Topic: record.UUID{1}, Partition: partition}
	at := n.positions[id]
	at.ID = id
	n.positions[id] = at
	n.Add(Key{Leader: leader}, n.positions[id])
	return id
}

func (n *node) sortedPartitions() []stream.ID {
	return slices.SortedFunc(maps.Keys(n.positions), stream.ID.Compare)
}

// fetch sends the fetches that are due, applies them to the leaders' sessions, and returns the requests.
func (n *node) fetch() (sent []*kmsg.FetchRequest) {
	for _, f := range n.Due() {
		req := n.Fetch(f, &Broker{Config: &config.Replication{WaitMs: 500}}, n.position)
		if req.SessionEpoch == 0 {
			n.sessions[f] = map[stream.ID]int64{}
		}
		for _, t := range req.ForgottenTopics {
			for _, p := range t.Partitions {
				delete(n.sessions[f], stream.ID{Topic: t.TopicID, Partition: p})
			}
		}
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				n.sessions[f][stream.ID{Topic: t.TopicID, Partition: p.Partition}] = p.FetchOffset
			}
		}
		n.inFlight[f] = true
		sent = append(sent, req)
	}
	return sent
}

func (n *node) respond(f *Fetcher, resp kmsg.Response) {
	delete(n.inFlight, f)
	r, timer := n.Answered(f, resp, n.sortedPartitions())
	n.addTimer(timer)
	if r != nil {
		n.Continue(f, r.SessionID, n.sortedPartitions())
	}
}

func (n *node) fireTimers() {
	timers := n.timers
	n.timers = nil
	for _, id := range timers {
		n.TimerDue(id, n.position)
	}
}

// When all partitions of a fetcher are in backoff, one last fetch empties its session. It then waits for a timer,
// because an empty fetch would return immediately.
func TestIdleFetcherWaitsForTimer(t *testing.T) {
	n := newNode()
	id := n.add(0, 2)
	n.fetch()
	f := n.partitions[id].fetcher
	n.respond(f, &kmsg.FetchResponse{SessionID: 7})
	n.addTimer(n.Delay(id))
	if sent := n.fetch(); len(sent) != 1 || len(sent[0].Topics) != 0 || len(sent[0].ForgottenTopics) != 1 {
		t.Fatalf("sent: %+v; want one fetch that only leaves the session", sent)
	}
	for range 3 {
		n.respond(f, kmsg.NewPtrFetchResponse())
		if sent := n.fetch(); len(sent) != 0 {
			t.Fatalf("sent while it waits: %+v", sent)
		}
	}
	n.fireTimers()
	if sent := n.fetch(); len(sent) != 1 || len(sent[0].Topics) != 1 {
		t.Fatalf("sent after the delay: %+v; want a fetch of the partition", sent)
	}
}

// A fetch lists at most 1000 partitions, and does not wait for records if more remain.
func TestFetchListsLimitedNumberOfPartitions(t *testing.T) {
	n := newNode()
	for i := range int32(partitionsPerFetch + 1) {
		n.add(i, 2)
	}
	for i, want := range []struct {
		partitions int
		wait       int32
	}{{partitionsPerFetch, 0}, {1, 500}} {
		sent := n.fetch()
		if len(sent) != 1 || len(sent[0].Topics[0].Partitions) != want.partitions || sent[0].MaxWaitMillis != want.wait {
			t.Fatalf("fetch %d is not of %d partitions that wait %d ms", i, want.partitions, want.wait)
		}
		n.respond(n.fetchers[Key{Leader: 2}], &kmsg.FetchResponse{SessionID: 7})
	}
}

// No fetch is sent while records are pending, and each leader's session eventually has the end offsets of its
// followers.
func TestSessionsConvergeToLogEndOffsets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := newNode()
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			n.applyRandomEvent(t)
			n.fetch()
			for id, p := range n.partitions { // any order: independent cases
				if n.positions[id].Pending && n.inFlight[p.fetcher] {
					t.Fatalf("a fetch is in flight while %v has pending records", id)
				}
			}
		}
		n.settle()
		for id, p := range n.partitions { // any order: independent cases
			if offset, in := n.sessions[p.fetcher][id]; !in || offset != int64(n.positions[id].End) ||
				len(n.sessions[p.fetcher]) != p.fetcher.partitions {
				t.Fatalf("%v ends at %d; its leader is asked for %v", id, n.positions[id].End, n.sessions[p.fetcher])
			}
		}
	})
}

// applyRandomEvent applies one random event to a follower, a fetch or a timer.
func (n *node) applyRandomEvent(t *rapid.T) {
	id := stream.ID{Topic: record.UUID{1}, Partition: rapid.Int32Range(0, 4).Draw(t, "partition")}
	at := n.positions[id]
	at.ID = id
	switch what := rapid.IntRange(0, 7).Draw(t, "what"); {
	case what == 0 || !n.Copies(id):
		at.Pending = false
		n.positions[id] = at
		n.add(id.Partition, record.NodeID(rapid.IntRange(2, 3).Draw(t, "leader")))
	case what == 1:
		n.Remove(id)
	case what == 2 && !n.inFlight[n.partitions[id].fetcher]: // the last response contained records
		at.End, at.Pending = at.End+1, true
		n.positions[id] = at
		n.Advance(at)
	case what == 3:
		at.Pending = false
		n.positions[id] = at
		n.Settled(id)
	case what == 4:
		n.addTimer(n.Delay(id))
	case what == 5:
		n.fireTimers()
	default:
		if f := n.partitions[id].fetcher; n.inFlight[f] {
			n.respond(f, rapid.SampledFrom([]kmsg.Response{
				nil, &kmsg.FetchResponse{}, &kmsg.FetchResponse{SessionID: 7}, &kmsg.FetchResponse{SessionID: 7},
				&kmsg.FetchResponse{ErrorCode: int16(errcode.FetchSessionIDNotFound)},
			}).Draw(t, "answer"))
		}
	}
}

// settle completes all writes, timers and fetches until nothing changes.
func (n *node) settle() {
	for range 5 {
		for _, id := range n.sortedPartitions() {
			at := n.positions[id]
			at.Pending = false
			n.positions[id] = at
			n.Settled(id)
		}
		n.fireTimers()
		n.fetch()
		for f := range n.inFlight { // any order: independent cases
			n.respond(f, &kmsg.FetchResponse{SessionID: 7})
		}
		n.fetch()
	}
}

// A fetcher resumes when its records no longer need to be durable, and a late timer does not remove its replacement.
func TestFetcherResumesAndIgnoresLateTimer(t *testing.T) {
	n := newNode()
	id := n.add(0, 1)
	at := n.positions[id]
	at.Pending = true
	n.Count(at)
	if due := n.Due(); len(due) != 0 {
		t.Fatalf("%d fetches are due while something is pending", len(due))
	}
	at.Pending = false
	if n.Count(at); len(n.Due()) != 1 {
		t.Error("nothing is pending, and no fetch is due")
	}
	n.DelayAll(n.fetchers[Key{Leader: 1}])
	old := n.fetchers[Key{Leader: 1}]
	n.Remove(id)
	delete(n.fetchers, old.Key) // as Due does for a fetcher without partitions
	n.add(0, 1)
	n.due = append(n.due, old)
	old.delayed = false
	if n.Due(); n.fetchers[old.Key] == nil || n.fetchers[old.Key] == old {
		t.Error("a late fetcher removed its replacement")
	}
}
