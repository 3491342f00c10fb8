package availability

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"odradek/internal/e2e/harness"
	"odradek/internal/e2e/ledger"
)

// Matrix is scripts/e2e client-matrix.
var Matrix = harness.Command{
	Name:    "client-matrix",
	Usage:   "BINARY [EVENT...] [-sample] [-timed=false] [-kafka-runs N]",
	Summary: "Compare what eight clients experience in ordinary events with Apache Kafka",
	Help: `Runs Java, librdkafka, franz-go, sarama, kafka-go, kafkajs, aiokafka and kafka-python, with their
defaults and with idempotence, through each EVENT (default: all). Each event gets a new cluster of
three nodes, first of BINARY and then of Kafka. Each application writes to two topics of its own,
and reads one of them in a consumer group.

Events:
` + listEvents() + `
Columns:
  lost       acknowledged records that no partition holds
  repeated   copies of a record beyond the first
  reordered  records that a partition holds after a record that was sent later
  stuck      writes that were never answered
  unread     stored records that were never consumed
  failed     writes that have returned an error to the application
  errors     errors of the consumer, and the exit of the application
  write      the longest time in seconds from a send to its acknowledgement or error
  read       the longest time in seconds from a send until the consumer receives the record

Exit code 1: a cell was not exercised, or has lost, stuck or unread records, failed writes or
errors where Kafka has none, or a stall that exceeds Kafka's by more than a second. With
idempotence, repeated and reordered records count too.`,
	Run:           runMatrix,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

// variant is a client library with its defaults or with idempotence: a row of the matrix.
type variant struct {
	library
	mode       string // the worker's MODE
	idempotent bool
	suffix     string // distinguishes the copies of a variant in one cluster
}

func (v variant) String() string { return v.name + "-" + v.mode + v.suffix }

// repeatedApplications is the number of applications in a repeated run of Kafka, unless more variants need one.
const repeatedApplications = 8

type matrix struct {
	programs
	dir           string
	variants      []variant
	sample, timed bool
	kafkaRuns     int
}

func runMatrix(ctx context.Context, env *harness.Env) error {
	m := &matrix{dir: env.Dir}
	env.Flags.BoolVar(&m.sample, "sample", false,
		"run only BINARY, in the events without a failover, and ignore stalls and timeouts")
	env.Flags.BoolVar(&m.timed, "timed", true, "compare the stalls; set it to false on a busy machine")
	env.Flags.IntVar(&m.kafkaRuns, "kafka-runs", 3,
		"how often Kafka may run an event to show an anomaly that depends on timing")
	binary, names, err := env.ParseBinary(0, harness.Many)
	if err != nil {
		return err
	}
	m.binary, m.timed = binary, m.timed && !m.sample
	selected, err := selectEvents(names, m.sample)
	if err != nil {
		return err
	}
	if err := m.prepareVariants(ctx, env); err != nil {
		return err
	}
	var failures error
	for _, e := range selected {
		if err := m.check(ctx, e); ctx.Err() != nil {
			return err
		} else if err != nil {
			failures = errors.Join(failures, err)
		}
	}
	if failures == nil {
		fmt.Printf("All %d cells have passed%s.\n", len(selected)*len(m.variants), m.reservation())
	}
	return failures
}

// reservation completes the line of a success with what the run has not compared.
func (m *matrix) reservation() string {
	switch {
	case m.sample:
		return " without a run of Kafka, and apart from stalls and timeouts"
	case !m.timed:
		return " apart from stalls"
	}
	return ""
}

func (m *matrix) prepareVariants(ctx context.Context, env *harness.Env) error {
	java, python, self, err := m.prepareRuntimes(ctx, env, "JavaMatrixWorker")
	if err != nil {
		return err
	}
	modules, err := env.Output(ctx, env.Tree("scripts/client-tools"), "js")
	if err != nil {
		return harness.Forward(err)
	}
	inGo := func(name string) library { return library{name, []string{self, MatrixWorker.Name, name}} }
	inPython := func(name string) library { return library{name, []string{python, "clients/matrix_worker.py", name}} }
	kafkajs := library{"kafkajs", []string{"env", "NODE_PATH=" + modules, "node", "clients/matrix_worker.js"}}
	for _, l := range []library{{"Java", java}, inGo("franz-go"), inPython("kafka-python")} {
		m.variants = append(m.variants, variant{l, defaultMode, true, ""}) // idempotent by default
	}
	for _, l := range []library{inPython("librdkafka"), inGo("sarama"), kafkajs, inPython("aiokafka")} {
		m.variants = append(m.variants, variant{l, defaultMode, false, ""}, variant{l, idempotentMode, true, ""})
	}
	m.variants = append(m.variants, variant{inGo("kafka-go"), defaultMode, false, ""}) // has no idempotent producer
	return nil
}

// check runs one event, and returns the cells in which Odradek is worse than Kafka. Some results depend on the random
// timers of a client, so Kafka runs again with several copies of the variants that have fared worse with Odradek. A bad
// result of Odradek is never discarded.
func (m *matrix) check(ctx context.Context, e event) error {
	ours, err := m.measure(ctx, e, m.variants, false, 1)
	if err != nil {
		return err
	}
	kafka := make([][]ledger.Result, len(m.variants))
	if m.sample {
		for i, v := range m.variants {
			ours[i], kafka[i] = ours[i].WithoutTimeouts(), []ledger.Result{e.withKafka[v.String()]}
		}
		_, err := m.compare(e, ours, kafka)
		return err
	}
	for run, variants := 1, m.variants; ; run++ {
		results, err := m.measure(ctx, e, variants, true, run)
		if err != nil {
			return err
		}
		for i, v := range variants {
			row := slices.IndexFunc(m.variants, func(o variant) bool { return o.name == v.name && o.mode == v.mode })
			kafka[row] = append(kafka[row], results[i])
		}
		worse, err := m.compare(e, ours, kafka)
		if err == nil || run >= m.kafkaRuns {
			return err
		}
		variants = nil
		for i := range max(repeatedApplications, len(worse)) {
			variants = append(variants, worse[i%len(worse)])
			variants[i].suffix = fmt.Sprint("-", i+1)
		}
	}
}

// compare returns the variants that have fared worse with Odradek than in every run with Kafka, and the findings.
func (m *matrix) compare(e event, ours []ledger.Result, kafka [][]ledger.Result) (worse []variant, err error) {
	for i, v := range m.variants {
		// Concurrent calls of kafkajs can overtake each other with any broker, and do so on a busy machine.
		ordered := v.idempotent && (m.timed || v.name != "kafkajs")
		rules := ledger.Rules{Repeated: v.idempotent, Reordered: ordered, Stalls: m.timed}
		findings := ledger.Compare(ours[i], kafka[i], rules)
		for _, finding := range findings {
			err = errors.Join(err, fmt.Errorf("%s, %v: %s", e.name, v, finding))
		}
		if len(findings) > 0 {
			worse = append(worse, v)
		}
	}
	return worse, err
}

// measure runs an event on a new cluster. It prints and returns a result for each variant.
func (m *matrix) measure(ctx context.Context, e event, variants []variant, kafka bool, run int) (
	[]ledger.Result, error) {
	p, broker, began := m.programs, "Odradek", time.Now()
	if p.kafka = kafka; kafka {
		broker = "Kafka"
	}
	dir := filepath.Join(m.dir, fmt.Sprint(e.name, "-", broker, "-", run))
	r := &round{cluster: cluster{programs: &p, dir: dir}, event: e, patience: clientPatience}
	defer r.close()
	settings := slices.Concat(matrixSettings, e.settings)
	switch {
	case m.sample:
		settings, r.patience = append(settings, noFailoverSettings...), hangTimeout
	case !m.timed && !kafka: // Kafka's defaults are patient enough
		settings = append(settings, patientSettings...)
	}
	results, err := r.run(ctx, variants, settings)
	if err != nil {
		return nil, fmt.Errorf("%s with %s was not exercised: %w", e.name, broker, err)
	}
	fmt.Printf("%s with %s (%.0f s)\n", e.name, broker, time.Since(began).Seconds())
	printResults(variants, results)
	return results, nil
}

func printResults(variants []variant, results []ledger.Result) {
	const row = "  %-24v %12v %5v %8v %9v %5v %6v %6v %6v %5v %5v\n"
	seconds := func(d time.Duration) string { return fmt.Sprintf("%.1f", d.Seconds()) }
	fmt.Printf(row, "client", "acknowledged", "lost", "repeated", "reordered", "stuck", "unread", "failed",
		"errors", "write", "read")
	for i, r := range results {
		fmt.Printf(row, variants[i], r.Acknowledged, r.Lost, r.Repeated, r.Reordered, r.Stuck, r.Unread, len(r.Failed),
			len(r.Errors), seconds(r.WriteStall), seconds(r.ReadStall))
	}
	for i, r := range results {
		if len(r.Failed) > 0 {
			fmt.Printf("  first failed write of %v: %.200s\n", variants[i], r.Failed[0])
		}
		if len(r.Errors) > 0 {
			fmt.Printf("  first error of %v: %.200s\n", variants[i], r.Errors[0])
		}
		if r.NotExercised != "" {
			fmt.Printf("  %v was not exercised: %s\n", variants[i], r.NotExercised)
		}
	}
}
