// Package failover kills partition leaders under load and measures the failover time.
package failover

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
)

const (
	topic = "failover"
	// healTime bounds how long a killed node may take to be in sync again, and the start of all.
	healTime = 5 * time.Minute
	// failTime bounds a failover: far above what is demanded, so that a bad one is measured too.
	failTime = 2 * time.Minute
)

// What is demanded (issue 9, decision 8).
const (
	fenceLimit = 500 * time.Millisecond // from the fencing record's commit to the acknowledgement, in 99 of 100
	killLimit  = 2 * time.Second        // from the kill, the median
)

// trial is a cluster, its clients and what was measured.
type trial struct {
	binary  string
	cluster *brokers.Cluster
	client  *kgo.Client // looks, and elects
	load    *load
	figures figures
}

// run reports whether every demand was met.
func run(ctx context.Context, binary, dir string, kills, rate int, f figures) (bool, error) {
	partitions := f.partitions
	var err error
	t := &trial{binary: binary, figures: f}
	t.cluster, err = brokers.StartCluster(binary, dir, brokers.Loopback(3, dir), nil)
	defer t.cluster.End()
	if err != nil {
		return false, err
	}
	if t.client, err = kgo.NewClient(kgo.SeedBrokers(t.cluster.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond)); err != nil {
		return false, err
	}
	defer t.client.Close()
	if err := t.create(ctx, int32(partitions)); err != nil {
		return false, err
	}
	if t.load, err = startLoad(t.cluster.Bootstrap(), int32(partitions), rate); err != nil {
		return false, err
	}
	if err = t.warm(ctx, int32(partitions)); err != nil {
		return false, err
	}
	for i := range kills {
		if err = t.killOne(ctx, i); err != nil {
			break
		}
	}
	sent, failed := t.load.stop()
	if err != nil {
		return false, fmt.Errorf("%w\n%s", err, t.said())
	}
	there, err := t.count(ctx)
	if err != nil {
		return false, err
	}
	t.cluster.End() // a running node can delete a file between the listing and the read, and dump then fails
	for _, m := range t.cluster.Nodes {
		if err := t.fences(ctx, filepath.Join(m.Place.Data, "__cluster_metadata-0")); err != nil {
			return false, fmt.Errorf("%s: %w", m.Name, err)
		}
	}
	return t.figures.print(os.Stdout, sent, failed, there), nil
}

func (t *trial) said() string {
	out := ""
	for _, m := range t.cluster.Nodes {
		out += m.Name + ":\n" + m.Tail() + "\n"
	}
	return out
}

// warm waits until every partition was written to.
func (t *trial) warm(ctx context.Context, partitions int32) error {
	ctx, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	begun, all := time.Now(), make([]int32, partitions)
	for i := range all {
		all[i] = int32(i)
	}
	first, last, err := t.load.after(ctx, begun, all)
	if err == nil {
		fmt.Printf("%d partitions: first written to after %d ms, all after %d ms\n", partitions, first.Sub(begun).Milliseconds(), last.Sub(begun).Milliseconds())
	}
	return err
}

// create makes the topic, once three brokers are there to hold it.
func (t *trial) create(ctx context.Context, partitions int32) error {
	ctx, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	admin := kadm.NewClient(t.client)
	for {
		made, err := admin.CreateTopic(ctx, partitions, 3, nil, topic)
		if err == nil && made.Err == nil {
			break
		}
		if ctx.Err() != nil {
			return fmt.Errorf("the topic cannot be made: %w %w", err, made.Err)
		}
		time.Sleep(50 * time.Millisecond)
	}
	_, err := t.cluster.AwaitInSync(ctx, t.client, topic)
	return err
}

// count is how many records lie in the topic.
func (t *trial) count(ctx context.Context) (n int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	if _, err := t.cluster.AwaitInSync(ctx, t.client, topic); err != nil {
		return 0, err
	}
	ends, err := kadm.NewClient(t.client).ListEndOffsets(ctx, topic)
	if err == nil {
		err = ends.Error()
	}
	ends.Each(func(o kadm.ListedOffset) { n += o.Offset })
	return n, err
}
