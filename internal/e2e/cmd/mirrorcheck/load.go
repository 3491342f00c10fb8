package mirrorcheck

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/e2e/harness"
)

const (
	topic      = "events"
	partitions = 6
)

// library is a client library. Each function starts a client, and returns a function that stops it.
type library struct {
	name    string
	produce func(*cluster) (stop func())
	// consume reads with read_committed in a group. lines returns what it has read, as PARTITION OFFSET VALUE.
	consume func(c *cluster, group string) (lines func() string, stop func())
}

func libraries(r *run) []library {
	check(harness.Require("kcat", "apt-get install kcat"))
	java := r.java("JavaMirrorLoad")
	return []library{{"franz-go", produceWithFranz, consumeWithFranz}, {"librdkafka", produceWithKcat, consumeWithKcat},
		{"java", func(c *cluster) func() {
			p := c.start("java-producer", java(c.bootstrap, topic))
			return func() { p.finish() }
		}, func(c *cluster, group string) (func() string, func()) {
			p := c.start(group, java(c.bootstrap, topic, group))
			return p.out.String, func() { p.finish() }
		}}}
}

// background calls step until the returned function is called.
func background(ctx context.Context, step func(ctx context.Context, i int) error) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		var err error
		for i := 0; err == nil && ctx.Err() == nil; i++ {
			err = step(ctx, i)
		}
		ended <- err
	}()
	return func() { cancel(); check(<-ended) }
}

func produceWithFranz(c *cluster) func() { return c.produceTransactions(new([]string)) }

// produceTransactions writes transactions of 20 records, and aborts every third. It appends the records of each
// acknowledged commit to a list.
func (c *cluster) produceTransactions(lines *[]string) (stop func()) {
	client := c.client(kgo.TransactionalID("franz-go"), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()),
		kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.DefaultProduceTopic(topic))
	return background(c.ctx, func(_ context.Context, i int) error {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		var records []*kgo.Record
		for j := range 20 {
			records = append(records, kgo.StringRecord(fmt.Sprintf("franz-go-%s-%d-%d", c.name, i, j)))
		}
		commit := client.ProduceSync(c.ctx, records...).FirstErr() == nil && i%3 > 0
		time.Sleep(20 * time.Millisecond)
		if err := client.EndTransaction(c.ctx, kgo.TransactionEndTry(commit)); err != nil {
			return client.EndTransaction(c.ctx, kgo.TryAbort)
		}
		if commit {
			*lines = append(*lines, linesFrom(records, nil)...)
		}
		return nil
	})
}

func line(r *kgo.Record) string { return fmt.Sprintf("%d %d %s\n", r.Partition, r.Offset, r.Value) }

func consumeWithFranz(c *cluster, group string) (func() string, func()) {
	client := c.client(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.AutoCommitInterval(200*time.Millisecond))
	p := &process{}
	stop := background(c.ctx, func(ctx context.Context, _ int) error {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { fmt.Fprint(&p.out, line(r)) })
		return nil
	})
	return p.out.String, func() {
		stop()
		check(errors.Join(client.CommitUncommittedOffsets(c.ctx), client.LeaveGroupContext(c.ctx)))
	}
}

func produceWithKcat(c *cluster) func() {
	p := c.start("kcat-producer", exec.Command("kcat", "-P", "-E", "-b", c.bootstrap, "-t", topic, "-K", ":",
		"-z", "lz4", "-X", "enable.idempotence=true"))
	stop := background(c.ctx, func(_ context.Context, i int) error {
		time.Sleep(2 * time.Millisecond)
		_, err := fmt.Fprintf(p.in, "%d:librdkafka-%s-%[1]d\n", i, c.name)
		return err
	})
	return func() { stop(); p.finish() }
}

func consumeWithKcat(c *cluster, group string) (func() string, func()) {
	p := c.start(group, exec.Command("kcat", "-G", group, "-u", "-q", "-E", "-b", c.bootstrap, "-f", `%p %o %s\n`,
		"-X", "isolation.level=read_committed", "-X", "auto.offset.reset=earliest", "-X", "check.crcs=true",
		"-X", "auto.commit.interval.ms=200", topic))
	return p.out.String, func() { check(p.Process.Signal(syscall.SIGTERM)); p.finish() }
}

// batches returns the stored batches of a partition, with their leader epochs zeroed.
func (c *cluster) batches(client *kgo.Client, partition int32) (all [][]byte) {
	t := must(kadm.NewClient(client).ListTopics(c.ctx, topic))[topic]
	for offset := int64(0); ; {
		req, p := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
		p.Partition, p.FetchOffset, p.PartitionMaxBytes = partition, offset, 8<<20
		req.Topics = []kmsg.FetchRequestTopic{{Topic: topic, TopicID: t.ID,
			Partitions: []kmsg.FetchRequestTopicPartition{p}}}
		got := must(req.RequestWith(c.ctx, client.Broker(int(t.Partitions[partition].Leader)))).Topics[0].Partitions[0]
		require(got.ErrorCode == 0, "%s: a fetch of partition %d has the error %d", c.name, partition, got.ErrorCode)
		if offset == got.HighWatermark {
			return all
		}
		for data := got.RecordBatches; len(data) >= 12 && len(data) >= 12+int(binary.BigEndian.Uint32(data[8:])); {
			batch := data[:12+binary.BigEndian.Uint32(data[8:])]
			clear(batch[12:16])
			offset = int64(binary.BigEndian.Uint64(batch)) + int64(binary.BigEndian.Uint32(batch[23:])) + 1
			all, data = append(all, batch), data[len(batch):]
		}
	}
}

// sameBytes checks that a promoted cluster has the source's batches, followed only by a reset marker.
func sameBytes(source, promoted *cluster) {
	count, theirs, ours := 0, source.client(), promoted.client()
	for p := range int32(partitions) {
		want, got := source.batches(theirs, p), promoted.batches(ours, p)
		require(len(got) == len(want)+1 && slices.EqualFunc(want, got[:len(want)], bytes.Equal),
			"partition %d differs: %s has %d batches, and %s has %d", p, source.name, len(want), promoted.name,
			len(got))
		count += len(want)
	}
	report("all %d batches have their original offsets and bytes, apart from the leader epoch", count)
}

// committed returns the records that a read_committed consumer gets.
func (c *cluster) committed(topic string) (records []*kgo.Record) {
	ctx, cancel := context.WithTimeout(c.ctx, patience)
	defer cancel()
	client := c.client(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer client.PurgeTopicsFromConsuming(topic)
	ends, left := must(kadm.NewClient(client).ListEndOffsets(ctx, topic)), map[int32]int64{}
	check(ends.Error())
	ends.Each(func(o kadm.ListedOffset) {
		if o.Offset > 0 {
			left[o.Partition] = o.Offset
		}
	})
	for len(left) > 0 {
		for _, r := range client.PollFetches(ctx).Records() {
			if !r.Attrs.IsControl() {
				records = append(records, r)
			}
			if r.Offset+1 >= left[r.Partition] {
				delete(left, r.Partition)
			}
		}
		require(ctx.Err() == nil, "%s: a consumer of %s has not reached the offsets %v", c.name, topic, left)
	}
	return records
}

// linesFrom returns the sorted lines of the records from some offsets on.
func linesFrom(records []*kgo.Record, from map[int32]kadm.OffsetResponse) (lines []string) {
	for _, r := range records {
		if r.Offset >= from[r.Partition].At {
			lines = append(lines, line(r))
		}
	}
	slices.Sort(lines)
	return lines
}

// reads checks that a group reads exactly some lines.
func (l library) reads(c *cluster, group string, want []string) {
	lines, stop := l.consume(c, group)
	c.await(fmt.Sprint(group, " has read ", len(want), " records"), func() bool {
		return strings.Count(lines(), "\n") >= len(want)
	})
	stop()
	got := slices.Sorted(strings.Lines(lines()))
	require(slices.Equal(got, want), "%s has read %d records, which differ from the %d expected", group, len(got),
		len(want))
}

// outage kills a node, and restarts it when the others have taken over.
func (c *cluster) outage(index int) {
	check(c.nodes[index].Kill())
	c.awaitBrokers(len(c.nodes) - 1)
	c.sleep(time.Second)
	c.restart(c.nodes[index])
	c.awaitBrokers(len(c.nodes))
	report("killed and restarted broker %d of the %s", index+1, c.name)
}

func underLoad(r *run, source *cluster, oldFormats bool) {
	all, target := libraries(r), r.odradek("target", 3, "mirror.sync.interval.ms=500")
	source.awaitBrokers(3)
	source.sh(fmt.Sprint("odradek topic create ", topic, " -p ", partitions))
	if oldFormats {
		source.sh(`odradek topic create v0 -c message.format.version=0.9.0
			odradek topic create v1 -c message.format.version=0.10.2
			for t in v0 v1; do for z in none gzip; do
				seq 100 | kcat -P -b $ODRADEK_BOOTSTRAP -t $t -z $z
			done; done`)
	}
	target.allow(source)
	target.sh("odradek mirror create source --topic '*'")
	var producers, consumers []func()
	for _, l := range all {
		lines, stop := l.consume(source, l.name)
		producers, consumers = append(producers, l.produce(source)), append(consumers, stop)
		r.await(l.name+" reads its own records", func() bool { return strings.Contains(lines(), l.name) })
	}
	source.outage(0)
	target.outage(0) // it runs the rounds
	for _, stop := range slices.Concat(consumers, []func(){func() { r.sleep(time.Second) }}, producers) {
		stop()
	}
	target.sh("odradek mirror promote source --source source.properties --idle 1s\n" +
		"odradek mirror verify --source source.properties")
	sameBytes(source, target)
	records, admin := source.committed(topic), kadm.NewClient(source.client())
	for _, l := range all {
		rest := linesFrom(records, must(admin.FetchOffsets(r.ctx, l.name))[topic])
		require(len(rest) > 0 && len(rest) < len(records), "%s has %d records left on the source", l.name, len(rest))
		l.reads(target, l.name, rest)
		l.reads(target, l.name+"-new", linesFrom(records, nil))
		report("%s reads the source's %d committed records, and its group resumes with exactly the last %d", l.name,
			len(records), len(rest))
	}
	if oldFormats {
		const read = `kcat -C -e -q -b $ODRADEK_BOOTSTRAP -t v0 -f '%o %s\n'
			kcat -C -e -q -b $ODRADEK_BOOTSTRAP -t v1 -f '%o %T %s\n'`
		got, want := target.sh(read), source.sh(read)
		require(got == want && strings.Count(got, "\n") == 400, "the old formats differ:\n%q\n%q", got, want)
		report("400 records in the formats v0 and v1 have their offsets, timestamps and values")
	}
	stop := all[0].produce(target)
	r.await("a transaction commits on the target", func() bool { return len(target.committed(topic)) > len(records) })
	stop()
}
