package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/record"
)

// storedBatch encodes a record batch as a broker returns it.
func storedBatch(base int64, values ...string) []byte {
	var b record.Builder
	spec := record.PlainSpec(0)
	spec.BaseOffset = record.Offset(base)
	b.Reset(spec)
	for _, v := range values {
		b.Append(1, nil, []byte(v), nil)
	}
	built, err := b.Build(nil)
	if err != nil {
		panic(err)
	}
	return built.Data
}

// fetchBroker returns a fake broker with topic t, whose two partitions have the offsets 0 to 3. fetched supplies the
// fetch responses.
func fetchBroker(fetched func(partition int32, offset int64) (errcode.Code, []byte)) func(at string) answers {
	return func(at string) answers {
		handlers := sick(at)
		metadata := handlers[3]
		handlers[3] = func(req kmsg.Request) kmsg.Response {
			resp := metadata(req).(*kmsg.MetadataResponse)
			if len(resp.Topics) > 0 {
				resp.Topics[0].Partitions = []kmsg.MetadataResponseTopicPartition{{Partition: 0, Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}, {Partition: 1, Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}}
			}
			return resp
		}
		handlers[2] = func(r kmsg.Request) kmsg.Response {
			req := r.(*kmsg.ListOffsetsRequest)
			resp := req.ResponseKind().(*kmsg.ListOffsetsResponse)
			for _, t := range req.Topics {
				out := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					part := kmsg.NewListOffsetsResponseTopicPartition()
					if part.Partition, part.Offset = p.Partition, 0; p.Timestamp == -1 {
						part.Offset = 3
					}
					out.Partitions = append(out.Partitions, part)
				}
				resp.Topics = append(resp.Topics, out)
			}
			return resp
		}
		handlers[1] = func(r kmsg.Request) kmsg.Response {
			req := r.(*kmsg.FetchRequest)
			resp := req.ResponseKind().(*kmsg.FetchResponse)
			for _, t := range req.Topics {
				out := kmsg.FetchResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					part := kmsg.NewFetchResponseTopicPartition()
					code, data := fetched(p.Partition, p.FetchOffset)
					part.Partition, part.HighWatermark, part.ErrorCode, part.RecordBatches = p.Partition, 3,
						int16(code), data
					out.Partitions = append(out.Partitions, part)
				}
				resp.Topics = append(resp.Topics, out)
			}
			return resp
		}
		return handlers
	}
}

// If a partition cannot be read to its end, consume prints all readable records of all partitions, and then fails with
// the cause. It waits no longer than --timeout.
func TestConsumeFailures(t *testing.T) {
	corrupt := storedBatch(1, "y", "z")
	corrupt[len(corrupt)-3] ^= 1
	intact := storedBatch(0, "x", "y", "z")
	for _, c := range []struct {
		name       string
		fetched    func(offset int64) (errcode.Code, []byte) // for partition 1; partition 0 is intact
		code       int
		out        string
		wantStderr []string
	}{
		{"corruption reported by the broker", func(int64) (errcode.Code, []byte) { return errcode.CorruptMessage, nil },
			exitFailed, "x\ny\nz\n", []string{"t-1", "offset 0 is corrupt"}},
		{"corruption detected by the client", func(int64) (errcode.Code, []byte) {
			return 0,
				append(storedBatch(0, "x"), corrupt...)
		}, exitFailed, "x\nx\ny\nz\n", []string{"t-1", "offset 1", "seek to offset 3"}},
		{"a broker that cannot read", func(int64) (errcode.Code, []byte) { return errcode.KafkaStorageError, nil },
			exitUnreachable, "x\ny\nz\n", []string{"t-1", "KAFKA_STORAGE_ERROR", "no records from offset 0"}},
		{"a code that only Kafka has", func(int64) (errcode.Code, []byte) { return 72, nil }, exitUnreachable, "x\ny\nz\n", []string{"LISTENER_NOT_FOUND"}},
		{"a topic that is gone", func(int64) (errcode.Code, []byte) { return errcode.UnknownTopicOrPartition, nil }, exitNotFound, "x\ny\nz\n", []string{"t-1", "UNKNOWN_TOPIC_OR_PARTITION"}},
		{"a log that has lost its end", func(offset int64) (errcode.Code, []byte) {
			if offset == 0 {
				return 0, storedBatch(0, "x")
			}
			return 0, nil
		}, exitUnreachable, "x\nx\ny\nz\n", []string{"t-1", "no records from offset 1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			at := broken(t, fetchBroker(func(partition int32, offset int64) (errcode.Code, []byte) {
				switch {
				case partition == 0 && offset == 3:
					return 0, nil
				case partition == 0:
					return 0, intact
				}
				return c.fetched(offset)
			}))
			var out, stderr bytes.Buffer
			code := command(t.Context(), []string{"consume", "t", "--timeout", "500ms", "--bootstrap", at}, nil, &out,
				&stderr)
			lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
			if want := strings.Split(strings.TrimSuffix(c.out, "\n"), "\n"); code != c.code || !sameLines(lines, want) {
				t.Errorf("exit code %d, want %d: %q\n%s", code, c.code, out.String(), stderr.String())
			}
			for _, words := range c.wantStderr {
				if !strings.Contains(stderr.String(), words) {
					t.Errorf("no %q in %s", words, stderr.String())
				}
			}
		})
	}
}

// TestConsumeWithDeadLeader checks that a partition whose leader is down is read once it has a new leader, and does not
// block the other partitions. An unresponsive bootstrap broker must not block them either.
func TestConsumeWithDeadLeader(t *testing.T) {
	t.Run("permanently", func(t *testing.T) {
		gone, code, out, stderr := consumeWithDeadLeader(t, math.MaxInt64)
		if code != exitUnreachable || out != "x\ny\nz\n" || !strings.Contains(stderr, "ListOffsets t-1") ||
			!strings.Contains(stderr, gone) {
			t.Errorf("exit code %d, %q\n%s", code, out, stderr)
		}
	})
	t.Run("until another leads", func(t *testing.T) {
		if _, code, out, stderr := consumeWithDeadLeader(t, 4); code != 0 || out != "x\ny\nz\nx\ny\nz\n" {
			t.Errorf("exit code %d, %q\n%s", code, out, stderr)
		}
	})
}

// consumeWithDeadLeader consumes two partitions. Metadata names a dead broker as the leader of one of them for the
// given number of requests.
func consumeWithDeadLeader(t *testing.T, times int64) (dead string, code int, printed, said string) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // accepts connections but never responds
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	gone, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	gone.Close()
	var asked atomic.Int64
	at := broken(t, func(at string) answers {
		handlers := fetchBroker(func(_ int32, offset int64) (errcode.Code, []byte) {
			if offset == 3 {
				return 0, nil
			}
			return 0, storedBatch(0, "x", "y", "z")
		})(at)
		metadata := handlers[3]
		handlers[3] = func(req kmsg.Request) kmsg.Response {
			resp := metadata(req).(*kmsg.MetadataResponse)
			resp.Brokers = append(resp.Brokers, kmsg.MetadataResponseBroker{NodeID: 2, Host: "127.0.0.1", Port: int32(gone.Addr().(*net.TCPAddr).Port)})
			for i := range resp.Topics {
				if asked.Add(1) < times {
					resp.Topics[i].Partitions[1].Leader = 2
				}
			}
			return resp
		}
		return handlers
	})
	var out, stderr bytes.Buffer
	code = command(t.Context(), []string{"consume", "t", "--timeout", "2s", "--bootstrap",
		silent.Addr().String() + "," + at}, nil, &out, &stderr)
	return gone.Addr().String(), code, out.String(), stderr.String()
}

// sameLines compares lines in any order, because partitions are interleaved.
func sameLines(a, b []string) bool {
	count := map[string]int{}
	for _, l := range a {
		count[l]++
	}
	for _, l := range b {
		count[l]--
	}
	for _, n := range count {
		if n != 0 {
			return false
		}
	}
	return true
}

// silentProducer is a fake broker that assigns producer IDs but never responds to Produce.
func silentProducer(at string) answers {
	handlers := fetchBroker(nil)(at)
	handlers[0] = func(kmsg.Request) kmsg.Response { return nil }
	handlers[22] = producerID
	return handlers
}

func producerID(req kmsg.Request) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.InitProducerIDResponse)
	resp.ProducerID = 5
	return resp
}

func leaderless(at string) answers {
	handlers := sick(at)
	handlers[0], handlers[22] = func(kmsg.Request) kmsg.Response { return nil }, producerID
	return handlers
}

// produce fails after --timeout, and names the line and the partition.
func TestProduceFailures(t *testing.T) {
	for _, c := range []struct {
		name       string
		broker     func(at string) answers
		partition  string
		wantStderr []string
	}{
		{"no leader", leaderless, "0", []string{"line 1", "t-0", "no leader"}},
		{"no response", silentProducer, "1", []string{"line 1", "t-1", "timed out waiting for a response"}},
		{"an offline replica", func(at string) answers {
			handlers := silentProducer(at)
			handlers[3] = sick(at)[3]
			return handlers
		}, "1", []string{"line 1: Produce t-1: timed out waiting for a response",
			"writes to t-1 are waiting for the replica on broker 2: broker 2 is offline"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			at := broken(t, c.broker)
			var out, stderr bytes.Buffer
			code := command(t.Context(), []string{"produce", "t", "-p", c.partition, "--timeout", "500ms",
				"--bootstrap", at}, strings.NewReader("one\n"), &out, &stderr)
			if code != exitUnreachable {
				t.Errorf("exit code %d: %s", code, stderr.String())
			}
			for _, words := range c.wantStderr {
				if !strings.Contains(stderr.String(), words) {
					t.Errorf("no %q in %s", words, stderr.String())
				}
			}
		})
	}
}

// A signal ends produce even if the broker does not respond, and the command reports the unacknowledged records.
func TestProduceInterrupted(t *testing.T) {
	ignored := make(chan os.Signal, 1) // an early signal must not kill the test
	signal.Notify(ignored, os.Interrupt)
	defer signal.Stop(ignored)
	sent := make(chan struct{})
	at := broken(t, func(at string) answers {
		handlers := silentProducer(at)
		handlers[0] = func(kmsg.Request) kmsg.Response { close(sent); return nil }
		return handlers
	})
	in, stdin := io.Pipe() // stdin stays open without further input
	defer stdin.Close()
	go func() {
		_, _ = stdin.Write([]byte("one\n"))
		<-sent
		interrupt()
	}()
	var out, stderr bytes.Buffer
	start := time.Now()
	code := command(context.Background(), []string{"produce", "t", "--bootstrap", at}, in, &out, &stderr)
	if code != exitInterrupted || !strings.Contains(stderr.String(), "1 record not acknowledged") ||
		time.Since(start) > 30*time.Second {
		t.Errorf("exit code %d after %v: %s", code, time.Since(start), stderr.String())
	}
}

// topic describe prints a row for every partition, with a dash for each unknown value.
func TestDescribeWithFailures(t *testing.T) {
	at := broken(t, func(at string) answers {
		handlers := sick(at)
		handlers[2] = func(r kmsg.Request) kmsg.Response {
			resp := r.ResponseKind().(*kmsg.ListOffsetsResponse)
			for _, p := range r.(*kmsg.ListOffsetsRequest).Topics[0].Partitions {
				part := kmsg.NewListOffsetsResponseTopicPartition()
				if part.Partition, part.Offset = p.Partition, 7; p.Partition == 1 {
					part.ErrorCode = int16(errcode.KafkaStorageError)
				}
				resp.Topics = append(resp.Topics, kmsg.ListOffsetsResponseTopic{Topic: "t",
					Partitions: []kmsg.ListOffsetsResponseTopicPartition{part}})
			}
			return resp
		}
		handlers[32] = func(req kmsg.Request) kmsg.Response { return req.ResponseKind() }
		return handlers
	})
	var out, stderr bytes.Buffer
	code := command(t.Context(), []string{"topic", "describe", "t", "--bootstrap", at}, nil, &out, &stderr)
	want := "t\t0\t-1\t-1\t1\t\t-\t-\t\t\tno-leader\nt\t1\t1\t-1\t1,2,3\t1,2\t-\t-\t\t\tunder-replicated\nt\t2\t1\t-1\t1\t1\t7\t7\t\t\tok\n"
	if code != exitFailed || out.String() != want || !strings.Contains(stderr.String(), "t-1: KAFKA_STORAGE_ERROR") {
		t.Errorf("exit code %d, %q, want %q\n%s", code, out.String(), want, stderr.String())
	}
}

// cluster info reports the quorum leader as the controller, not the broker that Metadata names.
func TestController(t *testing.T) {
	for leader, want := range map[int32]string{3: `"controller": 3,`, -1: `"controller": -1,`} { // any order
		at := broken(t, func(at string) answers {
			handlers := sick(at)
			handlers[55] = func(req kmsg.Request) kmsg.Response {
				resp := req.ResponseKind().(*kmsg.DescribeQuorumResponse)
				p := kmsg.NewDescribeQuorumResponseTopicPartition()
				p.LeaderID = leader
				resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
				return resp
			}
			return handlers
		})
		var out, stderr bytes.Buffer
		if code := command(t.Context(), []string{"cluster", "info", "-o", "json", "--bootstrap", at}, nil, &out,
			&stderr); code != 0 || !strings.Contains(out.String(), want) {
			t.Errorf("exit code %d, no %s in %s\n%s", code, want, out.String(), stderr.String())
		}
	}
}

// TestConsumeExplainsFailure checks that consume prints the cause of an unreadable partition in addition to the error
// code.
func TestConsumeExplainsFailure(t *testing.T) {
	at := broken(t, func(at string) answers {
		handlers := fetchBroker(nil)(at)
		handlers[3] = sick(at)[3]
		return handlers
	})
	var out, stderr bytes.Buffer
	code := command(t.Context(), []string{"consume", "t", "-p", "0", "--timeout", "500ms", "--bootstrap", at}, nil,
		&out, &stderr)
	if code == 0 || !strings.Contains(stderr.String(),
		"odradek: no leader for t-0, so reads and writes fail: no in-sync replica remains") ||
		!strings.Contains(stderr.String(), "LEADER_NOT_AVAILABLE") {
		t.Errorf("exit code %d: %s", code, stderr.String())
	}
}

// TestTally checks that a terminal gets each distinct error once, and a script one error per failed line.
func TestTally(t *testing.T) {
	for _, c := range []struct {
		once map[string]bool
		want int
	}{{nil, maxPrintedErrors}, {map[string]bool{}, 2}} {
		part, tally := 0, produceCounts{printedErrors: c.once}
		for i := range 3 * maxPrintedErrors {
			tally.add(fmt.Errorf("reason %d", i/(2*maxPrintedErrors)), func() { part++ })
		}
		if part != c.want || tally.failed != 3*maxPrintedErrors {
			t.Errorf("%d of %d failures were printed, want %d", part, tally.failed, c.want)
		}
	}
}
