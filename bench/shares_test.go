package main

import (
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/bench/shares"
	"odradek/internal/testkit/need"
)

func TestSharesCommand(t *testing.T) {
	need.Long(t)
	var out strings.Builder
	p := &shares.Plan{Backlog: shares.MinBacklog, Rounds: 1, Length: 20 * time.Millisecond}
	if err := compareShares(t.Context(), t.TempDir(), "", p, &out, io.Discard); err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile(`(?m)^\d+ × \d+ +Odradek, (no )?fsync +[1-9]\d* `).FindAllString(out.String(), -1)
	if len(rows) != 2*len(shares.Cells) {
		t.Errorf("want a rate for each workload and broker:\n%s", &out)
	}
}
