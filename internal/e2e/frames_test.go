package e2e

import (
	"bytes"
	"context"
	enc "encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/internal/checks/need"
	"odradek/internal/frames"
)

// packed is a batch of one record in a form that some client sends.
type packed struct {
	form    *frames.Form
	content string
	batch   []byte
	value   string // its size and CRC-32, as JavaFrames writes them
}

func (p *packed) String() string { return p.form.Name + ", " + p.content }

// allFrames packs a third of the contents in each form, and every content in a third of the forms; rare forms only where they are wanted.
func allFrames(rare bool) (all []packed) {
	contents, forms := frames.Contents(), frames.Forms()
	for i := range forms {
		for j := range contents {
			if (i+j)%3 == 0 && (rare || !forms[i].Rare) {
				c := &contents[j]
				all = append(all, packed{&forms[i], c.Name, forms[i].Batch(record.UnixMillis(started.UnixMilli()), c.Plain), sumOf(c.Plain)})
			}
		}
	}
	return all
}

func sumOf(value []byte) string { return fmt.Sprint(len(value), crc32.ChecksumIEEE(value)) }

// produceBatches sends each batch to partition 0, and returns those that were taken.
func produceBatches(t *testing.T, n *node, topic string, all []packed) (taken []packed) {
	t.Helper()
	r := dialRaw(t, n)
	for i := range all {
		part := kmsg.NewProduceRequestTopicPartition()
		part.Records = all[i].batch
		to := kmsg.NewProduceRequestTopic()
		to.Topic, to.Partitions = topic, []kmsg.ProduceRequestTopicPartition{part}
		req := kmsg.NewPtrProduceRequest()
		req.Version, req.Acks, req.TimeoutMillis, req.Topics = 8, -1, 5000, []kmsg.ProduceRequestTopic{to}
		r.send(int32(i), req)
		_, body := r.receive()
		resp := kmsg.NewPtrProduceResponse()
		resp.Version = 8
		if err := resp.ReadFrom(body); err != nil {
			t.Fatal(err)
		}
		answer := &resp.Topics[0].Partitions[0]
		err := kerr.ErrorForCode(answer.ErrorCode)
		if (err != nil) != all[i].form.Refused {
			t.Errorf("%v: %v", &all[i], err)
		}
		if err == nil {
			taken = append(taken, all[i])
		}
	}
	return taken
}

// compare holds what a client read against what was sent.
func compare(t *testing.T, client string, taken []packed, got []string) {
	t.Helper()
	if len(got) != len(taken) {
		t.Errorf("%s reads %d records of %d", client, len(got), len(taken))
	}
	for i := range min(len(got), len(taken)) {
		if got[i] != taken[i].value {
			t.Errorf("%s reads %s of %v: want %s", client, got[i], &taken[i], taken[i].value)
		}
	}
}

// storedFrames is a node with a topic that holds every frame that it takes.
func storedFrames(t *testing.T, rare bool) (*node, []packed) {
	t.Helper()
	n := start(t, "message.max.bytes=10000000")
	createTopic(t, client(t, n), "frames", 1)
	taken := produceBatches(t, n, "frames", allFrames(rare))
	if len(taken) < 100 {
		t.Fatalf("only %d frames were taken", len(taken))
	}
	return n, taken
}

// TestFrames sends every form of every codec; what is taken is read by franz-go and by our client.
func TestFrames(t *testing.T) {
	t.Parallel()
	n, taken := storedFrames(t, false)
	var got []string
	c := client(t, n, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"frames": {0: kgo.NewOffset().AtStart()}}))
	ctx := deadline(t, time.Minute)
	for len(got) < len(taken) {
		fetches := c.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("franz-go, after %d records: %v", len(got), err)
		}
		fetches.EachRecord(func(k *kgo.Record) { got = append(got, sumOf(k.Value)) })
	}
	compare(t, "franz-go", taken, got)
	compare(t, "odradek", taken, readOurs(t, ctx, n, len(taken)))
}

func readOurs(t *testing.T, ctx context.Context, n *node, count int) (got []string) {
	t.Helper()
	c, err := clientlib.New(clientlib.Config{Bootstrap: n.address})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	k, err := c.NewConsumer(clientlib.ConsumerConfig{})
	if err != nil {
		t.Fatal(err)
	}
	k.Assign("frames", 0, proto.Earliest())
	for len(got) < count {
		records, err := k.Poll(ctx)
		if err != nil {
			t.Fatalf("odradek, after %d records: %v", len(got), err)
		}
		for _, r := range records {
			got = append(got, sumOf(r.Value))
		}
	}
	return got
}

// TestOutsideJavaFrames has Apache Kafka judge every frame as its broker does, and its consumer read what a node has taken.
func TestOutsideJavaFrames(t *testing.T) {
	need.Long(t)
	t.Parallel()
	program := javaProgram(t, "JavaFrames")
	lines := func(in io.Reader, args ...string) []string {
		cmd := program.command(t, args...)
		cmd.Stdin = in
		var said bytes.Buffer
		cmd.Stderr = &said
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %v\n%s", args, err, tail(said.String(), 4000))
		}
		return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	}
	all := allFrames(true)
	var input bytes.Buffer
	for i := range all {
		input.Write(enc.BigEndian.AppendUint32(nil, uint32(len(all[i].batch))))
		input.Write(all[i].batch)
	}
	verdicts := lines(&input, "judge")
	if len(verdicts) != len(all) {
		t.Fatalf("%d verdicts of %d", len(verdicts), len(all))
	}
	for i := range all {
		want := all[i].value
		if all[i].form.Refused {
			want = "refused"
		}
		if verdicts[i] != want {
			t.Errorf("Apache Kafka says %q of %v: the table says %q", verdicts[i], &all[i], want)
		}
	}
	n, taken := storedFrames(t, true)
	compare(t, "Apache Kafka's consumer", taken, lines(nil, "read", n.address, "frames", fmt.Sprint(len(taken))))
}
