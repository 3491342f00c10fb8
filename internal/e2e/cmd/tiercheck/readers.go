package tiercheck

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/harness"
)

// reader reads a topic with one client library. read returns one list of records for each pass.
type reader struct {
	name string
	read func(ctx context.Context, c *cluster, topic string, passes []readMode) ([][]entry, error)
}

// eachPass adapts a function that reads a single pass to the signature of reader.read.
func eachPass(read func(*cluster, context.Context, string, readMode) ([]entry, error)) func(context.Context, *cluster,
	string, []readMode) ([][]entry, error) {
	return func(ctx context.Context, c *cluster, topic string, passes []readMode) (all [][]entry, err error) {
		for i := 0; err == nil && i < len(passes); i++ {
			var got []entry
			got, err = read(c, ctx, topic, passes[i])
			all = append(all, got)
		}
		return all, err
	}
}

var goReader = reader{"the Go client", eachPass((*cluster).read)}

// availableReaders returns the libraries that are installed, and prints how to get the others.
func availableReaders(ctx context.Context, env *harness.Env) ([]reader, error) {
	readers := []reader{goReader}
	if err := harness.Require("kcat", "apt-get install kcat"); err != nil {
		fmt.Println("librdkafka not run:", err)
	} else {
		readers = append(readers, reader{"librdkafka", eachPass((*cluster).readWithKcat)})
	}
	classpath, err := "", harness.RequireJavac()
	if err == nil {
		classpath, err = env.Classpath(ctx)
	}
	if err != nil {
		fmt.Println("java not run:", err)
		return readers, nil
	}
	javac := env.Command(ctx, "javac", "-nowarn", "-cp", classpath, "-d", env.Dir, "clients/JavaTierReader.java")
	return append(readers, javaReader(classpath+":"+env.Dir)), javac.Run()
}

// read reads a topic to its end with the Go client. A position outside the log is an error.
func (c *cluster) read(ctx context.Context, topic string, p readMode) (got []entry, err error) {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	client, err := c.connect()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	consumer, err := client.NewConsumer(clientlib.ConsumerConfig{ReadCommitted: p.committed, Reset: proto.ResetNone,
		MaxWait: 50 * time.Millisecond})
	if err != nil {
		return nil, err
	}
	start := proto.At(record.Offset(p.offset))
	if p.timestamp != 0 {
		start = proto.AtTime(record.UnixMillis(p.timestamp))
	}
	for i := range int32(partitions) {
		consumer.Assign(topic, i, start)
	}
	ends, err := client.Admin().Offsets(ctx, clientlib.OffsetLatest, p.committed, partitionsOf(topic)...)
	for _, end := range ends {
		for err == nil {
			if position, _, _ := consumer.Position(topic, end.Partition); position >= end.Offset {
				break
			}
			var fetched clientlib.Fetched
			fetched, err = consumer.PollPartition(ctx)
			for i := range fetched.Records {
				got = append(got, entryOf(&fetched.Records[i]))
			}
		}
	}
	return got, err
}

func (c *cluster) readWithKcat(ctx context.Context, topic string, p readMode) ([]entry, error) {
	from := fmt.Sprint(p.offset)
	if p.timestamp != 0 {
		from = fmt.Sprint("s@", p.timestamp)
	}
	var out string
	var err error
	_ = await(ctx, func() error { // its result is also in err
		out, err = output(ctx, "kcat", "-C", "-e", "-q", "-E", "-m", "120", "-b", c.bootstrap, "-t", topic, "-o", from,
			"-f", `%p %o %T %s\n`, "-X", "isolation.level="+p.isolation(), "-X", "auto.offset.reset=error", "-X",
			"check.crcs=true", "-X", "fetch.wait.max.ms=100")
		if err != nil && strings.Contains(err.Error(), kcatMissedLeader) {
			report("kcat repeats its lookup by time, because a leader has changed")
			return err
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return parseEntries(out)
}

// kcatMissedLeader is the error of a lookup by time during a leader change. librdkafka does not send that request to
// the new leader, so the application has to repeat it.
const kcatMissedLeader = "offsets_for_times failed: Broker: Not leader for partition"

func javaReader(classpath string) reader {
	return reader{"Java", func(ctx context.Context, c *cluster, topic string, passes []readMode) ([][]entry, error) {
		args := brokers.Java(classpath, "JavaTierReader", c.bootstrap, topic).Args
		for _, p := range passes {
			args = append(args, fmt.Sprint(p.offset), fmt.Sprint(p.timestamp), p.isolation())
		}
		out, err := output(ctx, args[0], args[1:]...)
		all := make([][]entry, len(passes))
		for i := 0; err == nil && i < len(passes); i++ {
			var lines string
			lines, out, _ = strings.Cut(out, "\nend\n")
			all[i], err = parseEntries(lines)
		}
		return all, err
	}}
}

func output(ctx context.Context, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, program, args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s: %w: %s", program, err, exit.Stderr)
	}
	return string(out), err
}

// parseEntries reads lines of partition, offset, timestamp and value.
func parseEntries(text string) (out []entry, err error) {
	for line := range strings.Lines(text) {
		fields := strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 4)
		var numbers [3]int64
		for i := 0; err == nil && len(fields) == 4 && i < len(numbers); i++ {
			numbers[i], err = strconv.ParseInt(fields[i], 10, 64)
		}
		if err != nil || len(fields) != 4 {
			return nil, fmt.Errorf("unexpected output %.80q", line)
		}
		out = append(out, entry{int32(numbers[0]), numbers[1], numbers[2], fields[3]})
	}
	return out, nil
}

// verify reads a topic with all readers at once, and compares each pass with the ledger.
func (c *cluster) verify(ctx context.Context, l *ledger, readers []reader, passes ...readMode) (err error) {
	results := make(chan error)
	for _, r := range readers {
		go func() {
			all, err := r.read(ctx, c, l.topic, passes)
			for i := 0; err == nil && i < len(passes); i++ {
				if err = compareRecords(all[i], l.expected(passes[i])); err != nil {
					err = fmt.Errorf("pass %+v: %w", passes[i], err)
				}
			}
			if err != nil {
				err = fmt.Errorf("reading %s with %s: %w", l.topic, r.name, err)
			}
			results <- err
		}()
	}
	for range readers {
		err = errors.Join(err, <-results)
	}
	return err
}

// readShared reads and accepts count records with a share consumer.
func (c *cluster) readShared(ctx context.Context, topic string, count int) (got []entry, err error) {
	const group = "shared"
	ctx, cancel := context.WithTimeout(ctx, hangTimeout)
	defer cancel()
	client, err := c.connect()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	if err := client.Admin().AlterConfigs(ctx, clientlib.GroupResource(group), false,
		clientlib.ConfigChange{Name: "share.auto.offset.reset", Value: "earliest"}); err != nil {
		return nil, err
	}
	queue, err := client.Share(clientlib.ShareConfig{ID: group, Topics: []string{topic},
		MaxWait: 50 * time.Millisecond})
	for err == nil && len(got) < count {
		var deliveries []*clientlib.Delivery
		deliveries, err = queue.Poll(ctx)
		for _, d := range deliveries {
			got = append(got, entryOf(&d.Record))
		}
		queue.Accept(deliveries...)
	}
	return got, err
}

// newTailConsumer returns a consumer at the current end of a topic.
func newTailConsumer(ctx context.Context, client *clientlib.Client, topic string) (*clientlib.Consumer, error) {
	consumer, err := client.NewConsumer(clientlib.ConsumerConfig{})
	if err != nil {
		return nil, err
	}
	ends, err := client.Admin().Offsets(ctx, clientlib.OffsetLatest, false, partitionsOf(topic)...)
	for _, end := range ends {
		consumer.Assign(topic, end.Partition, proto.At(record.Offset(end.Offset)))
	}
	return consumer, err
}

func partitionsOf(topic string) (all []clientlib.TopicPartition) {
	for i := range int32(partitions) {
		all = append(all, clientlib.TopicPartition{Topic: topic, Partition: i})
	}
	return all
}
