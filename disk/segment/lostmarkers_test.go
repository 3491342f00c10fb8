package segment

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
	"odradek/disk/vfs/memory"
)

// markerLog is a log that a test corrupts and recovers. Every batch has one offset.
type markerLog struct {
	txnLog
	t      *testing.T
	disk   *memory.Disk
	dir    *Dir
	starts []int64 // the position of each batch in the first segment, and its end
	opened *contract.Opened
}

// newMarkerLog writes a log from a script. The words are "plain", "roll", "point" (a checkpoint and its recovery
// point), "snapshot" (only the checkpoint), and a producer ID after "d" (transactional data), "c" (commit) or "a"
// (abort).
func newMarkerLog(t *testing.T, script string) *markerLog {
	m := &markerLog{t: t, disk: memory.New(), starts: []int64{0}}
	m.txnLog.opened, m.dir = map[record.ProducerID]record.Offset{}, openDir(m.disk.Mount())
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskCreate, Stream: sid("a"), Topic: "orders"}})
	for _, word := range strings.Fields(script) {
		id := record.ProducerID(word[len(word)-1] - '0')
		var op contract.DiskOp
		switch {
		case word == "plain":
			op = m.append(build(spec{n: 1, pid: -1, pad: 50}))
		case word == "roll":
			op = contract.DiskOp{Kind: contract.DiskRoll, Stream: sid("a"), Base: m.end, State: m.state()}
		case word == "point" || word == "snapshot":
			op = contract.DiskOp{Kind: contract.DiskCheckpoint, Stream: sid("a"), State: m.state()}
		case word[0] == 'd':
			op = m.append(build(spec{n: 1, pid: id, attr: record.AttrTransactional, pad: 50}))
		default:
			op = m.append(record.NewMarker(id, 0, record.Marker{Commit: word[0] == 'c'}, 1000))
		}
		if op.Kind == contract.DiskAppend {
			m.starts = append(m.starts, m.starts[len(m.starts)-1]+int64(op.Batch.Size))
		}
		m.dir.writeAll([]contract.DiskOp{op, {Kind: contract.DiskSync, Stream: sid("a")}})
		m.dir.syncAll()
		if word == "point" {
			m.store(contract.RecoveryPointCheckpoint, m.end)
		}
	}
	m.store(contract.HighWatermarkCheckpoint, m.end)
	return m
}

func (m *markerLog) store(name string, offset record.Offset) {
	m.dir.Store(contract.Store{Slot: contract.Slot{Name: name},
		Bytes: contract.FormatCheckpoint([]contract.CheckpointEntry{{Topic: "orders", Offset: offset}})})
}

// corrupt changes the bytes of a batch in the first segment.
func (m *markerLog) corrupt(offset int, change func([]byte)) {
	check(m.t, m.dir.onFile("orders-0/"+formats.LogName(0), func(file vfs.File) error {
		p := make([]byte, m.starts[offset+1]-m.starts[offset])
		_, err := file.ReadAt(p, m.starts[offset])
		check(m.t, err)
		change(p)
		check(m.t, writeWhole(file, p, m.starts[offset]))
		return file.SyncData()
	}))
}

func flipByte(i int) func([]byte) { return func(p []byte) { p[i] ^= 0x21 } }

// destroy leaves only the size of a batch, and erase not even that.
func destroy(p []byte) { clear(p[17:60]) }
func erase(p []byte)   { clear(p) }

// impersonate gives a batch the header of a larger data batch.
func impersonate(p []byte) { copy(p, stamped(spec{n: 1, pid: -1, pad: 20})) }

// restart recovers the log. It then takes a checkpoint and limits the recovery point, as a broker does.
func (m *markerLog) restart() {
	m.dir = openDir(m.disk.Mount())
	all, err := recoverAll(m.dir)
	check(m.t, err)
	m.opened = all[0]
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: sid("a"),
		State: &contract.LogState{Producers: m.opened.Producers, Epochs: m.opened.Epochs}}})
	m.dir.syncAll()
	point := m.opened.LogEnd
	if i := slices.IndexFunc(m.opened.Lost, func(x contract.OffsetRange) bool { return !x.Gap }); i >= 0 {
		point = m.opened.Lost[i].From
	}
	m.store(contract.RecoveryPointCheckpoint, point)
}

// outcomes has a letter for each offset: "x" if it is lost, "?" if it is undecided, "a" if it is within an aborted
// transaction, "o" if an open transaction begins there, and "." otherwise.
func (m *markerLog) outcomes() string {
	out := []byte(strings.Repeat(".", int(m.end)))
	fill := func(from, to record.Offset, c byte) {
		for ; from < min(to, m.end); from++ {
			out[from] = c
		}
	}
	v, _ := m.dir.View(sid("a"))
	aborted, err := v.aborted(0, m.end)
	check(m.t, err)
	for _, a := range aborted {
		fill(a.First, a.Last, 'a')
	}
	for _, e := range m.opened.Producers {
		if e.Open {
			out[e.TxnFirst] = 'o'
		}
	}
	end := record.Offset(0)
	for _, x := range m.opened.Lost {
		if x.From < end || x.To <= x.From {
			m.t.Errorf("the lost ranges overlap or are empty: %+v", m.opened.Lost)
		}
		end = x.To
		fill(x.From, x.To, map[bool]byte{false: 'x', true: '?'}[x.Undecided()])
	}
	return string(out)
}

func (m *markerLog) expectAfterRestarts(want string) {
	m.t.Helper()
	for i := range 3 {
		if m.restart(); m.outcomes() != want {
			m.t.Fatalf("restart %d: got %s, want %s", i+1, m.outcomes(), want)
		}
	}
}

// A transaction whose marker is corrupt keeps its outcome, or its offsets are reported as lost. It never stays open,
// and never affects the next transaction.
func TestCorruptMarker(t *testing.T) {
	for c := range 1 << 7 {
		commit, last, noIndex, snapshot := c&1 != 0, c&2 != 0, c&4 != 0, c&8 != 0
		destroyed, rolled, resumed := c&16 != 0, c&32 != 0, c&64 != 0
		choose := func(b bool, yes, no string) string { return map[bool]string{true: yes, false: no}[b] }
		script := choose(noIndex, "d2 c2", "d2 a2") + choose(resumed, " point", "") +
			choose(commit, " d1 d1 c1", " d1 d1 a1") +
			choose(rolled, " roll", "") + choose(last, "", choose(commit, " d1 a1", " d1 c1")) +
			choose(snapshot, " snapshot", "")
		t.Run(fmt.Sprintf("%s,destroyed=%t,noIndex=%t", script, destroyed, noIndex), func(t *testing.T) {
			m := newMarkerLog(t, script)
			m.corrupt(4, map[bool]func([]byte){false: flipByte(75), true: destroy}[destroyed])
			if noIndex {
				check(t, m.dir.removeIfExist("orders-0/"+formats.TxnIndexName(0)))
			}
			m.expectAfterRestarts(choose(noIndex, "..", "a.") +
				choose(destroyed && (commit || noIndex), "??", choose(commit, "..", "aa")) + "x" +
				choose(last, "", choose(commit, "a.", "..")))
		})
	}
}

// The CRC of a marker corrects any one byte, including the one that holds the outcome.
func TestEachByteOfMarker(t *testing.T) {
	for i := 16; i < 78; i++ {
		for script, want := range map[string]string{"d1 c1 d1 a1": ".xa.", "d1 a1 d1 c1": "ax..", "d1 c1": ".x"} {
			m := newMarkerLog(t, script)
			m.corrupt(1, func(p []byte) { p[i] ^= 1 })
			if m.restart(); m.opened.LogEnd == m.end { // a longer range at the end may have held more
				m.expectAfterRestarts(want)
			}
		}
	}
}

func TestTransactionsAroundLostRange(t *testing.T) {
	for _, c := range []struct {
		script  string
		corrupt map[int]func([]byte)
		want    string
	}{
		{"d1 plain d1 c1", map[int]func([]byte){1: flipByte(90)}, ".x.."},
		{"d1 d1 d1 a1", map[int]func([]byte){1: flipByte(90)}, "axa."},
		{"d1 d2 c2 d1", map[int]func([]byte){2: flipByte(70)}, "o.x."},
		{"d1 plain d1 a1", map[int]func([]byte){1: erase}, "axa."},
		{"d1 plain d1 roll c1", map[int]func([]byte){1: erase}, ".x.."},
		{"d1 plain d1 snapshot", map[int]func([]byte){1: erase}, "ox."},
		{"d1 plain plain d1 c1", map[int]func([]byte){2: erase}, "?.x.."},
		{"d1 c1 d1 a1", map[int]func([]byte){1: impersonate}, "?xa."},
		{"d1 d2 d1 c1 c2 plain", map[int]func([]byte){3: destroy, 4: destroy}, "???xx."},
		{"d1 d2 a2 a1 plain", map[int]func([]byte){2: destroy, 3: destroy}, "aaxx."},
		{"d1 d1 a1 d1 d1 c1", map[int]func([]byte){1: flipByte(90), 2: flipByte(70), 3: destroy}, "axxx.."},
		{"d1 d1 plain plain d1 c1 plain", map[int]func([]byte){1: flipByte(90), 5: destroy}, "?x???x."},
	} {
		t.Run(c.script, func(t *testing.T) {
			m := newMarkerLog(t, c.script)
			for offset, change := range c.corrupt {
				m.corrupt(offset, change)
			}
			m.expectAfterRestarts(c.want)
		})
	}
}

func TestMarkerInMissingSegment(t *testing.T) {
	for script, want := range map[string]string{
		"d1 roll a1 roll d1 c1": "ax..", "d1 roll c1 roll d1 a1": "?xa.",
		"d1 roll d1 roll d1 c1": ".x..", "d1 roll a1": "ax", "d1 roll c1": "?x",
	} {
		t.Run(script, func(t *testing.T) {
			m := newMarkerLog(t, script)
			check(t, m.disk.Mount().Remove("orders-0/"+formats.LogName(1)))
			m.expectAfterRestarts(want)
		})
	}
}

// A compacted log may have neither a cleaner checkpoint nor a snapshot at the end of a gap. The gap itself is reported,
// and the core ignores it in a compacted topic.
func TestTransactionAcrossCompactedGap(t *testing.T) {
	for script, want := range map[string]string{
		"d1 plain roll d1 c1 snapshot": ".x..", "d1 plain roll d1 a1": "axa.", "d1 plain roll d1": "ox.",
	} {
		t.Run(script, func(t *testing.T) {
			m := newMarkerLog(t, script)
			check(t, m.dir.onFile("orders-0/"+formats.LogName(0), func(file vfs.File) error {
				return file.Truncate(m.starts[1])
			}))
			check(t, m.disk.Mount().Remove("orders-0/"+formats.SnapshotName(2)))
			m.removeAll(formats.DeletedSuffix) // as Kafka does before it compacts
			m.expectAfterRestarts(want)
		})
	}
}

// A truncation rebuilds the producer state. The transaction stays ended unless its marker is truncated.
func TestTruncationAfterLostMarker(t *testing.T) {
	for to, want := range map[record.Offset]record.Offset{1: 0, 3: record.NoOffset, 4: 3} {
		m := newMarkerLog(t, "d1 c1 plain roll d1 a1")
		m.corrupt(1, destroy)
		check(t, m.disk.Mount().Remove("orders-0/"+formats.SnapshotName(3)))
		m.dir = openDir(m.disk.Mount())
		_, err := recoverAll(m.dir)
		check(t, err)
		o := m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), To: to}})[0].Opened
		got := record.NoOffset
		if i := slices.IndexFunc(o.Producers, func(e producer.Entry) bool { return e.Open }); i >= 0 {
			got = o.Producers[i].TxnFirst
		}
		if got != want || len(o.Lost) > 0 {
			t.Errorf("truncation to %d: a transaction is open at offset %d, want %d: %s", to, got, want, printOpened(o))
		}
	}
}

// Whatever is corrupt, each transactional batch that is not reported as lost has the outcome that its producer chose.
func TestRandomCorruptionKeepsOutcomes(t *testing.T) {
	words := strings.Fields("d1 d1 d2 d2 d3 c1 c2 c3 a1 a2 a3 plain")
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var batches, script []string
		corruptible := 2 + rng.IntN(12)
		for i := range corruptible + rng.IntN(6) {
			batches = append(batches, words[rng.IntN(len(words))])
			if script = append(script, batches[i]); rng.IntN(6) == 0 {
				script = append(script, []string{"point", "snapshot", "roll"}[rng.IntN(2+min(1, (i+1)/corruptible))])
			}
		}
		m := newMarkerLog(t, strings.Join(script, " "))
		for range 3 {
			changes := []func([]byte){flipByte(16 + rng.IntN(62)), flipByte(8 + rng.IntN(4)), destroy, erase}
			m.corrupt(rng.IntN(corruptible), changes[rng.IntN(len(changes))])
			m.restart()
			m.outcomes() // checks the order of the lost ranges
			for at, word := range batches {
				got, want := m.outcomeOf(record.Offset(at), word), outcomeIn(batches[at:])
				if got != want && got != 'x' {
					t.Fatalf("seed %d, %s: offset %d is %c, want %c: %s", seed, script, at, got, want, m.outcomes())
				}
			}
		}
	}
}

// outcomeIn returns "c", "a" or "o" (open) for the first batch of a script, or "." if it is not transactional data.
func outcomeIn(batches []string) byte {
	if batches[0][0] != 'd' {
		return '.'
	}
	for _, word := range batches {
		if word[1] == batches[0][1] && word[0] != 'd' {
			return word[0]
		}
	}
	return 'o'
}

// outcomeOf is like outcomeIn for the recovered log. It returns "x" for a lost offset.
func (m *markerLog) outcomeOf(at record.Offset, word string) byte {
	id := record.ProducerID(word[1] - '0')
	v, _ := m.dir.View(sid("a"))
	aborted, err := v.aborted(at, at+1)
	check(m.t, err)
	switch {
	case word[0] != 'd':
		return '.'
	case slices.ContainsFunc(m.opened.Lost, func(x contract.OffsetRange) bool { return x.From <= at && at < x.To }):
		return 'x'
	case slices.ContainsFunc(m.opened.Producers,
		func(e producer.Entry) bool { return e.ID == id && e.Open && e.TxnFirst <= at }):
		return 'o'
	case slices.ContainsFunc(aborted, func(a stream.AbortedTxn) bool { return a.Producer == id }):
		return 'a'
	}
	return 'c'
}
