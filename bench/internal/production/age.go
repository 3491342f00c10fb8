package production

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
)

// MinAge is the shortest run in which all retention times pass several times.
const MinAge = 9 * time.Minute

// ageSettings shorten the retention times from days to a minute or less.
var ageSettings = []string{
	"producer.id.expiration.ms=30000", "producer.id.expiration.check.interval.ms=5000",
	"transactional.id.expiration.ms=30000", "transaction.remove.expired.transaction.cleanup.interval.ms=5000",
	"offsets.retention.minutes=1", "offsets.retention.check.interval.ms=5000",
	"log.retention.ms=30000", "log.roll.ms=30000", "log.cleaner.delete.retention.ms=10000",
	"log.segment.delete.delay.ms=1000", "metadata.log.segment.ms=30000", "metadata.max.retention.ms=30000",
	"metadata.log.max.snapshot.interval.ms=30000",
}

// Trend holds the samples of one figure, one for each round of churn.
type Trend struct {
	Name    string
	Noise   float64 // a smaller increase does not count
	Samples []float64
}

// Medians returns the median of each third of the samples.
func (t *Trend) Medians() (medians [3]float64) {
	for i := range medians {
		third := slices.Sorted(slices.Values(t.Samples[i*len(t.Samples)/3 : (i+1)*len(t.Samples)/3]))
		medians[i] = third[len(third)/2]
	}
	return medians
}

// Grows reports whether the figure has risen in both halves of the run, and by over a tenth in the second.
func (t *Trend) Grows() bool {
	m := t.Medians()
	return m[1] > m[0] && m[2]-m[1] > max(m[1]/10, t.Noise)
}

// Age runs a cluster under churn, and kills nodes 2 and 3 in turn. It returns the trends of node 1, which keeps
// running, and of the recoveries.
func Age(ctx context.Context, p Plan, length time.Duration) (trends []Trend, err error) {
	p.Settings = slices.Concat(ageSettings, p.Settings)
	err = withSite(ctx, &p, func(ctx context.Context, s *site) error {
		if err := s.populate(ctx); err != nil {
			return err
		}
		for round, end := 0, time.Now().Add(length); round < 9 || time.Now().Before(end); round++ {
			// A fixed pace keeps the amount of live state independent of the machine's speed.
			next, victim := time.Now().Add(45*time.Second), s.nodes[1+round%2]
			if err := s.churn(ctx, round); err != nil {
				return fmt.Errorf("round %d: %w", round, err)
			}
			if err := s.crash(ctx, victim); err != nil {
				return fmt.Errorf("round %d: %w", round, err)
			}
			read := float64(victim.totalRead() - victim.readBytes)
			sleep(ctx, time.Until(next))
			samples, err := s.nodes[0].sample(ctx)
			if err != nil {
				return err
			}
			samples = append(samples, Trend{"bytes read by a recovery", 4 << 20, []float64{read}})
			for i := range trends {
				samples[i].Samples = append(trends[i].Samples, samples[i].Samples...)
			}
			trends = samples
			fmt.Fprintf(p.Progress, "round %d: %.0f %s\n", round, trends[0].Samples[round], trends[0].Name)
		}
		return nil
	})
	return trends, err
}

// churn creates and abandons topics, ACLs, connections, groups, producers and transactional IDs, all with new names.
func (s *site) churn(ctx context.Context, round int) error {
	var members []*member
	for i := range s.Groups {
		members = append(members, s.join(fmt.Sprintf("round-%d-%d", round, i), topicNames(0, 1)))
	}
	return inOrder(func() error { return s.changeTopic(ctx, fmt.Sprint("round", round)) },
		func() error { return s.changeACLs(ctx) },
		func() error { return s.reconnect(ctx) },
		func() error { return s.deploy(ctx) },
		func() error {
			return each(ctx, len(members), func(ctx context.Context, i int) error {
				return errors.Join(members[i].leave(ctx), s.transact(ctx, members[i].group, i),
					s.fill(ctx, []string{topicName(i % s.Topics)}, s.Partitions, 1, 200))
			})
		})
}

// transact commits or aborts a transaction.
func (s *site) transact(ctx context.Context, id string, i int) error {
	return s.withClient(id, func(client *clientlib.Client) error {
		p, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: id})
		if err != nil {
			return err
		}
		txn, err := p.Begin(ctx)
		if err != nil {
			return err
		}
		m := &clientlib.Message{Topic: topicName(i % s.Topics), Key: []byte(id)}
		if err := errors.Join(txn.Produce(ctx, m, nil), p.Flush(ctx)); err != nil || i%4 == 0 {
			return errors.Join(err, txn.Abort(ctx))
		}
		return txn.Commit(ctx)
	})
}

// sample returns one sample of each figure of a node.
func (n *node) sample(ctx context.Context) (samples []Trend, err error) {
	var page string
	// The second collection also empties the pools of buffers.
	for _, path := range []string{"/debug/pprof/heap?gc=1", "/debug/pprof/heap?gc=1", "/metrics/detail"} {
		if _, page, err = n.Get(ctx, path); err != nil {
			return nil, err
		}
	}
	add := func(name string, noise, value float64) {
		samples = append(samples, Trend{name, noise, []float64{value}})
	}
	for _, metric := range []Trend{{Name: "go_memstats_heap_alloc_bytes", Noise: 2 << 20},
		{Name: "go_memstats_heap_objects", Noise: 5000}, {Name: "go_goroutines", Noise: 10},
		{Name: "process_open_fds", Noise: 100}, {Name: "odradek_producer_ids", Noise: 2000}} {
		var value float64
		_, line, _ := strings.Cut(page, "\n"+metric.Name+" ")
		if _, err := fmt.Sscan(line, &value); err != nil {
			return nil, fmt.Errorf("node %d lacks the metric %s", n.ID, metric.Name)
		}
		add(metric.Name, metric.Noise, value)
	}
	add("lines of metrics", 100, float64(strings.Count(page, "\n")))
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", n.PID()))
	add("memory maps", 20, float64(strings.Count(string(maps), "\n")))
	var files, size float64
	_ = filepath.WalkDir(n.Data, func(path string, _ fs.DirEntry, _ error) error { // files come and go meanwhile
		files++
		// Only partitions count, because the journal and the flight recorder take longer to reach their fixed limits.
		if info, err := os.Stat(path); err == nil && partitionDir.MatchString(filepath.Dir(path)) {
			size += float64(info.Size())
		}
		return nil
	})
	add("files", 200, files)
	add("bytes in partition directories", 2<<20, size)
	return samples, err
}

var partitionDir = regexp.MustCompile(`-\d+(\.[^/]*)?$`)
