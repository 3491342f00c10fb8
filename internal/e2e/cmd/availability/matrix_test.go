package availability

import (
	"slices"
	"testing"
	"time"

	"odradek/internal/e2e/ledger"
)

func TestWorkerOutputReachesTheLedger(t *testing.T) {
	l, now := ledger.New("orders"), time.Unix(1, 0)
	for number := range 2 {
		l.Send(ledger.Record{Topic: "orders", Number: number}, now)
	}
	l.Store(ledger.Record{Topic: "orders", Number: 0}, 0)
	for _, line := range []string{"@acknowledged orders 0", "@read orders 0", "@failed orders 1 no leader",
		"@error consumer: closed", "WARN orders 1", "", "@read orders " + endMarker, "@read orders 7"} {
		enter(l, line, now)
	}
	want := []string{"consumer: closed", "unexpected output: @read orders 7"}
	got := l.Result()
	if got.Acknowledged != 1 || len(got.Failed) != 1 || got.Stuck != 0 || !slices.Equal(got.Errors, want) {
		t.Errorf("got %+v, want one acknowledged and one failed write, no stuck record and the errors %q", got, want)
	}
}
