package shrink

import (
	"bytes"
	"strings"
	"testing"

	"odradek/linearizability"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/scenario"
)

// storyOf builds a timeline from one finding and the given operations, one second apart.
func storyOf(finding string, history ...linearizability.Operation) *Story {
	s := &Story{Options: scenario.Draw(1, scenario.Profile{Name: scenario.Brief, Rate: scenario.Usual}), Part: "t0-0",
		Result: sim.Result{Found: finding, Virtual: 99 * sim.Second}}
	record := &cluster.Record{Times: []sim.Time{0}}
	for i := range history {
		record.Times = append(record.Times, sim.Time(i+1)*sim.Second)
		history[i].Topic, history[i].Call, history[i].Return = "t0", int64(i)+2, int64(i)+2
	}
	record.History = history
	s.enter(record)
	return s
}

// TestClash checks that the timeline marks exactly the operations that the finding contradicts.
func TestClash(t *testing.T) {
	const a, b = 1<<32 | 1, 2<<32 | 1 // c0-000001, c1-000001
	sent := func(at int64, outcome linearizability.Outcome, values ...uint64) linearizability.Operation {
		return linearizability.Operation{Op: linearizability.Produce, Outcome: outcome, Acks: -1, Offset: at, Values: values}
	}
	read := func(op linearizability.Kind, from, to int64, offsets []int64, values ...uint64) linearizability.Operation {
		return linearizability.Operation{Op: op, Process: 1, Offset: from, Next: to, Offsets: offsets, Values: values}
	}
	latest := func(end int64) linearizability.Operation {
		return linearizability.Operation{Op: linearizability.Latest, Offset: end}
	}
	first, second, other := sent(4, linearizability.OK, a), sent(4, linearizability.OK, b), sent(5, linearizability.OK, 1<<32|7)
	empty := read(linearizability.Final, 0, 4, nil)
	for _, c := range []struct {
		finding string
		history []linearizability.Operation
		want    string
	}{
		{"t0-0: reads of offset 4 returned two different record values, 4294967297 and 8589934593",
			[]linearizability.Operation{first, other, second, empty}, "13"},
		{"t0-0: record c0-000001 was acknowledged at offset 4 but is missing from the log",
			[]linearizability.Operation{other, first, empty}, "23"},
		{"t0-0: record c0-000001 was acknowledged at offset 4, but that offset holds c1-000001",
			[]linearizability.Operation{first, other, read(linearizability.Poll, 4, 5, []int64{4}, b)}, "13"},
		{`t0-0: the record at offset 4 changed from "c0-000001" to "c1-000001" between two reads`,
			[]linearizability.Operation{read(linearizability.Poll, 4, 5, []int64{4}, a), other,
				read(linearizability.Poll, 4, 5, []int64{4}, b)}, "13"},
		{"t0-0: the record value 4294967297 should be stored once, but appears at offset 4 and at offset 6",
			[]linearizability.Operation{first, other, read(linearizability.Poll, 5, 7, []int64{5, 6}, 1<<32|7, a)},
			"13"},
		{"t0-0: offset 4 holds the record value 4294967297, although the produce request of client process 0 was " +
			"reported as failed",
			[]linearizability.Operation{sent(-1, linearizability.Fail, a), other,
				read(linearizability.Poll, 4, 5, []int64{4}, a)}, "13"},
		{"t0-0: the consumer's position advanced from 4 to 6 without returning the record at offset 4",
			[]linearizability.Operation{first, other, read(linearizability.Poll, 4, 6, []int64{5}, 1<<32|7)}, "13"},
		{"t0-0: the batch acknowledged at offset 4 is not on disk", []linearizability.Operation{first, other}, "1"},
		{"t0-0: offset 4 is committed but is not on the disk of replica n1, which is eligible to become leader",
			[]linearizability.Operation{first, other}, ""},
		{"t0-0: the operations are not linearizable; the longest valid order has 3 of 9 operations (state: log ends " +
			"at 5, visible up to 5, incarnation 0), and operation latest 3 (time 4 to 4) cannot follow",
			[]linearizability.Operation{first, latest(5), latest(3), latest(5)}, "13"},
		{"t0-0: ListOffsets returned the latest offset 4, but the highest offset already acknowledged or returned " +
			"was 5", []linearizability.Operation{sent(0, linearizability.OK, 1<<32|7), first}, "2"},
		{"t0-0: the recovered log ends at 4, but all offsets below 5 had been synced to disk and should have survived",
			[]linearizability.Operation{first, other}, ""},
	} {
		s := storyOf(c.finding, c.history...)
		got := ""
		for i := range s.Ops {
			if s.Ops[i].Clash {
				got += string(rune('1' + i))
			}
		}
		if got != c.want {
			t.Errorf("%s: marked %q, want %q", c.finding, got, c.want)
		}
	}
}

// TestClashIsShown checks that the text, the HTML table and the diagram all show the mark, even if a long timeline is
// abridged.
func TestClashIsShown(t *testing.T) {
	s := storyOf("t0-0: the batch acknowledged at offset 4 is not on disk", linearizability.Operation{
		Op: linearizability.Produce, Outcome: linearizability.OK, Offset: 4, Values: []uint64{1<<32 | 1}})
	for range 2 * linesMost {
		s.Lines = append(s.Lines, Line{At: 50 * sim.Second, Who: "c0", Sort: Client, Text: "reads"})
	}
	var out bytes.Buffer
	s.Print(&out, "")
	if !strings.Contains(out.String(), "\n 1.000 s  c0      CLASH c0-000001 to t0-0: acknowledged at offset 4\n") {
		t.Errorf("the text has no mark:\n%s", out.String())
	}
	if page := written(t, s); strings.Count(page, `<tr class="client clash">`) != 1 || !strings.Contains(page, `<rect class="give clash"`) {
		t.Error("the page has no mark")
	}
}
