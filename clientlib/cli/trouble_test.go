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

// stored is a batch of records as a broker gives it.
func stored(base int64, values ...string) []byte {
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

// reader is a broker of topic t, whose two partitions have the offsets 0 to 3; fetched answers for each.
func reader(fetched func(partition int32, offset int64) (errcode.Code, []byte)) func(at string) answers {
	return func(at string) answers {
		known := sick(at)
		metadata := known[3]
		known[3] = func(req kmsg.Request) kmsg.Response {
			resp := metadata(req).(*kmsg.MetadataResponse)
			if len(resp.Topics) > 0 {
				resp.Topics[0].Partitions = []kmsg.MetadataResponseTopicPartition{{Partition: 0, Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}, {Partition: 1, Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}}
			}
			return resp
		}
		known[2] = func(r kmsg.Request) kmsg.Response {
			req := r.(*kmsg.ListOffsetsRequest)
			resp := req.ResponseKind().(*kmsg.ListOffsetsResponse)
			for _, t := range req.Topics {
				out := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					told := kmsg.NewListOffsetsResponseTopicPartition()
					if told.Partition, told.Offset = p.Partition, 0; p.Timestamp == -1 {
						told.Offset = 3
					}
					out.Partitions = append(out.Partitions, told)
				}
				resp.Topics = append(resp.Topics, out)
			}
			return resp
		}
		known[1] = func(r kmsg.Request) kmsg.Response {
			req := r.(*kmsg.FetchRequest)
			resp := req.ResponseKind().(*kmsg.FetchResponse)
			for _, t := range req.Topics {
				out := kmsg.FetchResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					told := kmsg.NewFetchResponseTopicPartition()
					code, data := fetched(p.Partition, p.FetchOffset)
					told.Partition, told.HighWatermark, told.ErrorCode, told.RecordBatches = p.Partition, 3, int16(code), data
					out.Partitions = append(out.Partitions, told)
				}
				resp.Topics = append(resp.Topics, out)
			}
			return resp
		}
		return known
	}
}

// A partition that cannot be read to its end ends the command with the reason, after all that can be read of it and of others; none is waited for beyond --timeout.
func TestConsumeInTrouble(t *testing.T) {
	spoilt := stored(1, "y", "z")
	spoilt[len(spoilt)-3] ^= 1
	whole := stored(0, "x", "y", "z")
	for _, c := range []struct {
		name    string
		fetched func(offset int64) (errcode.Code, []byte) // of partition 1; partition 0 is whole
		code    int
		out     string
		say     []string
	}{
		{"damage that the broker tells of", func(int64) (errcode.Code, []byte) { return errcode.CorruptMessage, nil },
			exitFailed, "x\ny\nz\n", []string{"t-1", "offset 0 is corrupt"}},
		{"damage that the client finds", func(int64) (errcode.Code, []byte) {
			return 0,
				append(stored(0, "x"), spoilt...)
		}, exitFailed, "x\nx\ny\nz\n", []string{"t-1", "offset 1", "seek to offset 3"}},
		{"a broker that cannot read", func(int64) (errcode.Code, []byte) { return errcode.KafkaStorageError, nil },
			exitUnreachable, "x\ny\nz\n", []string{"t-1", "KAFKA_STORAGE_ERROR", "no records from offset 0"}},
		{"a code that only Kafka has", func(int64) (errcode.Code, []byte) { return 72, nil }, exitUnreachable, "x\ny\nz\n", []string{"LISTENER_NOT_FOUND"}},
		{"a topic that is gone", func(int64) (errcode.Code, []byte) { return errcode.UnknownTopicOrPartition, nil }, exitNotFound, "x\ny\nz\n", []string{"t-1", "UNKNOWN_TOPIC_OR_PARTITION"}},
		{"a log that has lost its end", func(offset int64) (errcode.Code, []byte) {
			if offset == 0 {
				return 0, stored(0, "x")
			}
			return 0, nil
		}, exitUnreachable, "x\nx\ny\nz\n", []string{"t-1", "no records from offset 1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			at := broken(t, reader(func(partition int32, offset int64) (errcode.Code, []byte) {
				switch {
				case partition == 0 && offset == 3:
					return 0, nil
				case partition == 0:
					return 0, whole
				}
				return c.fetched(offset)
			}))
			var out, say bytes.Buffer
			code := command(t.Context(), []string{"consume", "t", "--timeout", "500ms", "--bootstrap", at}, nil, &out, &say)
			lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
			if want := strings.Split(strings.TrimSuffix(c.out, "\n"), "\n"); code != c.code || !sameLines(lines, want) {
				t.Errorf("exit code %d, want %d: %q\n%s", code, c.code, out.String(), say.String())
			}
			for _, words := range c.say {
				if !strings.Contains(say.String(), words) {
					t.Errorf("no %q in %s", words, say.String())
				}
			}
		})
	}
}

// A partition whose leader has gone is read when another leads it, and keeps nobody from reading the others; nor does a bootstrap broker that never answers.
func TestConsumeBesideTheDead(t *testing.T) {
	t.Run("for good", func(t *testing.T) {
		gone, code, out, say := besideTheDead(t, math.MaxInt64)
		if code != exitUnreachable || out != "x\ny\nz\n" || !strings.Contains(say, "ListOffsets t-1") || !strings.Contains(say, gone) {
			t.Errorf("exit code %d, %q\n%s", code, out, say)
		}
	})
	t.Run("until another leads", func(t *testing.T) {
		if _, code, out, say := besideTheDead(t, 4); code != 0 || out != "x\ny\nz\nx\ny\nz\n" {
			t.Errorf("exit code %d, %q\n%s", code, out, say)
		}
	})
}

// besideTheDead consumes two partitions, of which one is said to be led by a broker that is gone, so many times.
func besideTheDead(t *testing.T, times int64) (dead string, code int, printed, said string) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // takes connections and says nothing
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
		known := reader(func(_ int32, offset int64) (errcode.Code, []byte) {
			if offset == 3 {
				return 0, nil
			}
			return 0, stored(0, "x", "y", "z")
		})(at)
		metadata := known[3]
		known[3] = func(req kmsg.Request) kmsg.Response {
			resp := metadata(req).(*kmsg.MetadataResponse)
			resp.Brokers = append(resp.Brokers, kmsg.MetadataResponseBroker{NodeID: 2, Host: "127.0.0.1", Port: int32(gone.Addr().(*net.TCPAddr).Port)})
			for i := range resp.Topics {
				if asked.Add(1) < times {
					resp.Topics[i].Partitions[1].Leader = 2
				}
			}
			return resp
		}
		return known
	})
	var out, say bytes.Buffer
	code = command(t.Context(), []string{"consume", "t", "--timeout", "2s", "--bootstrap", silent.Addr().String() + "," + at}, nil, &out, &say)
	return gone.Addr().String(), code, out.String(), say.String()
}

// sameLines compares them in any order: partitions are read in turn.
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

// silentProducer is a broker that gives producer ids, and never answers a Produce.
func silentProducer(at string) answers {
	known := reader(nil)(at)
	known[0] = func(kmsg.Request) kmsg.Response { return nil }
	known[22] = producerID
	return known
}

func producerID(req kmsg.Request) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.InitProducerIDResponse)
	resp.ProducerID = 5
	return resp
}

func leaderless(at string) answers {
	known := sick(at)
	known[0], known[22] = func(kmsg.Request) kmsg.Response { return nil }, producerID
	return known
}

// produce gives up after --timeout, and says which partition has not taken what.
func TestProduceInTrouble(t *testing.T) {
	for _, c := range []struct {
		name      string
		broker    func(at string) answers
		partition string
		say       []string
	}{
		{"no leader", leaderless, "0", []string{"line 1", "t-0", "no leader"}},
		{"no answer", silentProducer, "1", []string{"line 1", "t-1", "timed out waiting for a response"}},
		{"a replica that is away", func(at string) answers {
			known := silentProducer(at)
			known[3] = sick(at)[3]
			return known
		}, "1", []string{"line 1: Produce t-1: timed out waiting for a response",
			"writes to t-1 are waiting for the replica on broker 2: broker 2 is offline"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			at := broken(t, c.broker)
			var out, say bytes.Buffer
			code := command(t.Context(), []string{"produce", "t", "-p", c.partition, "--timeout", "500ms", "--bootstrap", at}, strings.NewReader("one\n"), &out, &say)
			if code != exitUnreachable {
				t.Errorf("exit code %d: %s", code, say.String())
			}
			for _, words := range c.say {
				if !strings.Contains(say.String(), words) {
					t.Errorf("no %q in %s", words, say.String())
				}
			}
		})
	}
}

// A signal ends produce though nobody answers, and it says what is not known.
func TestProduceInterrupted(t *testing.T) {
	ignored := make(chan os.Signal, 1) // one that comes before the command listens must not end the test
	signal.Notify(ignored, os.Interrupt)
	defer signal.Stop(ignored)
	sent := make(chan struct{})
	at := broken(t, func(at string) answers {
		known := silentProducer(at)
		known[0] = func(kmsg.Request) kmsg.Response { close(sent); return nil }
		return known
	})
	in, typing := io.Pipe() // a terminal at which nobody types on
	defer typing.Close()
	go func() {
		_, _ = typing.Write([]byte("one\n"))
		<-sent
		interrupt()
	}()
	var out, say bytes.Buffer
	began := time.Now()
	code := command(context.Background(), []string{"produce", "t", "--bootstrap", at}, in, &out, &say)
	if code != exitInterrupted || !strings.Contains(say.String(), "1 record not acknowledged") || time.Since(began) > 30*time.Second {
		t.Errorf("exit code %d after %v: %s", code, time.Since(began), say.String())
	}
}

// Every partition has its line, and a dash for what nobody can say.
func TestDescribeInTrouble(t *testing.T) {
	at := broken(t, func(at string) answers {
		known := sick(at)
		known[2] = func(r kmsg.Request) kmsg.Response {
			resp := r.ResponseKind().(*kmsg.ListOffsetsResponse)
			for _, p := range r.(*kmsg.ListOffsetsRequest).Topics[0].Partitions {
				told := kmsg.NewListOffsetsResponseTopicPartition()
				if told.Partition, told.Offset = p.Partition, 7; p.Partition == 1 {
					told.ErrorCode = int16(errcode.KafkaStorageError)
				}
				resp.Topics = append(resp.Topics, kmsg.ListOffsetsResponseTopic{Topic: "t", Partitions: []kmsg.ListOffsetsResponseTopicPartition{told}})
			}
			return resp
		}
		known[32] = func(req kmsg.Request) kmsg.Response { return req.ResponseKind() }
		return known
	})
	var out, say bytes.Buffer
	code := command(t.Context(), []string{"topic", "describe", "t", "--bootstrap", at}, nil, &out, &say)
	want := "t\t0\t-1\t-1\t1\t\t-\t-\t\t\tno-leader\nt\t1\t1\t-1\t1,2,3\t1,2\t-\t-\t\t\tunder-replicated\nt\t2\t1\t-1\t1\t1\t7\t7\t\t\tok\n"
	if code != exitFailed || out.String() != want || !strings.Contains(say.String(), "t-1: KAFKA_STORAGE_ERROR") {
		t.Errorf("exit code %d, %q, want %q\n%s", code, out.String(), want, say.String())
	}
}

// The controller is the leader of the quorum, whatever broker Metadata names.
func TestController(t *testing.T) {
	for leader, want := range map[int32]string{3: `"controller": 3,`, -1: `"controller": -1,`} { // any order: each by itself
		at := broken(t, func(at string) answers {
			known := sick(at)
			known[55] = func(req kmsg.Request) kmsg.Response {
				resp := req.ResponseKind().(*kmsg.DescribeQuorumResponse)
				p := kmsg.NewDescribeQuorumResponseTopicPartition()
				p.LeaderID = leader
				resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
				return resp
			}
			return known
		})
		var out, say bytes.Buffer
		if code := command(t.Context(), []string{"cluster", "info", "-o", "json", "--bootstrap", at}, nil, &out, &say); code != 0 || !strings.Contains(out.String(), want) {
			t.Errorf("exit code %d, no %s in %s\n%s", code, want, out.String(), say.String())
		}
	}
}

// TestConsumeSaysWhy: a partition that cannot be read comes with the reason, beside the error itself.
func TestConsumeSaysWhy(t *testing.T) {
	at := broken(t, func(at string) answers {
		known := reader(nil)(at)
		known[3] = sick(at)[3]
		return known
	})
	var out, say bytes.Buffer
	code := command(t.Context(), []string{"consume", "t", "-p", "0", "--timeout", "500ms", "--bootstrap", at}, nil, &out, &say)
	if code == 0 || !strings.Contains(say.String(),
		"odradek: no leader for t-0, so reads and writes fail: no in-sync replica remains") || !strings.Contains(say.String(), "LEADER_NOT_AVAILABLE") {
		t.Errorf("exit code %d: %s", code, say.String())
	}
}

// TestTally: a person hears each reason once, a script hears it of each line.
func TestTally(t *testing.T) {
	for _, c := range []struct {
		once map[string]bool
		want int
	}{{nil, toldMax}, {map[string]bool{}, 2}} {
		told, tally := 0, tally{once: c.once}
		for i := range 3 * toldMax {
			tally.add(fmt.Errorf("reason %d", i/(2*toldMax)), func() { told++ })
		}
		if told != c.want || tally.failed != 3*toldMax {
			t.Errorf("%d of %d are told, want %d", told, tally.failed, c.want)
		}
	}
}
