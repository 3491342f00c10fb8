package comparison

import (
	"slices"
	"strings"
	"testing"
)

func TestSincePrintsSpeedups(t *testing.T) {
	c := produce()[0]
	want := []Entrant{Durable, {Earlier, true}, KafkaDefault, Relaxed, {Earlier, false}}
	if got := (SinceOptions{}).entrants(c); !slices.Equal(got, want) {
		t.Fatalf("entrants = %v, want %v", got, want)
	}
	runs := map[Entrant][]Values{}
	for i, v := range []Values{{"records_rate": 300, "ack_p99": 1}, {"records_rate": 100, "ack_p99": 2},
		{"records_rate": 200}, {"records_rate": 50, "ack_p99": 4}, {"records_rate": 100}} {
		runs[want[i]] = []Values{v, v, v}
	}
	var out strings.Builder
	if err := printSince(&out, c, runs); err != nil {
		t.Fatal(err)
	}
	output := strings.Join(strings.Fields(out.String()), " ")
	for _, line := range []string{"records_rate 3.00 (3.00–3.00) 0.50 (0.50–0.50) 1.50 (1.50–1.50) 300 100 200",
		"ack_p99 2.00 (2.00–2.00) –",
		"speed-up of the current build over Kafka (Kafka without fsync) 1.50",
		"speed-up of the earlier build over Kafka (Kafka without fsync) 0.50"} {
		if strings.Count(output, line) != 1 {
			t.Errorf("want %q once in\n%s", line, &out)
		}
	}
}

func TestSinceSelectsEntrants(t *testing.T) {
	o := SinceOptions{FsyncOnly: true, WithKafka: true}
	want := []Entrant{Durable, {Earlier, true}, KafkaDefault}
	if got := o.entrants(three()[0]); !slices.Equal(got, want) {
		t.Errorf("entrants = %v, want %v", got, want)
	}
	if got := o.entrants(codecs()[0]); len(got) > 0 {
		t.Errorf("a case without fsync has the entrants %v", got)
	}
}
