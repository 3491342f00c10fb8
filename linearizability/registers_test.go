package linearizability

import (
	"bytes"
	"strconv"
	"strings"
	"testing"
)

// commits parses a history of one group. For example, "commit 5 ok 1..3" commits offset 5 between times 1 and 3.
func commits(t *testing.T, text string) History {
	t.Helper()
	var h History
	for i, line := range strings.Split(text, ";") {
		op := Operation{Group: "g", Topic: "t", Process: i}
		parts := strings.Fields(line)
		op.Op, op.Outcome = Kind(parts[0]), Outcome(parts[2])
		op.Offset = number(t, parts[1])
		from, to, _ := strings.Cut(parts[3], "..")
		op.Call, op.Return = number(t, from), number(t, to)
		if op.Op == Committed {
			op.Outcome = ""
		}
		h = append(h, op)
	}
	return h
}

func number(t *testing.T, text string) int64 {
	t.Helper()
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// TestRegisters checks histories of offset commits and reads.
func TestRegisters(t *testing.T) {
	for _, c := range []struct{ name, history, finds string }{
		{"the last one", "commit 5 ok 1..2; commit 7 ok 3..4; committed 7 - 5..6", ""},
		{"nothing yet", "committed -1 - 1..2; commit 5 ok 3..4", ""},
		{"either of two at once", "commit 5 ok 1..9; commit 7 ok 1..9; committed 5 - 10..11", ""},
		{"an older one", "commit 5 ok 1..2; commit 7 ok 3..4; committed 5 - 5..6", "nonlinearizable"},
		{"forgotten", "commit 5 ok 1..2; committed -1 - 3..4", "nonlinearizable"},
		{"value changes without a commit",
			"commit 5 ok 1..9; commit 7 ok 1..9; committed 5 - 10..11; committed 7 - 12..13", "nonlinearizable"},
		{"unknown outcome, applied", "commit 5 ok 1..2; commit 7 unknown 3..-1; committed 7 - 5..6", ""},
		{"unknown outcome, applied late",
			"commit 7 unknown 1..-1; commit 5 ok 3..4; committed 5 - 5..6; committed 7 - 7..8", ""},
		{"unknown outcome, applied and then lost",
			"commit 5 ok 1..2; commit 7 unknown 3..-1; committed 7 - 5..6; committed 5 - 7..8", "nonlinearizable"},
		{"rejected but applied", "commit 5 ok 1..2; commit 7 fail 3..4; committed 7 - 5..6", "nonlinearizable"},
	} {
		h := commits(t, c.history)
		var file bytes.Buffer
		if err := h.Write(&file); err != nil {
			t.Fatal(err)
		}
		read, err := Read(&file)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		v, err := Check(read, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if found := v.Forbidden[Anomaly(c.finds)] > 0; v.Good() != (c.finds == "") || c.finds != "" && !found {
			t.Errorf("%s: found %v, want %q", c.name, v.Findings, c.finds)
		}
	}
}
