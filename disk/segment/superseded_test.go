package segment

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
)

// keptFiles returns the names of the files that hold batches outside the log, without their leading zeros.
func (m *markerLog) keptFiles() (kept []string) {
	names, err := m.dir.fs.List("orders-0")
	check(m.t, err)
	for _, name := range names {
		if _, isKept := formats.ParseKept(name); isKept {
			kept = append(kept, strings.ReplaceAll(name, "0000000000000000000", ""))
		}
	}
	return kept
}

func TestNewCopyKeepsWhatItHasNotReplaced(t *testing.T) {
	m, id := newMarkerLog(t, "plain plain roll plain plain roll plain plain"), sid("a")
	recopy := func(corrupt record.Offset) {
		m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: id, All: true,
			Aside: []contract.OffsetRange{{From: corrupt, To: corrupt + 1}}}})
		m.end = 0
	}
	copyUpTo := func(end record.Offset) {
		for m.end < end {
			m.dir.writeAll([]contract.DiskOp{m.append(build(spec{n: 1, pid: -1}))})
		}
		m.dir.Submit([]contract.DiskOp{{Kind: contract.DiskCheckpoint, Stream: id, State: m.state()}}, nil)
		m.dir.runTasks()
	}
	expect := func(when string, want ...string) {
		t.Helper()
		if got := m.keptFiles(); !slices.Equal(got, want) {
			t.Fatalf("%s: got %q, want %q", when, got, want)
		}
	}
	recopy(4)
	expect("at first", "0-2.superseded", "2-4.superseded", "4-6.log.damaged")
	copyUpTo(3)
	expect("after a part of the copy", "2-4.superseded", "4-6.log.damaged")
	recopy(0)
	expect("after a second repair", "0-3.log.damaged", "2-4.superseded", "4-6.log.damaged")
	m.store(contract.HighWatermarkCheckpoint, 0) // as the core does before it empties a log
	m.restart()
	copyUpTo(5)
	expect("after a restart", "4-6.log.damaged")
	copyUpTo(6)
	expect("after the whole copy")
}

func TestCopyThatHasLostRecordsKeepsTheFormerSegments(t *testing.T) {
	m := newMarkerLog(t, "plain plain roll plain plain")
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), All: true,
		Aside: []contract.OffsetRange{{From: 2, To: 3}}}})
	m.store(contract.HighWatermarkCheckpoint, 4)
	if m.restart(); m.opened.LogEnd != 4 || len(m.keptFiles()) != 2 {
		t.Errorf("the log ends at %d, has lost %v, and keeps %q", m.opened.LogEnd, m.opened.Lost, m.keptFiles())
	}
}

func TestReleaseDeletesTheLowestKeptSegments(t *testing.T) {
	m := newMarkerLog(t, "plain plain roll plain plain roll plain plain")
	m.dir.writeAll([]contract.DiskOp{{Kind: contract.DiskTruncate, Stream: sid("a"), All: true,
		Aside: []contract.OffsetRange{{From: 2, To: 3}}}})
	check(t, touch(m.dir.fs, "orders-0/"+formats.LogName(7)+".damaged")) // of release 0.7.0
	m.dir.syncAll()
	m.dir = openDir(m.disk.Mount())
	all, err := recoverAll(m.dir)
	if check(t, err); !all[0].KeepsSegments {
		t.Error("recovery does not report the kept segments")
	}
	v, _ := m.dir.View(sid("a"))
	for _, c := range []struct {
		base  record.Offset
		bytes int64
		left  string
	}{
		{3, 0, "2-4.log.damaged 4-6.superseded 7.log.damaged"},
		{3, 1, "4-6.superseded 7.log.damaged"},
		{100, 0, "7.log.damaged"},
		{100, 1, ""},
	} {
		var out contract.Mended
		check(t, NewUpkeep(oneDir{dir: m.dir}).releaseKept(&v, &contract.Mend{Base: c.base, Bytes: c.bytes}, &out))
		left := strings.Join(m.keptFiles(), " ")
		if left != c.left || out.KeepsSegments != (left != "") || (out.Released > 0) != (left != "") {
			t.Fatalf("%+v leaves %q, and returns %+v", c, left, out)
		}
	}
}

func TestRecoveryKeepsTheBatchesBehindAHole(t *testing.T) {
	m := newMarkerLog(t, "plain")
	for range 4 {
		m.dir.writeAll([]contract.DiskOp{m.append(build(spec{n: 1, pid: -1, pad: 2 * batchscan.Sector}))})
	}
	var last []byte
	m.edit("orders-0/"+formats.LogName(0), func(p []byte) []byte {
		size := (len(p) - int(m.starts[1])) / 4
		last = slices.Clone(p[len(p)-2*size:])
		clear(p[3*batchscan.Sector : 4*batchscan.Sector]) // in the batch at offset 2
		return p
	})
	var warnings []Warning
	m.dir = openDir(m.disk.Mount())
	m.dir.OnWarning(func(w Warning) { warnings = append(warnings, w) })
	all, err := recoverAll(m.dir)
	check(t, err)
	kept, _ := m.disk.DurableData("orders-0/" + formats.TruncatedName(3, 1))
	if all[0].LogEnd != 2 || !slices.Equal(kept, last) || len(warnings) != 1 {
		t.Errorf("the log ends at %d, and the node has kept %d of %d bytes with the warnings %v", all[0].LogEnd,
			len(kept), len(last), warnings)
	}
	for _, isNew := range []bool{true, false} {
		want := []Hole{{Stream: sid("a"), Marker: "orders-0/" + HoleMarker, IsNew: isNew}}
		if got := m.dir.Holes(); !slices.Equal(got, want) {
			t.Errorf("got the holes %v, want %v", got, want)
		}
		m.restart()
	}
}
