package linearizability

import (
	"bytes"
	"strings"
	"testing"
)

// transactions parses a history of one transactional ID. For example, "commit 7 ok 3..4 by 1" means that process 1
// committed transaction 7 between times 3 and 4.
func transactions(t *testing.T, text string) History {
	t.Helper()
	var h History
	for line := range strings.SplitSeq(strings.TrimSuffix(text, "; "), ";") {
		parts := strings.Fields(line)
		op := Operation{Op: Kind("txn-" + parts[0]), ID: "t", Outcome: Outcome(parts[2]), Process: int(number(t, parts[5]))}
		if n := number(t, parts[1]); n > 0 {
			op.Values = []uint64{uint64(n)}
		}
		from, to, _ := strings.Cut(parts[3], "..")
		op.Call, op.Return = number(t, from), number(t, to)
		h = append(h, op)
	}
	return h
}

// TestTransactionalIDs checks histories of processes that use the same transactional ID in succession.
func TestTransactionalIDs(t *testing.T) {
	const first, second = "init 0 ok 1..2 by 1; begin 7 ok 3..3 by 1; ", "init 0 ok 10..11 by 2; begin 8 ok 12..12 by 2; "
	for _, c := range []struct{ name, history, finds string }{
		{"one after the other", first + "commit 7 ok 4..5 by 1; begin 9 ok 6..6 by 1; abort 9 ok 7..8 by 1; " + second + "commit 8 ok 13..14 by 2; read 7 ok 20..20 by 3", ""},
		{"committed during a takeover", first + "commit 7 ok 9..12 by 1; " + second, ""},
		{"committed by a fenced process", first + second + "commit 7 ok 13..14 by 1", "nonlinearizable"},
		{"fenced, and the commit fails", first + second + "commit 7 fail 13..14 by 1; commit 8 ok 15..16 by 2", ""},
		{"started after being fenced", first + "commit 7 ok 4..5 by 1; " + second +
			"begin 9 ok 13..13 by 1; commit 9 unknown 14..-1 by 1; commit 8 ok 15..16 by 2", ""},
		{"unknown outcome, applied", first + "commit 7 unknown 4..-1 by 1; " + second + "read 7 ok 20..20 by 3", ""},
		{"unknown outcome, applied for a fenced process",
			first + second + "commit 7 unknown 13..-1 by 1; read 7 ok 20..20 by 3", "nonlinearizable"},
		{"aborted but visible", first + "abort 7 ok 4..5 by 1; read 7 ok 20..20 by 3", "nonlinearizable"},
		{"never committed but visible", first + "read 7 ok 20..20 by 3", "nonlinearizable"},
		{"read before it was committed", first + "read 7 ok 4..4 by 3; commit 7 ok 5..6 by 1", "nonlinearizable"},
		{"committed by another process", first + second + "commit 7 ok 13..14 by 2", "nonlinearizable"},
	} {
		h := transactions(t, c.history)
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
