// Package suite runs Apache Kafka's integration tests with Odradek in place of Kafka's servers, and compares the
// results with not-passing.txt. Start reading at run. The directory java has the classes that substitute the servers.
package suite

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"time"
)

type options struct {
	binary, classDir, jars, root               string
	results, rerunPattern, shard               string
	jobs                                       int
	testTimeout                                time.Duration
	useKafka, noRetry, evaluateOnly, writeDocs bool
}

func run(ctx context.Context, o *options, names []string) error {
	list, err := readList(filepath.Join(o.root, "internal/e2e/cmd/suite/not-passing.txt"))
	if err != nil {
		return err
	}
	if o.useKafka {
		list = nil
	}
	all, err := readClasses(filepath.Join(o.classDir, "classes"))
	if err != nil {
		return err
	}
	chosen, err := choose(all, names)
	if err != nil {
		return err
	}
	if chosen, err = shardOf(chosen, o.shard); err != nil {
		return err
	}
	results, err := openResults(o.results)
	if err != nil {
		return err
	}
	if !o.evaluateOnly {
		if err := runAll(ctx, o, chosen, list, results); err != nil {
			return err
		}
	}
	problems := unexpectedResults(chosen, list, results)
	if len(chosen) == len(all) && len(names) == 0 {
		problems = append(problems, unused(all, list, results)...)
	}
	fmt.Print("\n", table(chosen, list, results))
	for _, line := range problems {
		fmt.Println(line)
	}
	if len(problems) > 0 {
		return fmt.Errorf("%d results differ from not-passing.txt; logs are in %s", len(problems), o.results)
	}
	if o.writeDocs {
		err = writeDocs(o.root, all, list, results)
	}
	return err
}

// runAll runs the tests that have no result yet. It then reruns unexpected failures one at a time, because Kafka's
// tests depend on timing and some fail on a busy machine.
func runAll(ctx context.Context, o *options, chosen []class, list list, results *results) error {
	if o.rerunPattern != "" {
		again, err := regexp.Compile(o.rerunPattern)
		if err != nil {
			return fmt.Errorf("-again: %w", err)
		}
		results.forget(chosen, func(r result) bool { return again.MatchString(r.line()) })
	}
	if err := runClasses(ctx, o, o.jobs, chosen, list, results); err != nil || o.noRetry {
		return err
	}
	unexpected := func(r result) bool { return r.outcome == failed && list.find(r.name()) == nil }
	return runClasses(ctx, o, 1, results.forget(chosen, unexpected), list, results)
}
