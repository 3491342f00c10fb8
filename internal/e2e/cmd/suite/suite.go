// Suite runs Apache Kafka's own integration tests with our nodes in the place of its servers, and
// holds what they do against not-passing.txt. scripts/kafka-suite fetches what it needs and says
// how it is used.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"syscall"
	"time"
)

type options struct {
	binary, built, jars, root string
	results, again            string
	jobs                      int
	limit                     time.Duration
	kafka, once, look, write  bool
}

func main() {
	var o options
	flag.StringVar(&o.binary, "binary", "", "odradek")
	flag.StringVar(&o.built, "built", "", "directory of the compiled stand-ins")
	flag.StringVar(&o.jars, "jars", "", "directory of Kafka's jars")
	flag.StringVar(&o.root, "root", "", "the project's tree")
	flag.StringVar(&o.results, "results", "", "directory that keeps results and logs; what has a result is not run")
	flag.StringVar(&o.again, "again", "", "run again the tests whose line in results.tsv this expression finds")
	flag.IntVar(&o.jobs, "jobs", 4, "classes that run at a time: most of them wait")
	flag.DurationVar(&o.limit, "limit", 6*time.Minute, "time of one test; a listed one has an eighth of it")
	flag.BoolVar(&o.kafka, "kafka", false, "run the tests with Kafka's own servers, and list what fails there")
	flag.BoolVar(&o.once, "once", false, "give no second try to a test that fails and is not listed")
	flag.BoolVar(&o.look, "look", false, "run nothing: judge the results that there are")
	flag.BoolVar(&o.write, "write", false, "write the table into docs/COMPATIBILITY.md and the figure into README.md")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, &o, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "kafka-suite:", err)
		os.Exit(1)
	}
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
	temporary := o.results == ""
	if temporary {
		if o.results, err = os.MkdirTemp("", "kafka-suite"); err != nil {
			return err
		}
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
	if temporary {
		err = errors.Join(err, os.RemoveAll(o.results))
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
