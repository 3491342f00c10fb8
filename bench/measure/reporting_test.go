package measure

import (
	"os"
	"testing"
	"time"
)

func TestAwaitReporting(t *testing.T) {
	for _, c := range []struct {
		name           string
		order, changes int64
		settled        bool
	}{{"no driver", 1<<32 - 1, 1e9, true}, {"ends", 9, 3, true}, {"never ends", 9, 1e9, false}} {
		reads, lastChange := int64(0), time.Now()
		settled := awaitReporting(t.Context(), func(name string) (int64, bool) {
			switch name {
			case "page_reporting_order":
				return c.order, true
			case "page_reporting_delay_ms":
				return 200, true
			}
			if reads < c.changes {
				reads, lastChange = reads+1, time.Now()
			}
			return reads, true
		})
		early := settled && reads > 0 && time.Since(lastChange) < 200*time.Millisecond
		if settled != c.settled || early {
			t.Errorf("%s: settled = %v, %v after the last report", c.name, settled, time.Since(lastChange))
		}
	}
}

func TestScatterKeepsSinglePages(t *testing.T) {
	r, err := Scatter(4 * scatterStep)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Free()
	for at := 0; at < len(r.memory); at += os.Getpagesize() {
		if kept := r.memory[at] == 1; kept != (at%scatterStep == 0) { // a freed page reads as zeros
			t.Fatalf("the page at byte %d: kept = %v", at, kept)
		}
	}
}
