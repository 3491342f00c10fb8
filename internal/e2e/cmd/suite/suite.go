// Package suite runs Apache Kafka's integration tests with Odradek in place of its servers, and
// compares the results with not-passing.txt.
package suite

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"time"
)

type options struct {
	binary, built, jars, root string
	results, again            string
	jobs                      int
	limit                     time.Duration
	kafka, once, look, write  bool
}

func run(ctx context.Context, o *options, names []string) error {
	list, err := readList(filepath.Join(o.root, "internal/e2e/cmd/suite/not-passing.txt"))
	if err != nil {
		return err
	}
	if o.kafka {
		list = nil
	}
	all, err := readClasses(filepath.Join(o.built, "classes"))
	if err != nil {
		return err
	}
	chosen, err := choose(all, names)
	if err != nil {
		return err
	}
	results, err := openResults(o.results)
	if err != nil {
		return err
	}
	if !o.look {
		if err := runAll(ctx, o, chosen, list, results); err != nil {
			return err
		}
	}
	wrong := judge(chosen, list, results)
	if len(names) == 0 {
		wrong = append(wrong, unused(all, list, results)...)
	}
	fmt.Print("\n", table(chosen, list, results))
	for _, line := range wrong {
		fmt.Println(line)
	}
	if len(wrong) > 0 {
		return fmt.Errorf("%d results are not as not-passing.txt says; logs are in %s", len(wrong), o.results)
	}
	if o.write {
		err = writeDocs(o.root, all, list, results)
	}
	return err
}

// runAll runs what has no result yet, then once more and one at a time what failed unforeseen:
// Kafka's tests go by the clock, and a busy machine fails some.
func runAll(ctx context.Context, o *options, chosen []class, list list, results *results) error {
	if o.again != "" {
		again, err := regexp.Compile(o.again)
		if err != nil {
			return fmt.Errorf("-again: %w", err)
		}
		results.forget(chosen, func(r result) bool { return again.MatchString(r.line()) })
	}
	if err := runClasses(ctx, o, o.jobs, chosen, list, results); err != nil || o.once {
		return err
	}
	unforeseen := func(r result) bool { return r.outcome == failed && list.find(r.name()) == nil }
	return runClasses(ctx, o, 1, results.forget(chosen, unforeseen), list, results)
}
