package e2e

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/testkit/need"
)

// TestOutsideJavaVerifiableGroups runs the consumers of Kafka's system tests and benchmarks. Both require a group.
func TestOutsideJavaVerifiableGroups(t *testing.T) {
	need.Long(t)
	t.Parallel()
	verifiable, perf := javaTool(t, "VerifiableConsumer"), javaTool(t, "ConsumerPerformance")
	n := start(t)
	c := client(t, n)
	createTopic(t, c, "t", partitions)
	const count = 20_000
	for i := range count {
		c.Produce(t.Context(), &kgo.Record{Topic: "t", Value: []byte(strconv.Itoa(i))}, nil)
	}
	if err := c.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	out, err := verifiable.command(t, "--bootstrap-server", n.address, "--topic", "t", "--group-id", "verifiable", "--max-messages", strconv.Itoa(count), "--reset-policy", "earliest").Output()
	if err != nil {
		t.Fatalf("VerifiableConsumer: %v\n%s", err, tail(string(out), 2000))
	}
	read, committed := 0, map[int]int64{}
	for line := range strings.Lines(string(out)) {
		var output struct {
			Name    string
			Count   int
			Success bool
			Offsets []struct {
				Partition int
				Offset    int64
			}
		}
		if err := json.Unmarshal([]byte(line), &output); err != nil {
			t.Fatalf("VerifiableConsumer printed %q", line)
		}
		switch output.Name {
		case "records_consumed":
			read += output.Count
		case "offsets_committed":
			if !output.Success {
				t.Error(line)
			}
			for _, o := range output.Offsets {
				committed[o.Partition] = o.Offset
			}
		}
	}
	sum := int64(0)
	for _, at := range committed { // any order: a sum
		sum += at
	}
	if read != count || sum != count {
		t.Errorf("VerifiableConsumer: %d read, %d committed, of %d", read, sum, count)
	}
	output, err := perf.command(t, "--bootstrap-server", n.address, "--topic", "t", "--group", "perf", "--num-records",
		strconv.Itoa(count)).CombinedOutput()
	if err != nil || !strings.Contains(string(output), ", "+strconv.Itoa(count)+", ") {
		t.Errorf("ConsumerPerformance: %v\n%s", err, tail(string(output), 2000))
	}
}
