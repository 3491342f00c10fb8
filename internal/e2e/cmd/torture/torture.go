//go:build cgo

package torture

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/config"
	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/histories"
)

const (
	haveCgo    = true
	partitions = 6
)

// torture is a cluster, what is done to it, and what was counted.
type torture struct {
	binary, dir string
	net         *network
	cluster     *brokers.Cluster
	client      *kgo.Client // looks
	drawn       int
	done        map[string]int // faults
	fell        int            // nodes that a full disk ended

	rounds, produces, acked, reads int
	groupReads, commits            int
	passed                         int // records, by the chains
	withdrawn                      int // idempotent producers that began another epoch by themselves, one a round
}

func run(ctx context.Context, binary, dir, tag, subnet string, lasts, round time.Duration) (err error) {
	t := &torture{binary: binary, dir: dir, done: map[string]int{}}
	t.net, err = newNetwork(tag, subnet, dir)
	defer t.net.end()
	if err != nil {
		return err
	}
	t.cluster, err = brokers.StartCluster(binary, dir, t.net.places, map[string]string{"min.insync.replicas": "2", "default.replication.factor": "3", "group.initial.rebalance.delay.ms": "200"})
	defer t.cluster.End()
	if err != nil {
		return err
	}
	if t.client, err = kgo.NewClient(kgo.SeedBrokers(t.cluster.Bootstrap()...), kgo.MetadataMinAge(10*time.Millisecond)); err != nil {
		return err
	}
	defer t.client.Close()
	for until := time.Now().Add(lasts); time.Now().Before(until) && ctx.Err() == nil; {
		if err := t.round(ctx, min(round, time.Until(until))); err != nil {
			return fmt.Errorf("%s\n%w", t.said(), err)
		}
	}
	t.print()
	return context.Cause(ctx)
}

func (t *torture) said() string {
	out := ""
	for _, m := range t.cluster.Nodes {
		out += m.Name + ":\n" + m.Tail() + "\n"
	}
	return out
}

// round has all clients work on a new topic while faults are made, lets the cluster heal, reads everything and has it judged.
func (t *torture) round(ctx context.Context, lasts time.Duration) error {
	t.rounds++
	r := &histories.Recorder{Topic: fmt.Sprintf("torture-%d", t.rounds), Partitions: partitions, Start: time.Now(), Pace: 5 * time.Millisecond, Drain: healTime}
	chain := histories.NewChain(r.Topic)
	for _, topic := range []string{chain.From, chain.To} {
		if err := t.create(ctx, topic); err != nil {
			return err
		}
	}
	ourProducer, ourConsumer := histories.Ours()
	producers, consumers := append(histories.Producers(-1), ourProducer), append(histories.Consumers(), ourConsumer)
	group := histories.NewGroupChecker(r.Topic + "-readers")
	consumers = append(append(consumers, group.Members()...), chain.Members()...)
	told, err := r.Work(ctx, strings.Join(t.cluster.Bootstrap(), ","), producers, consumers, func(ctx context.Context) error {
		faulty, cancel := context.WithTimeout(ctx, lasts)
		defer cancel()
		return t.disturb(faulty, r.Topic)
	})
	if err != nil {
		return errors.Join(told, err, r.Write(filepath.Join(t.dir, r.Topic+".jsonl")))
	}
	err = group.Finish(ctx, strings.Join(t.cluster.Bootstrap(), ","), r)
	reads, commits, assigned := group.Counts()
	t.groupReads, t.commits = t.groupReads+reads, t.commits+commits
	fmt.Printf("round %d: members of a group read %d records, were assigned a partition %d times, and had %d commits acknowledged\n", t.rounds, reads, assigned, commits)
	err = errors.Join(err, chain.Finish(ctx, strings.Join(t.cluster.Bootstrap(), ","), r))
	passed, lives := chain.Counts()
	t.passed += passed
	fmt.Printf("round %d: a chain passed %d records on in transactions, by %d members one after the other\n", t.rounds, passed, lives)
	return errors.Join(told, err, t.judge(r))
}

func (t *torture) create(ctx context.Context, topic string) error {
	ctx, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	for {
		made, err := kadm.NewClient(t.client).CreateTopic(ctx, partitions, 3, nil, topic)
		if err = errors.Join(err, made.Err); err == nil {
			break
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%s cannot be made: %w", topic, err)
		}
		time.Sleep(50 * time.Millisecond)
	}
	for kadm.NewClient(t.client).FindGroupCoordinators(ctx, topic).Error() != nil && ctx.Err() == nil { // the first one makes the topic of the groups
		time.Sleep(50 * time.Millisecond)
	}
	_, err := t.cluster.AwaitInSync(ctx, t.client, topic, config.GroupsTopic)
	return err
}

// judge writes the history down, compares it, and has odradek check judge it. A good one is removed.
func (t *torture) judge(r *histories.Recorder) error {
	path := filepath.Join(t.dir, r.Topic+".jsonl")
	if err := r.Write(path); err != nil {
		return err
	}
	produces, acked, reads := r.Counts()
	t.produces, t.acked, t.reads = t.produces+produces, t.acked+acked, t.reads+reads
	err := r.Compare()
	out, checked := exec.Command(t.binary, "check", "--html", filepath.Join(t.dir, r.Topic), path).CombinedOutput()
	fmt.Printf("round %d: %d produces, %d acknowledged, %d reads; %s", t.rounds, produces, acked, reads, out)
	fmt.Print(r.Remarks())
	t.withdrawn += len(r.Withdrawn())
	if checked != nil {
		err = errors.Join(err, fmt.Errorf("odradek check: %w", checked))
	}
	if err != nil {
		return err
	}
	return os.Remove(path)
}

func (t *torture) print() {
	sum := 0
	fmt.Println()
	for _, name := range slices.Sorted(maps.Keys(t.done)) {
		fmt.Printf("%-40s %4d\n", name, t.done[name])
		sum += t.done[name]
	}
	fmt.Printf("%d rounds, %d faults; %d produces, %d acknowledged, %d reads; nodes that a full disk ended: %d; producers that began another epoch by themselves: %d; a group read %d records and committed %d times; chains passed on %d records, each once; nothing acknowledged is lost or, as promised, doubled\n",
		t.rounds, sum, t.produces, t.acked, t.reads, t.fell, t.withdrawn, t.groupReads, t.commits, t.passed)
}
