// Package powerloss checks durability. It copies the disk image of a running node, which captures the state after a
// power failure, and verifies that the copy has every acknowledged record. Start reading at run.
package powerloss

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/testkit/testcluster"
)

const topic = "written"

// acked holds the number of acknowledged records in each partition. Record n has offset n, because each partition has
// one producer with one record in flight.
type acked struct {
	mu   sync.Mutex
	upTo []int64
}

func (a *acked) copy() []int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return append([]int64(nil), a.upTo...)
}

func run(binary, dir, fs string, partitions, rounds int) error {
	home := filepath.Join(dir, "disk", "node")
	if err := os.Mkdir(home, 0o755); err != nil {
		return err
	}
	n, err := brokers.StartOdradek(binary, home, nil)
	if err != nil {
		return err
	}
	defer n.End()
	admin, err := kgo.NewClient(kgo.SeedBrokers(n.Address))
	if err != nil {
		return err
	}
	defer admin.Close()
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	if _, err := kadm.NewClient(admin).CreateTopic(ctx, int32(partitions), 1, nil, topic); err != nil {
		return err
	}
	a := &acked{upTo: make([]int64, partitions)}
	failed := make(chan error, partitions)
	for p := range partitions {
		go func() { failed <- write(ctx, n.Address, int32(p), a) }()
	}
	for round := range rounds {
		select {
		case err := <-failed:
			return fmt.Errorf("a producer: %w", err)
		case <-time.After(2 * time.Second):
		}
		if err := checkCopy(binary, dir, fs, a, round); err != nil {
			return fmt.Errorf("copy %d: %w", round+1, err)
		}
	}
	return nil
}

func write(ctx context.Context, address string, partition int32, a *acked) error {
	c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		return err
	}
	defer c.Close()
	for i := int64(0); ; i++ {
		r, err := c.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition, Value: value(partition, i)}).First()
		if err != nil {
			return err
		}
		if r.Offset != i {
			return fmt.Errorf("record %d of partition %d has offset %d", i, partition, r.Offset)
		}
		a.mu.Lock()
		a.upTo[partition] = i + 1
		a.mu.Unlock()
	}
}

// value returns a record's value. Some are large, so that their commits use asynchronous I/O.
func value(partition int32, i int64) []byte {
	size := 200
	if partition == 0 && i%4 == 0 {
		size = 40 << 10
	}
	return fmt.Appendf(nil, "%d/%d %s", partition, i, strings.Repeat("x", size))
}

// checkCopy copies the disk image, recovers a node from the copy, and compares its records with the acknowledged ones.
func checkCopy(binary, dir, fs string, a *acked, round int) error {
	acknowledged := a.copy()
	image, at := filepath.Join(dir, "copy.img"), filepath.Join(dir, "copy")
	options := map[string]string{"ext4": "loop", "xfs": "loop,nouuid"}[fs] // the copy has the UUID of the original
	if err := commands([]string{"cp", "--reflink=always", filepath.Join(dir, "disk.img"), image},
		[]string{"mount", "-o", options, image, at}); err != nil {
		return err
	}
	defer func() {
		for range 50 { // the kernel releases a process's files some time after it exits
			if commands([]string{"umount", at}) == nil {
				break
			}
			time.Sleep(100 * time.Millisecond)
		}
		_ = os.Remove(image)
	}()
	if round%2 == 1 {
		if err := testcluster.Recover(context.Background(), binary, filepath.Join(at, "node", "data")); err != nil {
			return err
		}
	}
	n, err := brokers.StartOdradek(binary, filepath.Join(at, "node"), nil)
	if err != nil {
		return err
	}
	defer n.End()
	c, err := kgo.NewClient(kgo.SeedBrokers(n.Address), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	sum, left := int64(0), 0
	for _, end := range acknowledged {
		if sum += end; end > 0 {
			left++
		}
	}
	var errs error
	for next := make([]int64, len(acknowledged)); left > 0 && errs == nil; {
		fetches := c.PollFetches(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("%d partitions lack acknowledged records: they end at %v, want %v", left, next,
				acknowledged)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if r.Offset != next[r.Partition] || string(r.Value) != string(value(r.Partition, r.Offset)) {
				errs = errors.Join(errs, fmt.Errorf("partition %d: offset %d, after %d records, has the value %.40q",
					r.Partition, r.Offset, next[r.Partition], r.Value))
			}
			if next[r.Partition]++; next[r.Partition] == acknowledged[r.Partition] {
				left--
			}
		})
	}
	if errs != nil {
		return errs
	}
	fmt.Printf("copy %d: all of %d acknowledged records are there\n", round+1, sum)
	return nil
}

func commands(lines ...[]string) error {
	for _, line := range lines {
		if out, err := exec.Command(line[0], line[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", strings.Join(line, " "), err, out)
		}
	}
	return nil
}
