package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/need"
)

// java returns Kafka's class path, or skips the test. The flags are those of scripts/kafka-jars.
func java(t testing.TB, flags ...string) (classpath string) {
	t.Helper()
	path, err := os.ReadFile(tool(t, "kafka-jars", flags...))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(path))
}

// javaTool is one of Kafka's own tools.
func javaTool(t *testing.T, class string) *program {
	t.Helper()
	return &program{args: brokers.Java(java(t), "org.apache.kafka.tools."+class).Args}
}

// javaClasses has the classes of clients, once they are compiled. TestMain removes it.
var javaClasses struct {
	sync.Once
	dir string
	err error
}

// javaProgram is one of the classes in clients.
func javaProgram(t *testing.T, class string) *program {
	t.Helper()
	need.Tool(t, "javac")
	classpath := java(t)
	javaClasses.Do(func() {
		if javaClasses.dir, javaClasses.err = os.MkdirTemp("", "javaclasses"); javaClasses.err != nil {
			return
		}
		files, _ := filepath.Glob("clients/*.java")
		if out, err := exec.Command("javac", append([]string{"-nowarn", "-cp", classpath, "-d", javaClasses.dir}, files...)...).CombinedOutput(); err != nil {
			javaClasses.err = fmt.Errorf("javac: %w\n%s", err, out)
		}
	})
	if javaClasses.err != nil {
		t.Fatal(javaClasses.err)
	}
	return &program{args: complains(brokers.Java(classpath+":"+javaClasses.dir, class)).Args}
}

// complains has a Java program log errors only.
func complains(cmd *exec.Cmd) *exec.Cmd {
	cmd.Args = slices.Insert(cmd.Args, 1, "-Dkafka.log.level=error")
	return cmd
}

// javaClient compiles JavaClient.
func javaClient(t *testing.T) *program {
	t.Helper()
	t.Parallel()
	return javaProgram(t, "JavaClient")
}

// TestOutsideJava sends 200 000 records with Apache Kafka's producer, a tenth with each codec, idempotent and not, and reads them back with its consumer and with
// franz-go.
func TestOutsideJava(t *testing.T) {
	sendAndRead(t, javaClient(t), "java", func(i int) *kgo.Record { return makeRecord("java", 9, i) })
}

// TestOutsideJavaAdmin runs what Apache Kafka's Admin offers of what is served.
func TestOutsideJavaAdmin(t *testing.T) {
	javaClient(t).answers(t, [][2]string{
		{"create", "2"},
		{"partitions", "3"},
		{"list", "[a]"},
		{"cluster", "1 1 22"},
		{"config", "5000000"},
		{"set", "60000"},
		{"delete config", "604800000"},
		{"broker config", "77"},
		{"resources", "[BROKER 1, BROKER_LOGGER 1, TOPIC a]"},
		{"delete records", "4"},
		{"earliest", "4"},
		{"latest", "10"},
		{"local", "4"},
		{"newest", "9"},
		{"tiered", "-1"},
		{"time", "7"},
		{"log dirs", "[3]"},
		{"producers", "1"},
		{"elect", "ElectionNotNeededException"},
		{"reassignments", "{}"},
		{"features", "true"},
		{"delete", "[]"},
	}, "admin", start(t).address)
}

// TestOutsideJavaErrors demands Apache Kafka's own exceptions.
func TestOutsideJavaErrors(t *testing.T) {
	javaClient(t).answers(t, [][2]string{
		{"a topic", "created"},
		{"it again", "TopicExistsException"},
		{"a name", "InvalidTopicException"},
		{"no partitions", "InvalidPartitionsException"},
		{"three replicas", "InvalidReplicationFactorException"},
		{"a mistyped config", "InvalidConfigurationException"},
		{"an assignment to nobody", "InvalidReplicaAssignmentException"},
		{"deleting nothing", "UnknownTopicOrPartitionException"},
		{"describing nothing", "UnknownTopicOrPartitionException"},
		{"as many partitions as before", "InvalidPartitionsException"},
		{"the configs of no topic", "UnknownTopicOrPartitionException"},
		{"a bad value", "InvalidConfigurationException"},
		{"deleting records beyond the end", "OffsetOutOfRangeException"},
		{"quotas", "{}"},
		{"a record above max.message.bytes", "RecordTooLargeException"},
		{"a record of an hour ago", "InvalidTimestampException"},
		{"producing to no topic", "TimeoutException"}, // its own, of the metadata that never names the topic
		{"an offset beyond the end", "OffsetOutOfRangeException"},
	}, "errors", start(t, "auto.create.topics.enable=false").address)
}

// consoleLines is how many lines the console tools move: they are the same producer and consumer.
const consoleLines = 20_000

// TestOutsideJavaConsole sends lines of headers, key and value with the console producer, some with each codec, and reads each partition with the console
// consumer. The producer spreads keys by their hash, so what counts is that each line is there once, and in order in its partition.
func TestOutsideJavaConsole(t *testing.T) {
	need.Long(t)
	t.Parallel()
	producer, consumer := javaTool(t, "ConsoleProducer"), javaTool(t, "consumer.ConsoleConsumer")
	n := start(t)
	createTopic(t, client(t, n), "console", partitions)
	line := func(i int) string {
		return fmt.Sprintf("h:run-%d\tkey-%d\tvalue %d %s", i%7, i, i, strings.Repeat("x", i%300))
	}
	each := consoleLines / len(allCodecs)
	for k, codec := range allCodecs {
		cmd := producer.command(t, "--bootstrap-server", n.address, "--topic", "console", "--compression-codec", codec, "--command-property", "enable.idempotence="+strconv.FormatBool(k%2 == 0),
			"--reader-property", "parse.key=true", "--reader-property", "parse.headers=true")
		var lines bytes.Buffer
		for i := k * each; i < (k+1)*each; i++ {
			lines.WriteString(line(i) + "\n")
		}
		cmd.Stdin = &lines
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("the console producer, %s: %v\n%s", codec, err, out)
		}
	}
	seen := 0
	for _, end := range listEnds(t, client(t, n), "console")["console"] { // any order: each is read by itself
		cmd := consumer.command(t, "--bootstrap-server", n.address, "--topic", "console", "--partition", strconv.Itoa(int(end.Partition)), "--offset", "earliest",
			"--max-messages", strconv.FormatInt(end.Offset, 10),
			"--formatter-property", "print.key=true", "--formatter-property", "print.headers=true")
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("the console consumer: %v", err)
		}
		last := -1
		for _, got := range strings.Split(strings.TrimSuffix(string(out), "\n"), "\n") {
			var i int
			if _, key, ok := strings.Cut(got, "\tkey-"); ok {
				fmt.Sscan(key, &i)
			}
			if got != line(i) || i <= last {
				t.Fatalf("partition %d, after line %d: %q", end.Partition, last, got)
			}
			last = i
			seen++
		}
	}
	if seen != consoleLines {
		t.Errorf("%d lines of %d", seen, consoleLines)
	}
}

// TestOutsideJavaVerifiable runs the producers that Kafka's own system tests and benchmarks use.
func TestOutsideJavaVerifiable(t *testing.T) {
	need.Long(t)
	t.Parallel()
	verifiable, perf := javaTool(t, "VerifiableProducer"), javaTool(t, "ProducerPerformance")
	n := start(t)
	c := client(t, n)
	createTopic(t, c, "verifiable", 1)
	createTopic(t, c, "perf", partitions)
	const count = 20_000
	out, err := verifiable.command(t, "--bootstrap-server", n.address, "--topic", "verifiable", "--max-messages", strconv.Itoa(count), "--acks", "-1").Output()
	if err != nil {
		t.Fatalf("VerifiableProducer: %v\n%s", err, tail(string(out), 2000))
	}
	acked := 0
	for _, line := range strings.Split(strings.TrimSpace(string(out)), "\n") {
		var said struct {
			Name        string
			Value       string
			Offset      int64
			Sent, Acked int64
		}
		if err := json.Unmarshal([]byte(line), &said); err != nil {
			t.Fatalf("VerifiableProducer printed %q", line)
		}
		switch said.Name {
		case "producer_send_success":
			if said.Value != strconv.FormatInt(said.Offset, 10) {
				t.Fatalf("%q: one producer to one partition", line)
			}
			acked++
		case "producer_send_error":
			t.Fatal(line)
		}
	}
	if end := topicEnd(t, c, "verifiable"); acked != count || end != count {
		t.Errorf("VerifiableProducer: %d acknowledged, %d there, of %d", acked, end, count)
	}
	out, err = perf.command(t, "--topic", "perf", "--num-records", strconv.Itoa(recordCount), "--record-size", "100", "--throughput", "-1",
		"--command-property", "bootstrap.servers="+n.address, "acks=all", "compression.type=lz4").CombinedOutput()
	if err != nil || !strings.Contains(string(out), fmt.Sprintf("%d records sent", recordCount)) {
		t.Errorf("ProducerPerformance: %v\n%s", err, tail(string(out), 2000))
	}
	if end := topicEnd(t, c, "perf"); end != int64(recordCount) {
		t.Errorf("ProducerPerformance: %d records are there, of %d", end, recordCount)
	}
}

// topicEnd is the sum of the ends of a topic's partitions.
func topicEnd(t *testing.T, c *kgo.Client, topic string) (sum int64) {
	t.Helper()
	for _, o := range listEnds(t, c, topic)[topic] { // any order: a sum
		sum += o.Offset
	}
	return sum
}
