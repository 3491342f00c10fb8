package moves

import (
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/testcluster"
)

// Command is scripts/e2e moves.
var Command = harness.Command{
	Name:    "moves",
	Usage:   "BINARY [PART...]",
	Summary: "Test and measure partition reassignment",
	Help: `Reassigns partitions between nodes of BINARY. By default it runs the tests.

Tests:
  drain     drain one of four loaded nodes while another is killed; then undo, and a stale producer
  manual    run the manual's reassignment procedures as written
  faults    three cases that the controller of Apache Kafka 4.3.1 handles incorrectly
  tool      kafka-reassign-partitions prints the same for Apache Kafka and Odradek
  cruise    send the requests of Cruise Control and Strimzi with Kafka's Admin client
  kafka     balance and drain an Apache Kafka cluster with the odradek commands
  racks     Java, librdkafka (kcat), franz-go and clientlib consumers fetch from their own rack

Measurements need an idle machine and 15 GB of disk space. They report a missed target as missed.
  measure   all six measurements
  latency   p99 latency of acks=all with and without a drain; takes 15 minutes
  floor     the same during a plain copy of as many bytes, and during an unthrottled drain
  kill      the same while another broker is killed
  beside    the kill measurement, compared with Apache Kafka
  throttle  the duration of a drain, compared with bytes divided by the throttle
  copyrate  the copy rate of a new replica, compared with cp

The parts tool, cruise, kafka, racks and beside need Java.

Exit code 1: a part failed. Its directory is kept.
Exit code 3: Kafka's jars are not available.`,
	Run:           subcommand,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

var (
	tests        = []string{"drain", "manual", "faults", "tool", "cruise", "kafka", "racks"}
	measurements = []string{"latency", "floor", "kill", "beside", "throttle", "copyrate"}
)

// choose returns the scenarios with the given names.
func choose(names []string) (chosen []scenario, err error) {
	if len(names) == 0 {
		names = tests
	}
	for _, name := range names {
		group := []string{name}
		if name == "measure" {
			group = measurements
		}
		for _, name := range group {
			i := slices.IndexFunc(scenarios, func(p scenario) bool { return p.name == name })
			if i < 0 {
				return nil, harness.Usagef("unknown part %q", name)
			}
			chosen = append(chosen, scenarios[i])
		}
	}
	return chosen, nil
}

func subcommand(ctx context.Context, env *harness.Env) error {
	binary, names, err := env.ParseBinary(0, harness.Many)
	if err != nil {
		return err
	}
	chosen, err := choose(names)
	if err != nil {
		return err
	}
	classpath := ""
	if slices.ContainsFunc(chosen, func(p scenario) bool { return p.needsJava }) {
		if classpath, err = env.Classpath(ctx, "-before"); err != nil {
			return err
		}
	}
	roomy, remove := testcluster.RoomyDir(env.Dir)
	defer remove()
	passed := true
	for _, p := range chosen {
		fmt.Println(p.name)
		start := time.Now()
		r := &run{ctx: ctx, binary: binary, classpath: classpath}
		dir := env.Dir // a measurement needs the real disk
		if slices.Contains(tests, p.name) {
			dir = roomy
		}
		if err := r.runScenario(p, dir); err != nil {
			fmt.Printf("  FAILED: %v\n", err)
			passed = false
		}
		fmt.Printf("  %.0f s\n", time.Since(start).Seconds())
	}
	return harness.Verdict(passed, nil)
}
