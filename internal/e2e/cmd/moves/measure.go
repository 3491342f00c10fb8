package moves

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"odradek/bench/measure"
	"odradek/clientlib"
	"odradek/internal/e2e/brokers"
)

// Parameters of the latency measurement. A drain copies 9 partitions of coldMiB each, and the partitions that producers
// write to.
const (
	partitions  = 12
	coldMiB     = 64
	throttleMiB = 12
	hotRate     = 500 // records of 1 KiB per second
	warmTime    = 10 * time.Second
	killAfter   = 2 * time.Second // into a drain, so that its copies have started
	rounds      = 3
	calmRounds  = 15 // without a kill, machine noise dominates the tail, so more rounds are needed
)

// latencyPart measures the effect of a default drain on produce latency.
func latencyPart(r *run) {
	m := r.stage(false).compare(calmRounds, false)
	m.print("")
	goal("p99 with a drain ÷ with none", m.ratio(), "≤", 1.3)
}

// floorPart measures the latency with a plain file copy of the same size, and with an unthrottled drain.
func floorPart(r *run) {
	s := r.stage(false)
	long := s.drain("", false).took
	floor := s.compareWith(calmRounds, false, func() phase { return s.plainCopy(long) })
	floor.without.print("nothing", calmRounds)
	floor.with.print("a plain copy", calmRounds)
	fmt.Printf("  %-60s %6.2f\n", "p99 with a plain copy of as many bytes ÷ with none", floor.ratio())
	var lifted phase
	for range rounds {
		lifted.add(s.drain(" --throttle off", false))
	}
	lifted.print("drain --throttle off", rounds)
}

// killPart measures the effect of a drain while another broker is killed.
func killPart(r *run) {
	m := r.stage(false).compare(rounds, true)
	m.print(", a kill")
	goal("p99 with a drain and a kill ÷ with the kill alone", m.ratio(), "≤", 1.3)
}

// comparePart runs that measurement once on Odradek and once on Kafka, which does not fsync.
func comparePart(r *run) {
	flags := brokers.JavaFlags
	// These are the flags of Kafka's start script.
	brokers.JavaFlags = []string{"-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"}
	defer func() { brokers.JavaFlags = flags }()
	once := func(kafka bool) comparison {
		s := r.stage(kafka)
		defer s.close()
		m := s.compare(1, true)
		m.print(", a kill")
		return m
	}
	ours, kafka := once(false), once(true)
	goal("p99 with a drain and a kill ÷ Kafka's", ours.with.ms(99)/kafka.with.ms(99), "≤", 0.5)
}

// throttlePart measures how closely a drain follows its throttle.
func throttlePart(r *run) {
	s := r.stage(false)
	// At 1 MiB per second, a plan's duration in seconds equals the MiB of its busiest broker.
	busiest := planOf(s.odradek("broker drain 4 --dry-run --throttle 1MB -o json").wantExit(0)).Seconds
	seen := s.drain(fmt.Sprintf(" --throttle %dMB", throttleMiB), false)
	seen.print(fmt.Sprintf("drain --throttle %dMB", throttleMiB), 1)
	goal("time of a drain ÷ (bytes ÷ throttle)", seen.took.Seconds()*throttleMiB/float64(busiest), "≤", 1.1)
}

func goal(what string, ratio float64, relation string, limit float64) {
	verdict := "MISSED"
	if relation == "≤" && ratio <= limit || relation == "≥" && ratio >= limit {
		verdict = "met"
	}
	fmt.Printf("  %-60s %6.2f   goal %s %.1f: %s\n", what, ratio, relation, limit, verdict)
}

func (p *phase) print(name string, times int) {
	fmt.Printf("  %-28s p50 %7.1f ms   p99 %7.1f ms   longest %7.1f ms   %d × %.1f s\n", name, p.ms(50), p.ms(99),
		p.ms(100), times, p.took.Seconds()/float64(times))
}

// stage is a cluster of four nodes with data and a running producer.
type stage struct {
	*cluster
	load *producer
}

func (r *run) stage(kafka bool) *stage {
	c, name := r.cluster(layout{kafka: kafka, nodes: 4, voters: []int32{1}}), "Odradek"
	if kafka {
		name = "Apache Kafka"
	}
	fmt.Printf("  4 nodes of %s; %d records a second with acks=all; %d MiB on the drained broker\n", name, hotRate,
		partitions*3/4*coldMiB)
	c.create("cold", striped(partitions, 3, 1, 2, 3, 4))
	c.create("hot", striped(partitions, 3, 1, 2, 3, 4), "min.insync.replicas=2")
	c.fill("cold", 512, slices.Repeat([]int{coldMiB << 10}, partitions)...)
	s := &stage{c, c.producer()}
	time.Sleep(warmTime)
	return s
}

func (s *stage) close() {
	s.load.stop()
	s.end()
	check(os.RemoveAll(s.dir))
}

// comparison holds the produce latencies during drains, and during equally long periods without.
type comparison struct {
	with, without phase
	times         int
	ratios        []float64 // the p99 ratio of each round
}

// ratio returns the median over the rounds. If all samples were pooled, the worst minute would dominate.
func (m *comparison) ratio() float64 {
	of := measure.Bootstrap(m.ratios)
	fmt.Printf("  p99 with ÷ without: the median lies between %.2f and %.2f\n", of.Low, of.High)
	return of.Median
}

func (m *comparison) print(suffix string) {
	m.without.print("no drain"+suffix, m.times)
	m.with.print("drain"+suffix, m.times)
}

// compare alternates between drains and idle periods, because the machine's speed varies.
func (s *stage) compare(times int, kill bool) comparison {
	return s.compareWith(times, kill, func() phase { return s.drain("", kill) })
}

func (s *stage) compareWith(times int, kill bool, disturb func() phase) comparison {
	m := comparison{times: times}
	for range times {
		seen := disturb()
		idle := s.observe(kill, func() func() {
			end := time.Now().Add(seen.took)
			return func() { time.Sleep(time.Until(end)) }
		})
		m.with.add(seen)
		m.without.add(idle)
		m.ratios = append(m.ratios, seen.ms(99)/idle.ms(99))
		fmt.Printf("  p99 %6.1f ÷ %6.1f ms = %5.2f; the host kept %2.0f and %2.0f %% of the processors' time\n",
			seen.ms(99), idle.ms(99), seen.ms(99)/idle.ms(99), 100*seen.stolen, 100*idle.stolen)
		s.settle()
	}
	return m
}

// observe measures latency while an operation runs. With kill, it also kills broker 2 and restarts it once the others
// have taken over, because moves to that broker wait for it.
func (s *stage) observe(kill bool, begin func() (wait func())) phase {
	syscall.Sync() // exclude earlier writes from the measurement
	return s.load.during(func() {
		wait := begin()
		if kill {
			time.Sleep(killAfter)
			s.kill(2)
			s.start(2)
		}
		wait()
	})
}

// drain measures a drain of broker 4, and then undoes it.
func (s *stage) drain(flags string, kill bool) phase {
	undo := filepath.Join(must(os.MkdirTemp(s.dir, "undo-")), "before.json")
	seen := s.observe(kill, func() func() {
		k := s.odradek("broker drain 4 --undo-file " + undo + flags)
		return func() { k.wantExit(0, "drained") }
	})
	s.odradek("broker undrain 4").wantExit(0)
	s.odradek("cluster balance --throttle off --apply " + undo).wantExit(0)
	s.settle()
	return seen
}

// plainCopy writes and syncs as many bytes as a drain, over the same time and in batch-sized pieces, without any
// broker. It shows the part of a drain's cost that the machine causes.
func (s *stage) plainCopy(long time.Duration) phase {
	const replicas, pieces = partitions * 3 / 4, 2 * coldMiB
	piece := make([]byte, 512<<10)
	return s.observe(false, func() func() {
		tick := time.NewTicker(long / (replicas * pieces))
		defer tick.Stop()
		for range replicas {
			f := must(os.CreateTemp(s.dir, "copy-"))
			for range pieces {
				<-tick.C
				must(f.Write(piece))
				check(f.Sync())
			}
			check(errors.Join(f.Close(), os.Remove(f.Name())))
		}
		return func() {}
	})
}

// settle waits until the original assignment and leaders are restored.
func (s *stage) settle() {
	for _, topic := range []string{"cold", "hot"} {
		for p, replicas := range striped(partitions, 3, 1, 2, 3, 4) {
			s.awaitReplicas(topic, int32(p), replicas...)
			s.awaitPartition(topic, int32(p), "has its first leader", func(is clientlib.Partition) bool {
				if is.Leader != replicas[0] { // on an error, the next poll retries
					_ = s.admin.ElectPreferred(s.ctx, clientlib.TopicPartition{Topic: topic, Partition: int32(p)})
				}
				return is.Leader == replicas[0]
			})
		}
	}
	syscall.Sync()
	time.Sleep(time.Second)
}
