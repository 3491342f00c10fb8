package availability

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/harness"
)

// Worker is the franz-go client. The Java and librdkafka clients have the same arguments and output.
//
// A client runs one loop for each workload, or only the writes if it has no group. After each successful operation, it
// prints "done WORKLOAD NUMBER BEGAN ENDED", with Unix times in milliseconds. At the end of its input, it finishes its
// operations and exits. After a fatal error or a failed write, it exits with code 1.
var Worker = harness.Command{Name: "availability-worker", Run: runWorker,
	Usage: "BROKERS PARTITIONS INTERVAL-MS [GROUP TRANSACTIONAL-ID]"}

// The workloads. Each uses the topic of its name. A record's key is the client, and its value the operation's number.
const (
	writes       = "writes"       // sends one record to each partition, without waiting for earlier operations
	commits      = "commits"      // commits the number as the offset of partition 0, as a member of the group
	transactions = "transactions" // commits one record in each partition
)

var workloads = []string{writes, commits, transactions}

type worker struct {
	brokers                []string
	partitions, intervalMs int
	stopping               atomic.Bool
}

func runWorker(ctx context.Context, env *harness.Env) error {
	args, err := env.Parse(3, 5)
	if err != nil {
		return err
	}
	w := &worker{brokers: strings.Split(args[0], ",")}
	if err := harness.Numbers(args[1:3], &w.partitions, &w.intervalMs); err != nil {
		return err
	}
	var loops sync.WaitGroup
	loops.Go(func() { w.write(ctx) })
	if len(args) == 5 {
		loops.Go(func() { w.commit(ctx, args[3]) })
		loops.Go(func() { w.transact(ctx, args[4]) })
	}
	_, err = io.Copy(io.Discard, os.Stdin)
	w.stopping.Store(true)
	loops.Wait()
	return err
}

func exitOn(err error) {
	if err != nil {
		fmt.Println("fatal:", err)
		os.Exit(harness.ExitFailed)
	}
}

func (w *worker) connect(options ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append(options, kgo.SeedBrokers(w.brokers...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.WithLogger(retryLogger{}))...)
	exitOn(err)
	return cl
}

func (w *worker) repeat(workload string, operate func(number int, done func())) {
	for number := 0; !w.stopping.Load(); number++ {
		began := time.Now().UnixMilli()
		operate(number, func() { fmt.Println("done", workload, number, began, time.Now().UnixMilli()) })
		time.Sleep(time.Duration(w.intervalMs) * time.Millisecond)
	}
}

func (w *worker) records(topic string, number int) (records []*kgo.Record) {
	for p := range int32(w.partitions) {
		records = append(records,
			&kgo.Record{Topic: topic, Partition: p, Key: []byte("franz-go"), Value: []byte(strconv.Itoa(number))})
	}
	return records
}

func (w *worker) write(ctx context.Context) {
	cl := w.connect()
	w.repeat(writes, func(number int, done func()) {
		var acknowledged atomic.Int64
		for _, r := range w.records(writes, number) {
			cl.Produce(ctx, r, func(_ *kgo.Record, err error) {
				exitOn(err)
				if acknowledged.Add(1) == int64(w.partitions) {
					done()
				}
			})
		}
	})
	exitOn(cl.Flush(ctx))
}

func (w *worker) commit(ctx context.Context, group string) {
	cl := w.connect(kgo.ConsumerGroup(group), kgo.ConsumeTopics(commits), kgo.DisableAutoCommit())
	w.repeat(commits, func(number int, done func()) {
		if _, generation := cl.GroupMetadata(); generation <= 0 {
			return
		}
		consumed := &kgo.Record{Topic: commits, Offset: int64(number) - 1, LeaderEpoch: -1}
		if err := cl.CommitRecords(ctx, consumed); err != nil {
			fmt.Println("commit failed:", err)
			return
		}
		done()
	})
}

func (w *worker) transact(ctx context.Context, id string) {
	cl := w.connect(kgo.TransactionalID(id))
	w.repeat(transactions, func(number int, done func()) {
		exitOn(cl.BeginTransaction())
		err := cl.ProduceSync(ctx, w.records(transactions, number)...).FirstErr()
		if err == nil {
			err = cl.EndTransaction(ctx, kgo.TryCommit)
		}
		if err != nil {
			fmt.Println("aborting:", err)
			exitOn(cl.EndTransaction(ctx, kgo.TryAbort))
			return
		}
		done()
	})
}

// retryLogger adds the Produce responses with errors to franz-go's INFO messages.
type retryLogger struct{}

func (retryLogger) Level() kgo.LogLevel { return kgo.LogLevelDebug }

func (retryLogger) Log(level kgo.LogLevel, message string, pairs ...any) {
	if level <= kgo.LogLevelInfo || message == "produced" && strings.Contains(fmt.Sprint(pairs...), "@") {
		fmt.Println(time.Now().UnixMilli(), message, pairs)
	}
}
