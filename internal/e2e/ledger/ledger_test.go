package ledger

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

func at(seconds int) time.Time { return time.Unix(int64(seconds), 0) }

// warmLedger has one complete but slow record, and an event from second 100 to second 110.
func warmLedger() *Ledger {
	l, first := New("read"), Record{"read", 0}
	l.Send(first, at(1))
	l.Acknowledge(first, at(50))
	l.Read(first, at(99))
	l.Store(first, 0)
	l.Error("during the warm-up")
	l.BeginEvent(at(100))
	l.EndEvent(at(110))
	return l
}

func TestResultCountsEachAnomaly(t *testing.T) {
	l := warmLedger()
	for number := 1; number <= 7; number++ {
		l.Send(Record{"other", number}, at(110))
	}
	for number := 1; number <= 5; number++ {
		l.Acknowledge(Record{"other", number}, at(111)) // 5 is lost
	}
	l.Fail(Record{"other", 6}, at(113), "rejected") // 7 is never answered
	for _, number := range []int{2, 4, 2, 2, 3} {
		l.Store(Record{"other", number}, 0)
	}
	l.Store(Record{"other", 1}, 1) // partitions have no common order
	for _, r := range []Record{{"read", 1}, {"read", 2}} {
		l.Send(r, at(110))
		l.Acknowledge(r, at(111))
		l.Store(r, 0)
	}
	l.Read(Record{"read", 1}, at(115)) // 2 is never read
	l.Read(Record{"read", 1}, at(190))
	l.Error("closed")

	want := Result{Acknowledged: 8, Lost: 1, Repeated: 2, Reordered: 1, Stuck: 1, Unread: 1,
		Failed: []string{"rejected"},
		Errors: []string{"closed"}, WriteStall: 3 * time.Second, ReadStall: 5 * time.Second}
	if got := l.Result(); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if got := []int{l.Unanswered(7), l.Unanswered(8), l.Unread()}; !slices.Equal(got, []int{0, 1, 1}) {
		t.Errorf("unanswered below 7, unanswered below 8, unread: got %v, want 0, 1, 1", got)
	}
}

func TestEventNeedsTrafficBeforeAndAfterIt(t *testing.T) {
	write := func(l *Ledger, number, second int) string {
		l.Send(Record{"other", number}, at(second))
		l.Acknowledge(Record{"other", number}, at(120))
		return l.Result().NotExercised
	}
	warm, cold := warmLedger(), New("read")
	if write(warm, 1, 105) == "" {
		t.Error("the event counts as exercised without a write after it")
	}
	if reason := write(warm, 2, 110); reason != "" {
		t.Errorf("the event does not count as exercised: %s", reason)
	}
	cold.BeginEvent(at(100))
	cold.EndEvent(at(110))
	if write(cold, 1, 110) == "" {
		t.Error("the event counts as exercised without a write before it")
	}
}

func TestWorkingNeedsEachTopicAndTheConsumer(t *testing.T) {
	l, read, other := New("read"), Record{"read", 0}, Record{"other", 0}
	l.Send(read, at(1))
	l.Acknowledge(read, at(2))
	withoutConsumer := l.Working()
	l.Read(read, at(3))
	l.Send(other, at(3))
	withoutTopic := l.Working()
	l.Acknowledge(other, at(4))
	if withoutConsumer || withoutTopic || !l.Working() {
		t.Errorf("got %t, %t, %t, want false, false, true", withoutConsumer, withoutTopic, l.Working())
	}
}

func TestCompare(t *testing.T) {
	all, clean := Rules{Repeated: true, Reordered: true, Stalls: true}, []Result{{}}
	bad := Result{Lost: 1, Stuck: 1, Failed: []string{"rejected"}, Errors: []string{"closed"}, Repeated: 1,
		Reordered: 1, WriteStall: 2 * time.Second, ReadStall: 2 * time.Second}
	idle := Result{Lost: 1, NotExercised: "no traffic"}
	timeouts := Result{Failed: []string{"Message timed out", "REQUEST_TIMED_OUT"}, Errors: []string{"TimeoutException"}}
	for name, c := range map[string]struct {
		ours     Result
		kafka    []Result
		rules    Rules
		findings int
	}{
		"clean":                      {Result{}, clean, all, 0},
		"every anomaly":              {bad, clean, all, 8},
		"only the basic rules":       {bad, clean, Rules{}, 4},
		"Kafka is worse":             {Result{}, []Result{bad}, all, 0},
		"one run of Kafka is as bad": {bad, []Result{{}, bad, {}}, all, 0},
		"another anomaly with Kafka": {Result{Lost: 1}, []Result{{Repeated: 1}}, all, 1},
		"another error with Kafka":   {Result{Failed: bad.Failed}, []Result{{Errors: bad.Errors}}, all, 1},
		"a stuck write with Kafka":   {Result{Unread: 1}, []Result{{Stuck: 1}}, all, 1},
		"stall at the allowance":     {Result{WriteStall: 3 * time.Second}, []Result{bad}, all, 0},
		"stall beyond the allowance": {Result{WriteStall: 3*time.Second + 1}, []Result{bad}, all, 1},
		"not exercised":              {Result{NotExercised: "no traffic"}, clean, all, 1},
		"not exercised with Kafka":   {Result{}, []Result{idle}, all, 1},
		"Kafka has not run":          {Result{}, nil, all, 1},
		"an idle run is no excuse":   {Result{Lost: 1}, []Result{idle, {}}, all, 1},
		"timeouts":                   {timeouts, clean, all, 2},
		"timeouts removed":           {timeouts.WithoutTimeouts(), clean, all, 0},
		"other errors remain":        {bad.WithoutTimeouts(), clean, Rules{}, 4},
	} {
		if got := Compare(c.ours, c.kafka, c.rules); len(got) != c.findings {
			t.Errorf("%s: got %q, want %d findings", name, got, c.findings)
		}
	}
}
