package comparison

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/bench/clouddisk"
	"odradek/bench/kafka"
	"odradek/bench/measure"
	"odradek/bench/report"
	"odradek/bench/run"
	"odradek/bench/target"
	"odradek/internal/testkit/testcluster"
)

// Arena is where brokers are raced: each is started once, warmed, and held still (SIGSTOP) while another is measured.
type Arena struct {
	Binary    string // of Odradek
	Earlier   string // the binary of that side
	Classpath string // of Kafka
	Rdkafka   string // rdkafka_performance; empty: not here
	Producers string // directory that scripts/bench-producers filled
	Dir       string // on the disk to measure
	Plan      Plan
	Cells     []*Cell // that will be run: brokers are warmed with their loads
	Says      io.Writer
	Only      Side      // is run; empty: both
	Until     time.Time // no cell is begun later; zero: all are
	Profiles  string    // directory for CPU profiles of Odradek; empty: none. Set by Profile

	// NativeWarm lowers the time limit for the warm-up of brokers without a JIT compiler; 0: it does not.
	NativeWarm time.Duration

	// kept holds the topics that last for all rounds of a cell.
	kept map[Entrant]*stage
	// unstable holds the clusters whose latest warm-up reached its time limit.
	unstable map[team]bool

	teams map[team]*standing
	stays map[string]bool // folders that have not left the disk

	warmed  *Warmup // that the current run had to wait for
	warming bool    // the current run is part of a warm-up

	kafka      target.KafkaHost
	producers  map[string]*producer
	cloud      *clouddisk.Disk
	cloudSpeed *clouddisk.Speed
	memory     *measure.Reserve
	reported   bool // free page reporting has ended, and only runs with a fixed rate have followed
	machine    measure.Machine
	calibrated time.Time
}

// standing is a team that was started.
type standing struct {
	broker     held
	held       bool
	tlsAddress string
}

// held is a target that can be stopped where it is.
type held interface {
	target.Target
	Hold() error
	Release() error
}

// Settings that differ from Kafka's defaults, and why: retention must be seen at work; deleted topics must leave the disk before the next run, which they do at once
// with Odradek; and a broker that was held must not be taken for a dead one. The last is not set where starts and recoveries are measured.
const (
	common    = "log.retention.check.interval.ms=5000"
	kafkaOnly = "log.segment.delete.delay.ms=100 log.initial.task.delay.ms=1000"
	forHeld   = "broker.session.timeout.ms=3600000"
)

// Settings are those of brokers that are held, to be told; the last one is Kafka's alone.
func Settings() []string { return []string{common, forHeld, kafkaOnly} }

// broker describes one that is not started yet, on an empty directory.
func (a *Arena) broker(
	which team, set []string, place testcluster.Place, voters []testcluster.Place,
) (target.Broker, error) {
	side := which.side
	dir, err := os.MkdirTemp(a.disk(which), string(side)+"-")
	if err != nil {
		return nil, err
	}
	set = append([]string{common}, set...)
	if side == Kafka {
		return target.NewKafka(a.Classpath, dir, append(set, strings.Fields(kafkaOnly)...), place, voters), nil
	}
	if side == Earlier {
		return target.NewMember(a.Earlier, dir, set, place, voters), nil
	}
	return target.NewMember(a.Binary, dir, set, place, voters), nil
}

// on returns a team's brokers, started, warmed and going; all others are held.
func (a *Arena) on(ctx context.Context, which team) (_ target.Target, err error) {
	if err := errors.Join(a.hold(which), a.provideMemory()); err != nil {
		return nil, err
	}
	s, started := a.teams[which]
	if !started {
		if s, err = a.newTeam(which); err != nil {
			return nil, err
		}
		if a.teams == nil {
			a.teams = map[team]*standing{}
		}
		a.teams[which] = s
	}
	if s.held {
		s.held, err = false, s.broker.Release()
	}
	if err == nil {
		err = a.awake(ctx, s.broker, which.nodes)
	}
	if err == nil && !started {
		a.warmed, err = a.warm(ctx, which, s.broker)
	}
	if err != nil {
		delete(a.teams, which) // the next run starts new brokers
		return nil, errors.Join(err, s.broker.Close())
	}
	return s.broker, nil
}

// awakeMax bounds how long a cluster takes to find together again after it was held.
const awakeMax = 60 * time.Second

func (a *Arena) awake(ctx context.Context, b target.Target, nodes int) error {
	addresses, err := b.Bootstrap(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}
	return kafka.AwaitBrokers(ctx, addresses, max(1, nodes), awakeMax)
}

// hold holds all teams but one.
func (a *Arena) hold(but team) error {
	var errs []error
	for t, s := range a.teams { // any order: each is stopped by itself
		if t == but || s.held {
			continue
		}
		s.held = true
		errs = append(errs, s.broker.Hold())
	}
	return errors.Join(errs...)
}

// alone holds all teams: what follows starts brokers of its own.
func (a *Arena) alone() error { return errors.Join(a.hold(team{}), a.provideMemory()) }

// Close ends all.
func (a *Arena) Close() error {
	var errs []error
	for _, s := range a.teams { // any order: each ends by itself
		errs = append(errs, s.broker.Close())
	}
	errs = append(errs, a.kafka.Close())
	for _, p := range a.producers {
		errs = append(errs, p.Close())
	}
	if a.cloud != nil {
		errs = append(errs, a.cloud.Close())
	}
	if a.memory != nil {
		errs = append(errs, a.memory.Free())
	}
	return errors.Join(errs...)
}

func (a *Arena) loadPlan(nodes int, warmup, length time.Duration) run.Plan {
	return run.Plan{Warmup: warmup, Length: length, Seed: a.Plan.Seed, Workers: 1, Replicas: max(1, nodes)}
}

// load runs a cell of the generator.
func (a *Arena) load(ctx context.Context, c *Cell, e Entrant) (_ Values, err error) {
	b, err := a.on(ctx, c.team(e))
	if err != nil {
		return nil, err
	}
	if c.Pinned {
		apart, err := measure.Apart(b.Process())
		if err != nil {
			return nil, err
		}
		defer func() { err = errors.Join(err, apart()) }()
	}
	o := &run.Options{Target: b, Plan: a.loadPlan(c.Nodes, a.Plan.Warmup, a.length(c)), Scratch: a.Dir, Configs: e.Configs()}
	o.Uncalibrated, o.Loading = true, func() { a.awaitPageReporting(ctx, c) }
	onDisk := a.timeUntilOnDisk(c, o)
	var profile func()
	o.Measuring = func() { profile = beside(func() { a.profiled(b, c, e, a.length(c)) }) }
	r := run.One(ctx, o, *c.Load, 0)
	if profile != nil {
		profile()
	}
	if r.Error != "" {
		return nil, errors.New(r.Error)
	}
	values, err := report.Values(r)
	if err == nil {
		err = onDisk(r, values)
	}
	return values, errors.Join(err, a.cleanUp(c.team(e), b))
}

// cleanUp completes the deletion of a run's topic, so that the next run does not wait for the file system's journal.
func (a *Arena) cleanUp(which team, b target.Target) error {
	a.settle(b)
	if a.warming {
		return nil
	}
	return measure.SyncDisk(a.disk(which))
}

// settleMax bounds the wait for the files of a deleted topic to leave the disk.
const settleMax = 15 * time.Second

// settle waits until the folders of topics that were made for runs are gone from the disk of these brokers, so that their dirty pages are not written during the next
// run. Brokers remove them some time after they have answered, and not while they are held: so this must be over before. What does not go is not waited for again.
func (a *Arena) settle(b target.Target) {
	brokers := members(b)
	var left []string
	for deadline := time.Now().Add(settleMax); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		left = nil
		for _, b := range brokers {
			if with, ok := b.(interface{ Data() string }); ok {
				left = slices.Concat(left, madeForRuns(with.Data()), unlinkedSegments(b.Process()))
			}
		}
		left = slices.DeleteFunc(left, func(name string) bool { return a.stays[name] })
		if len(left) == 0 {
			return
		}
	}
	if a.stays == nil {
		a.stays = map[string]bool{}
	}
	for _, name := range left {
		a.stays[name] = true
	}
}

// madeForRuns are the folders of partitions of topics that runs have made, by the beginnings of their names.
func madeForRuns(data string) (out []string) {
	for _, prefix := range []string{"race-", "bench-"} {
		found, _ := filepath.Glob(filepath.Join(data, prefix+"*"))
		out = append(out, found...)
	}
	return out
}
