package group

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/base/timer"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/internal/testkit/need"
)

// These tests send individually valid requests in unusual orders: stale members, mixed protocols, wrong epochs,
// recreated topics and failovers. The coordinator must always respond, never give a partition two owners, and match its
// log.

var fuzzDuration = flag.Duration("strange", 0,
	"draw strange requests for so long, from other seeds than the usual ones")

const (
	randomRuns     = 150 // the number of runs with the default seeds
	maxRandomSteps = 200 // the maximum number of steps in a run
)

func TestStrangeRequests(t *testing.T) {
	sent, first, runs := 0, uint64(1), uint64(randomRuns)
	responded := map[string]int{}
	if !need.IsLong() {
		runs /= 3
	}
	if *fuzzDuration > 0 {
		first, runs = uint64(time.Now().UnixNano()), 1<<62
	}
	for started, seed := time.Now(), first; seed < first+runs && (*fuzzDuration == 0 ||
		time.Since(started) < *fuzzDuration); seed++ {
		rng := rand.New(rand.NewPCG(seed, 1))
		steps := make([]uint64, 1+rng.IntN(maxRandomSteps))
		for i := range steps {
			steps[i] = rng.Uint64()
		}
		w, failed := runSteps(t, seed, steps, false)
		sent += int(w.b.token)
		for what, n := range w.responseCounts {
			responded[what] += n
		}
		if failed == "" {
			continue
		}
		steps = shrink(t, seed, steps, failed)
		w, failed = runSteps(t, seed, steps, true)
		t.Fatalf("after %d requests, seed %d, %d steps are enough:\n%s\n%s", sent, seed, len(steps),
			strings.Join(w.trace, "\n"), failed)
	}
	t.Logf("%d requests, answered %v", sent, responded)
}

// shrink removes steps for as long as the run still fails in the same way.
func shrink(t *testing.T, seed uint64, steps []uint64, failed string) []uint64 {
	kind, _, _ := strings.Cut(failed, "\n")
	kind = strings.TrimRight(kind[:min(len(kind), 25)], "0123456789 ")
	for size := len(steps) / 2; size > 0; {
		smaller := false
		for at := 0; at+size <= len(steps); {
			fewer := append(append([]uint64(nil), steps[:at]...), steps[at+size:]...)
			if _, f := runSteps(t, seed, fewer, false); strings.HasPrefix(f, kind) {
				steps, smaller = fewer, true
			} else {
				at += size
			}
		}
		if !smaller || size > len(steps) {
			size /= 2
		}
	}
	return steps
}

// fuzzRun holds a coordinator and its random clients.
type fuzzRun struct {
	b              *broker
	rng            *rand.Rand // seeded for the current step
	seen           []knownMember
	topicsCreated  int // used to make topic IDs unique
	metadataOffset int64
	open           map[record.ProducerID]bool
	static         []*string
	responseCounts map[string]int // by API and error code
	verbose        bool
	trace          []string // requests are included only if verbose is set
}

// knownMember holds the state of a member as reported in earlier responses.
type knownMember struct {
	group, id string
	instance  *string
	epoch     int32
	owned     []partitionID
}

// fatal turns a fatal test failure into a panic, so that it ends only the current run.
type fatal struct{ testing.TB }

func (fatal) Helper()                           {}
func (fatal) Fatal(args ...any)                 { panic(fmt.Sprint(args...)) }
func (fatal) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

func runSteps(t *testing.T, seed uint64, steps []uint64, verbose bool) (w *fuzzRun, failed string) {
	config := Defaults()
	config.InitialDelayMs = []int32{0, 3_000}[seed%2]
	config.MaxSize, config.ConsumerMaxSize = []int{2, 1000}[seed/2%2], []int{2, 1000, 1000}[seed%3]
	config.LargeAbove = []int{1, 100}[seed/3%2]
	config.Upgrade, config.Downgrade = seed%7 != 0, seed%5 != 0
	config.RetentionCheckMs = 5_000
	w = &fuzzRun{verbose: verbose, responseCounts: map[string]int{}, b: newBroker(fatal{t}, config), metadataOffset: 10,
		open: map[record.ProducerID]bool{}}
	w.b.in.Config = shortRetentionNode
	w.b.slack = 4 * maxStringBytes // a member with a long ID is removed even if the batch limit has been lowered
	none, one, two := "", "i0", "i1"
	w.static = []*string{nil, &one, &one, &one, &two, &two, &one, &two, &two, &none}
	defer func() {
		if r := recover(); r != nil {
			failed = fmt.Sprintf("%v\n%s", r, debug.Stack())
		}
	}()
	if seed%3 == 0 {
		w.b.log = kafkaShareAndStreamsRecords("b", "c")
		w.b.failover()
	}
	for _, step := range steps {
		w.rng = rand.New(rand.NewPCG(step, 2))
		w.step()
		w.check()
	}
	w.finish()
	return w, ""
}

func (w *fuzzRun) step() {
	b := w.b
	switch n := w.rng.IntN(100); {
	case n < 72:
		w.request()
	case n < 74:
		w.formClassicGroup()
	case n < 79:
		ms := []int64{1, 1, 600, 600, 3_000, 3_000, 3_000, 3_000, 3_000, 7_000, 30_000, 700_000}[w.rng.IntN(12)]
		w.logf("%d ms pass", ms)
		b.advance(ms)
	case n < 80:
		w.pauseNode(int64(1 + w.rng.IntN(20_000)))
	case n < 84:
		w.logf("failover")
		b.failover()
	case n < 90:
		w.changeRandomTopic()
	case n < 94:
		b.in.Refused = []errcode.Code{0, 0, 0, 0, errcode.NotEnoughReplicas, errcode.KafkaStorageError}[w.rng.IntN(6)]
		w.logf("refused is %v", b.in.Refused)
	case n < 96:
		b.in.MaxBatch = []int32{8 << 20, 8 << 20, 1 << 20, 700, 5000}[w.rng.IntN(5)]
		w.logf("a batch may have %d bytes", b.in.MaxBatch)
	default:
		if p := record.ProducerID(w.rng.IntN(2)); w.open[p] {
			delete(w.open, p)
			w.logf("transaction of %d ends", p)
			b.mark(p, w.rng.IntN(2) == 0)
		}
	}
}

func (w *fuzzRun) logf(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf(format, args...))
}

// pauseNode simulates a pause of the node, after which its timers fire late.
func (w *fuzzRun) pauseNode(ms int64) {
	w.logf("the node pauses for %d ms", ms)
	w.b.setClock(w.b.in.Mono + ms*millisecond)
	w.b.advance(0)
}

// changeRandomTopic creates, deletes or expands a random topic.
func (w *fuzzRun) changeRandomTopic() {
	name, img := w.topicName(), w.b.in.Image
	if name == "" {
		return
	}
	w.metadataOffset++
	t, there := img.Topic(name)
	var records []image.Record
	partition := func(id record.UUID, p int32) {
		records = append(records, &image.PartitionRecord{PartitionID: p, TopicID: id, Replicas: nodes(1),
			Isr: nodes(1), Leader: 1})
	}
	switch {
	case !there:
		w.topicsCreated++
		id := topicID(fmt.Sprint(w.topicsCreated, name))
		records = append(records, &image.TopicRecord{Name: name, ID: id})
		for p := range int32(w.rng.IntN(5)) {
			partition(id, p)
		}
	case w.rng.IntN(3) == 0:
		partition(t.ID, int32(len(t.Partitions)))
	default:
		records = append(records, &image.RemoveTopicRecord{TopicID: t.ID})
	}
	next, err := img.Replay(records, image.At{Offset: record.Offset(w.metadataOffset), Epoch: 1})
	if err != nil {
		panic(err)
	}
	w.b.in.Image = next
	w.logf("topic %s: %T", name, records[0])
	w.b.do(func() { w.b.shard.TopicChanged(&w.b.in, record.UUID{}, name, w.b.out) })
}

// check verifies that no request is lost and no partition has two owners, and sometimes reloads the log.
func (w *fuzzRun) check() {
	s := w.b.shard
	if sent, responded, kept := int(w.b.token), len(w.b.responses), pendingRequests(s); sent-responded != kept {
		panic(fmt.Sprintf("of the requests %d are without answer, and %d are kept", sent-responded, kept))
	}
	for _, g := range s.order {
		if g.consumer != nil {
			checkSingleOwner(g)
		}
	}
	if w.rng.IntN(8) == 0 {
		w.reload()
	}
}

// checkSingleOwner panics if two members share a partition in the current or the target assignment.
func checkSingleOwner(g *group) {
	now, target := map[partitionID]string{}, map[partitionID]string{}
	take := func(owners map[partitionID]string, m *consumerMember, list []partitionID) {
		for _, p := range list {
			if owners[p] != "" {
				panic(fmt.Sprintf("in one epoch a partition is of two members: %s-%d of %s and %s", p.topic,
					p.partition, owners[p], m.id))
			}
			owners[p] = m.id
		}
	}
	for _, m := range g.consumer.members {
		take(now, m, m.assigned.partitions)
		take(now, m, m.revoking.partitions)
		take(target, m, m.target)
	}
	if len(now) != len(g.consumer.owners) {
		panic(fmt.Sprintf("%d partitions have owners, and %d are known", len(now), len(g.consumer.owners)))
	}
}

// reload loads the log into a new coordinator, with and without compaction. Both must result in the same state.
func (w *fuzzRun) reload() {
	has := wholeState(w.b.shard)
	if loads := wholeState(w.b.load()); loads != has {
		panic(fmt.Sprintf("another coordinator loads\n%s\ninstead of\n%s", loads, has))
	}
	s := New(w.b.config)
	survives := compacted(w.b.log)
	for i, l := range w.b.log {
		if !survives[i] {
			continue
		}
		if l.marker {
			s.Mark(record.Offset(i), l.producer, l.commit)
		} else if err := s.Replay(record.Offset(i), l.producer, l.key, l.value); err != nil {
			panic(err)
		}
	}
	if loads := wholeState(s); loads != has {
		panic(fmt.Sprintf("after a compaction another coordinator loads\n%s\ninstead of\n%s", loads, has))
	}
}

// compacted reports which records survive compaction. Below the first open transaction, only the last record of each
// key survives, and aborted records are removed.
func compacted(log []logged) []bool {
	aborted, open, end := make([]bool, len(log)), map[record.ProducerID][]int{}, len(log)
	for i, l := range log {
		if l.marker {
			for _, at := range open[l.producer.ID] {
				aborted[at] = !l.commit
			}
			delete(open, l.producer.ID)
		} else if l.producer != coordinator.NoProducer {
			open[l.producer.ID] = append(open[l.producer.ID], i)
		}
	}
	for _, first := range open {
		end = min(end, first[0])
	}
	last := map[string]int{}
	for i, l := range log[:end] {
		if !l.marker && !aborted[i] {
			last[string(l.key)] = i
		}
	}
	survives := make([]bool, len(log))
	for i, l := range log {
		survives[i] = i >= end || l.marker || !aborted[i] && last[string(l.key)] == i
	}
	return survives
}

// wholeState returns the stored state, including the fields that AppendStored omits.
func wholeState(s *Shard) string {
	text := s.AppendStored(nil)
	groups := slices.Clone(s.order)
	slices.SortFunc(groups, func(a, b *group) int { return strings.Compare(a.id, b.id) })
	for _, g := range groups {
		if g.consumer == nil {
			continue
		}
		for _, m := range g.consumer.members {
			text = fmt.Appendf(text, "%s of %s: stored %t, leads its instance %t\n", m.id, g.id, m.hasMetadataRecord,
				g.consumer.byInstance[stringOrDash(m.instanceID)] == m)
			if m.classic != nil {
				text = fmt.Appendf(text, "%s of %s: session %d protocols %q\n", m.id, g.id, m.classic.sessionMs,
					m.classic.protocols)
			}
		}
	}
	return string(text)
}

// finish advances the clock past all timeouts, so that every pending request completes.
func (w *fuzzRun) finish() {
	w.reload()
	w.b.in.Refused, w.b.in.MaxBatch = 0, 8<<20
	w.logf("the end")
	w.b.advance(3 * 3_600_000)
	if left := int(w.b.token) - len(w.b.responses); left != 0 {
		panic(fmt.Sprintf("without answer, though everybody's time is over: %d requests", left))
	}
	w.reload()
	w.b.timers = timer.Queue[uint64]{}
}
