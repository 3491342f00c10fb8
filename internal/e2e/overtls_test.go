package e2e

import (
	"crypto/tls"
	"crypto/x509"
	order "encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/bench/kafka"
	"odradek/bench/payload"
	"odradek/core/record"
	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcerts"
	"odradek/net/wire"
)

// Parameters of the TLS benchmark: the number of connections, and the requests in flight on each.
const (
	tlsConnections = 4
	tlsInFlight    = 5
	tlsWarmUp      = 60 * time.Second // CPU time to warm up the JVM's JIT compiler
	tlsMeasureTime = 5 * time.Second
	tlsRounds      = 3
)

// BenchmarkOverTLS measures how many bytes Odradek and Apache Kafka produce and fetch over TLS per CPU second, in
// alternating runs on one machine. Neither waits for fsync, and both use Kafka's settings and the same client. Run it
// with:
//
//	go test -run '^$' -bench OverTLS -benchtime 1x
func BenchmarkOverTLS(b *testing.B) {
	a := testcerts.New(b)
	// The flags of kafka-server-start.sh.
	b.Setenv("_JAVA_OPTIONS", "-Xmx1g -XX:TieredStopAtLevel=4 -XX:-UseSerialGC -XX:+UseG1GC")
	path, err := binary()
	if err != nil {
		b.Fatal(err)
	}
	set := map[string]string{"listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT", "ssl.keystore.type": "PEM", "ssl.keystore.location": a.Identity("node"),
		"ssl.truststore.type": "PEM", "ssl.truststore.location": a.Path("ca.pem"), "log.flush.interval.messages": "9223372036854775807", "log.segment.delete.delay.ms": "100"}
	kafkaBroker, odradekBroker, end, err := brokers.StartBoth(path, java(b), b.TempDir(), set, nil)
	defer end()
	if err != nil {
		b.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(a.Leaf)
	client := &tls.Config{RootCAs: pool, ServerName: "localhost"}
	small, large := tlsBatch(b, 16<<10), tlsBatch(b, 1<<20)
	for name, exchange := range map[string]func(topic string, partition int32) (frame []byte, recordBytes int){
		"produce 16 KB": func(topic string, partition int32) ([]byte, int) {
			return produceFrame(topic, partition, small), len(small)
		},
		"produce 1 MB": func(topic string, partition int32) ([]byte, int) {
			return produceFrame(topic, partition, large), len(large)
		},
		"fetch 1 MB": func(topic string, partition int32) ([]byte, int) { return fetchFrame(topic, partition), 0 },
	} {
		b.Run(name, func(b *testing.B) {
			results := map[*brokers.Broker][]float64{}
			for round := range tlsRounds {
				for _, broker := range []*brokers.Broker{kafkaBroker, odradekBroker} {
					results[broker] = append(results[broker], measureTLSThroughput(b, broker, client,
						fmt.Sprintf("%s-%d", strings.ReplaceAll(name, " ", "-"), round), large, exchange))
				}
			}
			median := func(broker *brokers.Broker) float64 {
				return slices.Sorted(slices.Values(results[broker]))[tlsRounds/2]
			}
			b.ReportMetric(median(odradekBroker), "MB/cpu-s")
			b.ReportMetric(median(kafkaBroker), "Kafka-MB/cpu-s")
			b.ReportMetric(median(odradekBroker)/median(kafkaBroker), "ratio")
			b.Logf("Odradek %.0f, Apache Kafka %.0f MB per CPU second", results[odradekBroker], results[kafkaBroker])
		})
	}
}

// tlsBatch returns a batch of log lines of about the given size.
func tlsBatch(b *testing.B, size int) []byte {
	set, err := payload.New("log", 100, 1)
	if err != nil {
		b.Fatal(err)
	}
	var builder record.Builder
	builder.Reset(record.PlainSpec(0))
	for i := 0; builder.Size() < size-200; i++ {
		builder.Append(1, nil, set.Values[i%len(set.Values)], nil)
	}
	batch, err := builder.Build(nil)
	if err != nil {
		b.Fatal(err)
	}
	return slices.Clone(batch.Data)
}

func produceFrame(topic string, partition int32, batch []byte) []byte {
	head := kafka.ProduceHead(topic, partition, 1)
	kafka.SetLength(head, len(batch))
	return append(head, batch...)
}

func fetchFrame(topic string, partition int32) []byte {
	req := kmsg.NewPtrFetchRequest()
	req.SetVersion(11)
	req.MaxBytes, req.MinBytes, req.MaxWaitMillis, req.SessionEpoch = 50<<20, 1, 500, -1
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.PartitionMaxBytes, p.CurrentLeaderEpoch = partition, 1<<20, -1
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.Partitions = topic, []kmsg.FetchRequestTopicPartition{p}
	req.Topics = append(req.Topics, t)
	return wire.AppendRequest(nil, 1, "over-tls", req)
}

// measureTLSThroughput sends one type of request to a broker repeatedly, and returns the megabytes of records that the
// broker transfers per second of its CPU time.
func measureTLSThroughput(
	b *testing.B, broker *brokers.Broker, client *tls.Config, topic string, batch []byte,
	exchange func(topic string, partition int32) ([]byte, int),
) float64 {
	b.Helper()
	adminConn, err := tls.Dial("tcp", broker.Address, client)
	if err != nil {
		b.Fatal(err)
	}
	defer adminConn.Close()
	create := kmsg.NewPtrCreateTopicsRequest()
	create.SetVersion(4)
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic, t.NumPartitions, t.ReplicationFactor = topic, tlsConnections, 1
	create.Topics, create.TimeoutMillis = append(create.Topics, t), 30_000
	if _, err := roundTrip(adminConn, wire.AppendRequest(nil, 1, "over-tls", create)); err != nil {
		b.Fatal(err)
	}
	for p := range int32(tlsConnections) { // provides data to fetch, and waits for the partition's leader
		for {
			response, err := roundTrip(adminConn, produceFrame(topic, p, batch))
			if err != nil {
				b.Fatal(err)
			}
			if _, code, err := kafka.Produced(response, topic); err != nil {
				b.Fatal(err)
			} else if code == 0 {
				break
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	recordBytes := make([]int, tlsConnections)
	run := func(duration time.Duration) {
		clear(recordBytes)
		var all sync.WaitGroup
		for p := range recordBytes {
			all.Go(func() {
				frame, bytesPerRequest := exchange(topic, int32(p))
				n, bytes, err := pipeline(broker.Address, client, frame, duration)
				if err != nil {
					b.Error(err)
				}
				if recordBytes[p] = n * bytesPerRequest; bytesPerRequest == 0 {
					recordBytes[p] = bytes
				}
			})
		}
		all.Wait()
	}
	for run(time.Second); cpuTime(b, broker) < tlsWarmUp; {
		run(tlsMeasureTime)
	}
	before := cpuTime(b, broker)
	run(tlsMeasureTime)
	spent := cpuTime(b, broker) - before
	remove := kmsg.NewPtrDeleteTopicsRequest()
	remove.SetVersion(3)
	remove.TopicNames, remove.TimeoutMillis = []string{topic}, 30_000
	if _, err := roundTrip(adminConn, wire.AppendRequest(nil, 1, "over-tls", remove)); err != nil {
		b.Fatal(err)
	}
	sum := 0
	for _, m := range recordBytes {
		sum += m
	}
	return float64(sum) / 1e6 / spent.Seconds()
}

// pipeline sends a request repeatedly, with several in flight.
func pipeline(
	address string, client *tls.Config, frame []byte, duration time.Duration,
) (responses, bytes int, err error) {
	conn, err := tls.Dial("tcp", address, client)
	if err != nil {
		return 0, 0, err
	}
	defer conn.Close()
	slots, sent := make(chan struct{}, tlsInFlight), make(chan error, 1)
	go func() {
		defer close(slots)
		for end := time.Now().Add(duration); time.Now().Before(end); {
			slots <- struct{}{}
			if _, err := conn.Write(frame); err != nil {
				sent <- err
				return
			}
		}
		sent <- nil
	}()
	buf := make([]byte, 2<<20)
	for range slots {
		n, err := readFrameInto(conn, buf)
		if err != nil {
			return responses, bytes, err
		}
		responses, bytes = responses+1, bytes+n
	}
	return responses, bytes, <-sent
}

func roundTrip(conn io.ReadWriter, frame []byte) ([]byte, error) {
	if _, err := conn.Write(frame); err != nil {
		return nil, err
	}
	buf := make([]byte, 64<<10)
	n, err := readFrameInto(conn, buf)
	return buf[:n], err
}

func readFrameInto(conn io.Reader, buf []byte) (int, error) {
	if _, err := io.ReadFull(conn, buf[:4]); err != nil {
		return 0, err
	}
	n := int(order.BigEndian.Uint32(buf))
	if n > len(buf) {
		return 0, fmt.Errorf("a response of %d bytes is too large", n)
	}
	_, err := io.ReadFull(conn, buf[:n])
	return n, err
}

// cpuTime returns the user and system CPU time of a broker's process.
func cpuTime(b *testing.B, broker *brokers.Broker) time.Duration {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", broker.PID()))
	if err != nil {
		b.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	fields := strings.Fields(rest)
	var user, system int64
	if _, err := fmt.Sscan(fields[11]+" "+fields[12], &user, &system); err != nil {
		b.Fatal(err)
	}
	return time.Duration(user+system) * 10 * time.Millisecond
}
