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

// Parameters of the latency measurement. A drain moves all replicas off one broker: 9 idle partitions of
// idlePartitionMiB each, and the partitions that the producer writes to.
const (
	partitions        = 12
	idlePartitionMiB  = 64
	throttleMiB       = 12
	produceRate       = 500 // records of 1 KiB per second
	warmUpTime        = 10 * time.Second
	killAfter         = 2 * time.Second // the delay after a drain starts, so that replicas are being copied
	roundsWithKill    = 3
	roundsWithoutKill = 15 // more rounds are needed, because machine noise dominates the tail latency
)

// measureDrainLatency measures the effect of a default drain on produce latency.
func measureDrainLatency(r *run) {
	m := r.startBenchmarkCluster(false).compare(roundsWithoutKill, false)
	m.print("")
	printGoal("p99 with a drain ÷ with none", m.ratio(), "≤", 1.3)
}

// measureBaseline measures two reference values for produce latency: during a plain file copy of the same size as a
// drain, and during an unthrottled drain.
func measureBaseline(r *run) {
	s := r.startBenchmarkCluster(false)
	duration := s.drain("", false).duration
	baseline := s.compareWith(roundsWithoutKill, false, func() latencySample { return s.plainCopy(duration) })
	baseline.withoutDrain.print("nothing", roundsWithoutKill)
	baseline.withDrain.print("a plain copy", roundsWithoutKill)
	fmt.Printf("  %-60s %6.2f\n", "p99 with a plain copy of as many bytes ÷ with none", baseline.ratio())
	var unthrottled latencySample
	for range roundsWithKill {
		unthrottled.add(s.drain(" --throttle off", false))
	}
	unthrottled.print("drain --throttle off", roundsWithKill)
}

// measureDrainWithKill measures the effect of a drain while another broker is killed.
func measureDrainWithKill(r *run) {
	m := r.startBenchmarkCluster(false).compare(roundsWithKill, true)
	m.print(", a kill")
	printGoal("p99 with a drain and a kill ÷ with the kill alone", m.ratio(), "≤", 1.3)
}

// compareWithKafka runs the measurement of measureDrainWithKill once on Odradek and once on Kafka. Kafka does not
// fsync.
func compareWithKafka(r *run) {
	flags := brokers.JavaFlags
	// These are the flags of Kafka's start script.
	brokers.JavaFlags = []string{"-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"}
	defer func() { brokers.JavaFlags = flags }()
	once := func(kafka bool) comparison {
		s := r.startBenchmarkCluster(kafka)
		defer s.close()
		m := s.compare(1, true)
		m.print(", a kill")
		return m
	}
	ours, kafka := once(false), once(true)
	printGoal("p99 with a drain and a kill ÷ Kafka's", ours.withDrain.percentileMs(99)/kafka.withDrain.percentileMs(99),
		"≤", 0.5)
}

// measureThrottle measures how closely a drain follows its throttle.
func measureThrottle(r *run) {
	s := r.startBenchmarkCluster(false)
	// With a throttle of 1 MiB per second, the plan's duration in seconds equals the MiB that the busiest broker
	// transfers.
	busiestBrokerMiB := parsePlan(s.odradek("broker drain 4 --dry-run --throttle 1MB -o json").wantExit(0)).Seconds
	measured := s.drain(fmt.Sprintf(" --throttle %dMB", throttleMiB), false)
	measured.print(fmt.Sprintf("drain --throttle %dMB", throttleMiB), 1)
	printGoal("time of a drain ÷ (bytes ÷ throttle)", measured.duration.Seconds()*throttleMiB/float64(busiestBrokerMiB),
		"≤", 1.1)
}

func printGoal(what string, ratio float64, relation string, limit float64) {
	verdict := "MISSED"
	if relation == "≤" && ratio <= limit || relation == "≥" && ratio >= limit {
		verdict = "met"
	}
	fmt.Printf("  %-60s %6.2f   goal %s %.1f: %s\n", what, ratio, relation, limit, verdict)
}

func (p *latencySample) print(name string, times int) {
	fmt.Printf("  %-28s p50 %7.1f ms   p99 %7.1f ms   longest %7.1f ms   %d × %.1f s\n", name, p.percentileMs(50),
		p.percentileMs(99),
		p.percentileMs(100), times, p.duration.Seconds()/float64(times))
}

// benchmarkCluster is a cluster of four nodes with data and a running producer.
type benchmarkCluster struct {
	*cluster
	load *producer
}

func (r *run) startBenchmarkCluster(kafka bool) *benchmarkCluster {
	c, name := r.startCluster(layout{kafka: kafka, nodes: 4, voters: []int32{1}}), "Odradek"
	if kafka {
		name = "Apache Kafka"
	}
	fmt.Printf("  4 nodes of %s; %d records a second with acks=all; %d MiB on the drained broker\n", name, produceRate,
		partitions*3/4*idlePartitionMiB)
	c.create("cold", roundRobinAssignment(partitions, 3, 1, 2, 3, 4))
	c.create("hot", roundRobinAssignment(partitions, 3, 1, 2, 3, 4), "min.insync.replicas=2")
	c.fill("cold", 512, slices.Repeat([]int{idlePartitionMiB << 10}, partitions)...)
	s := &benchmarkCluster{c, c.producer()}
	time.Sleep(warmUpTime)
	return s
}

func (s *benchmarkCluster) close() {
	s.load.stop()
	s.killAll()
	check(os.RemoveAll(s.dir))
}

// comparison holds the produce latencies during drains, and during equally long periods without.
type comparison struct {
	withDrain, withoutDrain latencySample
	rounds                  int
	ratios                  []float64 // the p99 ratio of each round
}

// ratio returns the median over the rounds. If all samples were pooled, the worst minute would dominate.
func (m *comparison) ratio() float64 {
	estimate := measure.Bootstrap(m.ratios)
	fmt.Printf("  p99 with ÷ without: the median lies between %.2f and %.2f\n", estimate.Low, estimate.High)
	return estimate.Median
}

func (m *comparison) print(suffix string) {
	m.withoutDrain.print("no drain"+suffix, m.rounds)
	m.withDrain.print("drain"+suffix, m.rounds)
}

// compare alternates between drains and idle periods, because the machine's speed varies.
func (s *benchmarkCluster) compare(times int, kill bool) comparison {
	return s.compareWith(times, kill, func() latencySample { return s.drain("", kill) })
}

func (s *benchmarkCluster) compareWith(times int, kill bool, disturb func() latencySample) comparison {
	m := comparison{rounds: times}
	for range times {
		measured := disturb()
		idle := s.measureDuring(kill, func() func() {
			end := time.Now().Add(measured.duration)
			return func() { time.Sleep(time.Until(end)) }
		})
		m.withDrain.add(measured)
		m.withoutDrain.add(idle)
		m.ratios = append(m.ratios, measured.percentileMs(99)/idle.percentileMs(99))
		fmt.Printf("  p99 %6.1f ÷ %6.1f ms = %5.2f; the host kept %2.0f and %2.0f %% of the processors' time\n",
			measured.percentileMs(99), idle.percentileMs(99), measured.percentileMs(99)/idle.percentileMs(99),
			100*measured.stolen, 100*idle.stolen)
		s.awaitOriginalLeaders()
	}
	return m
}

// measureDuring measures produce latency while an operation runs. If kill is set, it also kills broker 2, and restarts
// it once the other brokers have taken over. The restart is needed because reassignments to broker 2 cannot finish
// while it is down.
func (s *benchmarkCluster) measureDuring(kill bool, begin func() (wait func())) latencySample {
	syscall.Sync() // exclude earlier writes from the measurement
	return s.load.measureDuring(func() {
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
func (s *benchmarkCluster) drain(flags string, kill bool) latencySample {
	undo := filepath.Join(must(os.MkdirTemp(s.dir, "undo-")), "before.json")
	measured := s.measureDuring(kill, func() func() {
		k := s.odradek("broker drain 4 --undo-file " + undo + flags)
		return func() { k.wantExit(0, "drained") }
	})
	s.odradek("broker undrain 4").wantExit(0)
	s.odradek("cluster balance --throttle off --apply " + undo).wantExit(0)
	s.awaitOriginalLeaders()
	return measured
}

// plainCopy measures latency while it writes and syncs as many bytes as a drain copies, at the same rate and in
// batch-sized chunks. No broker is involved, so the result shows how much of a drain's cost is due to disk load.
func (s *benchmarkCluster) plainCopy(duration time.Duration) latencySample {
	const replicas, pieces = partitions * 3 / 4, 2 * idlePartitionMiB
	piece := make([]byte, 512<<10)
	return s.measureDuring(false, func() func() {
		tick := time.NewTicker(duration / (replicas * pieces))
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

// awaitOriginalLeaders waits until every partition has its original replicas and its preferred leader again.
func (s *benchmarkCluster) awaitOriginalLeaders() {
	for _, topic := range []string{"cold", "hot"} {
		for p, replicas := range roundRobinAssignment(partitions, 3, 1, 2, 3, 4) {
			s.awaitReplicas(topic, int32(p), replicas...)
			s.awaitPartition(topic, int32(p), "has its preferred leader", func(state clientlib.Partition) bool {
				if state.Leader != replicas[0] { // on an error, the next poll retries
					_ = s.admin.ElectPreferred(s.ctx, clientlib.TopicPartition{Topic: topic, Partition: int32(p)})
				}
				return state.Leader == replicas[0]
			})
		}
	}
	syscall.Sync()
	time.Sleep(time.Second)
}
