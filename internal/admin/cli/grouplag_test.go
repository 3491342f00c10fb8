package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
)

// TestGroupLag checks the lag of four partitions: one whose oldest unconsumed record is an hour old, one where it is
// ten minutes old, one that is fully consumed, and one without a committed offset.
func TestGroupLag(t *testing.T) {
	at := startNode(t)
	c, err := clientlib.New(clientlib.Config{Bootstrap: at})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx := t.Context()
	if _, err := c.Admin().CreateTopics(ctx, false, clientlib.NewTopic{Name: "t", Partitions: 4}); err != nil {
		t.Fatal(err)
	}
	p, err := c.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	for partition := range int32(4) {
		for _, age := range []time.Duration{time.Hour, 10 * time.Minute, time.Minute} {
			if _, err := p.ProduceWait(ctx, &clientlib.Message{Topic: "t", Partition: new(partition),
				Timestamp: now.Add(-age), Value: []byte("v")}); err != nil {
				t.Fatal(err)
			}
		}
	}
	var offsets []clientlib.CommitOffset
	for partition, offset := range []int64{0, 1, 3} {
		offsets = append(offsets, clientlib.CommitOffset{TopicPartition: clientlib.TopicPartition{Topic: "t", Partition: int32(partition)}, Offset: offset})
	}
	if err := c.Admin().AlterGroupOffsets(ctx, "g", offsets...); err != nil {
		t.Fatal(err)
	}
	g, err := c.Group(clientlib.GroupConfig{ID: "g", Topics: []string{"t"}, AutoCommit: -1})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := g.Poll(ctx); err != nil { // this also assigns the fourth partition
		t.Fatal(err)
	}
	defer g.Close(ctx)
	var out, stderr bytes.Buffer
	if code := command(ctx, []string{"group", "describe", "g", "-o", "json", "--bootstrap", at}, nil, &out,
		&stderr); code != 0 {
		t.Fatal(code, stderr.String())
	}
	var groups []describedGroupJSON
	if err := json.Unmarshal(out.Bytes(), &groups); err != nil {
		t.Fatal(err)
	}
	got := groups[0].Offsets
	if len(got) != 4 || got[3].Lag != -1 || got[3].LagSeconds != nil {
		t.Fatalf("described offsets: %+v", got)
	}
	spent := time.Since(now).Seconds()
	for i, want := range []struct{ lag, seconds int64 }{{3, 3600}, {2, 600}, {0, 0}} {
		o := &got[i]
		late := 0.0
		if want.lag > 0 {
			late = spent + 0.001 // record timestamps have millisecond precision
		}
		if o.Lag != want.lag || o.LagSeconds == nil || *o.LagSeconds < float64(want.seconds)-0.002 || *o.LagSeconds > float64(want.seconds)+late {
			t.Errorf("partition %d: %s, want a lag of %d records and %d s", i, out.String(), want.lag, want.seconds)
		}
	}
	out.Reset()
	if code := command(ctx, []string{"group", "list", "--lag", "--bootstrap", at}, nil, &out, &stderr); code != 0 ||
		!strings.HasSuffix(out.String(), "\t8\n") {
		t.Errorf("exit code %d, %s%s: want a lag of 5 after committed offsets plus 3 without one", code, out.String(),
			stderr.String())
	}
	shown, _ := onTerminal(t, []string{"group", "describe", "g", "--bootstrap", at}, nil, &stderr)
	if want := "group g: Stable, 1 member, lag 8 (5 after committed offsets, 3 in 1 partition without a committed " +
		"offset), age of the oldest unconsumed record 1h0m"; !strings.HasPrefix(shown, want) {
		t.Errorf("%s\nwant %s", shown, want)
	}
}
