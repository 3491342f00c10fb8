package apps

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/e2e/brokers"
	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/testcluster"
)

// Flink is scripts/e2e flink-check.
var Flink = harness.Command{
	Name: "flink-check", Usage: "BINARY [ROUNDS]", Run: checkFlink, Grace: harness.Grace, KeepOnFailure: true,
	Summary: "Run Apache Flink's exactly-once sink while brokers are killed",
	Help: `Runs a Flink job that copies a topic with KafkaSource and the exactly-once KafkaSink, on three nodes
of BINARY. Each of the ROUNDS (default 3) kills a broker with SIGKILL while the job writes. In each
round, a task also fails, so that Flink restores a checkpoint and aborts its open transactions.

Exit code 1: a read_committed consumer does not get each input exactly once.
Exit code 3: the Java compiler or Flink's jars are not available.`,
}

const inputTopic = "input"

// failEvery and failAt make a Flink task fail once in each round, in the middle of the batch that is sent while a
// broker is down.
const failEvery, failAt = 2 * batchSize, batchSize * 3 / 2

type flink struct {
	classpath string
	client    *kgo.Client
	process   *testcluster.Broker
}

func checkFlink(ctx context.Context, env *harness.Env) error {
	binary, rounds, err := parseArguments(env)
	if err != nil {
		return err
	}
	if err := harness.RequireJavac(); err != nil {
		return err
	}
	f := &flink{}
	if f.classpath, err = env.Classpath(ctx, "-flink"); err != nil {
		return err
	}
	javac := env.Command(ctx, "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", f.classpath, "-d", env.Dir,
		"cmd/apps/FlinkCopy.java")
	if err := javac.Run(); err != nil {
		return fmt.Errorf("compiling the Flink job: %w", err)
	}
	if err := run(ctx, env.Dir, binary, rounds, f); err != nil {
		return err
	}
	if failures := strings.Count(f.process.Said(), "FlinkCopy: failing a task"); failures != rounds {
		return fmt.Errorf("%d tasks failed, expected one in each of the %d rounds", failures, rounds)
	}
	return nil
}

func (f *flink) start(ctx context.Context, c *check) error {
	f.client, f.process = c.client, &c.process
	if err := c.createTopic(ctx, inputTopic); err != nil {
		return err
	}
	return c.process.Run(exec.Command("java", slices.Concat(brokers.JavaFlags, []string{"-Djava.io.tmpdir=" + c.dir,
		"-cp", f.classpath + ":" + c.dir, "FlinkCopy", strings.Join(c.cluster.Bootstrap(), ","), inputTopic,
		outputTopic, strconv.Itoa(failEvery), strconv.Itoa(failAt)})...))
}

func (f *flink) feed(ctx context.Context, first, end int) error {
	var records []*kgo.Record
	for n := first; n < end; n++ {
		records = append(records, &kgo.Record{Topic: inputTopic, Value: []byte(strconv.Itoa(n))})
	}
	return f.client.ProduceSync(ctx, records...).FirstErr()
}

func (*flink) inputNumber(value []byte) (int, error) { return strconv.Atoi(string(value)) }
