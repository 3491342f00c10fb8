package availability

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"odradek/internal/e2e/harness"
)

// HalfDead is scripts/e2e half-dead.
var HalfDead = harness.Command{
	Name:    "half-dead",
	Usage:   "BINARY [FAULT...] [-kafka] [-timed=false]",
	Summary: "Measure the outage that a stalled or slow broker causes",
	Help: `Java, librdkafka and franz-go clients write, commit offsets and run transactions, with default
timeouts. Then a fault hits the node that is their coordinator and leads some of their partitions.
The check prints each client's outage. Each fault gets a new cluster, and takes about a minute.

Exit code 1: an outage exceeds its target, a record or an offset is lost, a record is duplicated, a
client gets a fatal error, health does not name the broker, a healthy broker is demoted, or the
broker does not return after the fault. The targets are 5 s for a stall, and 15 s for slowness.
Transactions may take 5 s longer.

Faults (default: all):` + listFaults(),
	Run:           runHalfDead,
	Grace:         harness.Grace,
	KeepOnFailure: true,
}

func listFaults() (text string) {
	for _, f := range faults {
		text += fmt.Sprintf("\n  %-17s %s", f.name, f.summary)
	}
	return text
}

func selectFaults(names []string) (selected []fault, err error) {
	if len(names) == 0 {
		return faults, nil
	}
	for _, name := range names {
		i := slices.IndexFunc(faults, func(f fault) bool { return f.name == name })
		if i < 0 {
			return nil, harness.Usagef("unknown fault %q", name)
		}
		selected = append(selected, faults[i])
	}
	return selected, nil
}

func runHalfDead(ctx context.Context, env *harness.Env) error {
	kafka := env.Flags.Bool("kafka", false, "only measure Apache Kafka; where syncs hang, its writes hang too")
	timed := env.Flags.Bool("timed", true, "measure the outages; false lengthens the timeouts for a busy machine")
	binary, names, err := env.ParseBinary(0, harness.Many)
	if err != nil {
		return err
	}
	selected, err := selectFaults(names)
	if err != nil {
		return err
	}
	if *kafka && !*timed {
		return harness.Usagef("-kafka only measures outages; remove -timed=false")
	}
	p := &programs{binary: binary, kafka: *kafka}
	if err := p.prepare(ctx, env); err != nil {
		return err
	}
	var failed, skipped error
	for i, f := range selected {
		if ctx.Err() != nil || *kafka && f.victim == allNodes {
			continue
		}
		fmt.Printf("%s: %s\n", f.name, f.summary)
		dir := filepath.Join(env.Dir, fmt.Sprint(i+1, "-", f.name))
		t := &trial{cluster: cluster{programs: p, dir: dir}, fault: f, timed: *timed}
		if err := t.run(ctx); harness.Code(err) == harness.ExitMissing {
			fmt.Println("  not run:", err)
			skipped = err
		} else if err != nil {
			fmt.Println("  failed:", err)
			failed = errors.Join(failed, fmt.Errorf("%s: %w", f.name, err))
		}
	}
	if failed != nil {
		return failed
	}
	return skipped
}
