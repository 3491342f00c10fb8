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
	"odradek/internal/testkit/frames"
	"odradek/internal/testkit/need"
)

// compressedBatch is a batch of one record, compressed in a frame format that some client produces.
type compressedBatch struct {
	form    *frames.Form
	content string
	batch   []byte
	value   string // the value's size and CRC-32, as JavaFrames prints them
}

func (p *compressedBatch) String() string { return p.form.Name + ", " + p.content }

// allFrames returns one third of all combinations of content and frame format, chosen so that every content and every
// format occurs. It includes rare formats only if rare is set.
func allFrames(rare bool) (all []compressedBatch) {
	contents, forms := frames.Contents(), frames.Forms()
	for i := range forms {
		for j := range contents {
			if (i+j)%3 == 0 && (rare || !forms[i].Rare) {
				c := &contents[j]
				all = append(all, compressedBatch{&forms[i], c.Name,
					forms[i].Batch(record.UnixMillis(started.UnixMilli()), c.Plain), valueFingerprint(c.Plain)})
			}
		}
	}
	return all
}

func valueFingerprint(value []byte) string { return fmt.Sprint(len(value), crc32.ChecksumIEEE(value)) }

// produceBatches sends each batch to partition 0, and returns those that the broker accepted.
func produceBatches(t *testing.T, n *node, topic string, all []compressedBatch) (accepted []compressedBatch) {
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
		response := &resp.Topics[0].Partitions[0]
		err := kerr.ErrorForCode(response.ErrorCode)
		if (err != nil) != all[i].form.Refused {
			t.Errorf("%v: %v", &all[i], err)
		}
		if err == nil {
			accepted = append(accepted, all[i])
		}
	}
	return accepted
}

// compareValues checks the values that a client read against the accepted batches.
func compareValues(t *testing.T, client string, accepted []compressedBatch, got []string) {
	t.Helper()
	if len(got) != len(accepted) {
		t.Errorf("%s read %d of %d records", client, len(got), len(accepted))
	}
	for i := range min(len(got), len(accepted)) {
		if got[i] != accepted[i].value {
			t.Errorf("%s read %s for %v, want %s", client, got[i], &accepted[i], accepted[i].value)
		}
	}
}

// startNodeWithFrames starts a node with a topic that holds every frame that the node accepts.
func startNodeWithFrames(t *testing.T, rare bool) (*node, []compressedBatch) {
	t.Helper()
	n := start(t, "message.max.bytes=10000000")
	createTopic(t, client(t, n), "frames", 1)
	accepted := produceBatches(t, n, "frames", allFrames(rare))
	if len(accepted) < 100 {
		t.Fatalf("only %d frames were accepted", len(accepted))
	}
	return n, accepted
}

// TestFrames produces every frame format of every codec, and reads the accepted ones with franz-go and clientlib.
func TestFrames(t *testing.T) {
	t.Parallel()
	n, accepted := startNodeWithFrames(t, false)
	var got []string
	c := client(t, n, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"frames": {0: kgo.NewOffset().AtStart()}}))
	ctx := deadline(t, time.Minute)
	for len(got) < len(accepted) {
		fetches := c.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("franz-go, after %d records: %v", len(got), err)
		}
		fetches.EachRecord(func(k *kgo.Record) { got = append(got, valueFingerprint(k.Value)) })
	}
	compareValues(t, "franz-go", accepted, got)
	compareValues(t, "odradek", accepted, readWithClientlib(t, ctx, n, len(accepted)))
}

func readWithClientlib(t *testing.T, ctx context.Context, n *node, count int) (got []string) {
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
			got = append(got, valueFingerprint(r.Value))
		}
	}
	return got
}

// TestOutsideJavaFrames validates every frame with the code of Apache Kafka's broker, and reads the frames that Odradek
// accepted with Kafka's consumer.
func TestOutsideJavaFrames(t *testing.T) {
	need.Long(t)
	t.Parallel()
	program := javaProgram(t, "JavaFrames")
	lines := func(in io.Reader, args ...string) []string {
		cmd := program.command(t, args...)
		cmd.Stdin = in
		var output bytes.Buffer
		cmd.Stderr = &output
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v: %v\n%s", args, err, tail(output.String(), 4000))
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
			t.Errorf("Apache Kafka returned %q for %v, but the table expects %q", verdicts[i], &all[i], want)
		}
	}
	n, accepted := startNodeWithFrames(t, true)
	compareValues(t, "Apache Kafka's consumer", accepted,
		lines(nil, "read", n.address, "frames", fmt.Sprint(len(accepted))))
}
