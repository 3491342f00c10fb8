// Package avrocheck compares the registry's Avro implementation with Apache Avro's Java library.
package avrocheck

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/clientlib/schema"
	"odradek/clientlib/schema/avro"
	"odradek/internal/e2e/harness"
	"odradek/internal/testkit/avrogen"
)

// Command is scripts/e2e avro-check.
var Command = harness.Command{
	Name: "avro-check", Usage: "[PAIRS [FIRST_SEED]]", Run: run, Grace: harness.Grace,
	Summary: "compare Avro compatibility and canonical text with Apache Avro",
	Help: "Generates PAIRS (default 10000) different pairs of Avro schemas. The compatibility verdict and the\n" +
		"canonical text of each pair must equal those of Apache Avro's Java library. Needs a JDK and Maven.",
}

func run(ctx context.Context, env *harness.Env) error {
	count, seed := 10_000, 1
	args, err := env.Parse(0, 2)
	if err != nil {
		return err
	}
	if err := errors.Join(harness.Numbers(args, &count, &seed), harness.RequireJavac()); err != nil {
		return err
	}
	classpath, err := env.Classpath(ctx, "-avro")
	if err != nil {
		return err
	}
	pairs, input := generate(count, uint64(seed)), filepath.Join(env.Dir, "pairs")
	if err := os.WriteFile(input, []byte(strings.Join(pairs, "\n")), 0o600); err != nil {
		return err
	}
	output, err := env.Output(ctx, "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
		"-Dslf4j.internal.verbosity=ERROR", "-cp", classpath, "cmd/avrocheck/AvroOracle.java", input)
	if err != nil {
		return err
	}
	return compare(pairs, strings.Split(output, "\n"))
}

// generate returns distinct lines, each with two schemas that differ.
func generate(count int, seed uint64) (pairs []string) {
	for seen := map[string]bool{}; len(pairs) < count; seed++ {
		reader, writer := avrogen.Pair(seed)
		if pair := reader + "\t" + writer; reader != writer && !seen[pair] {
			seen[pair], pairs = true, append(pairs, pair)
		}
	}
	return pairs
}

func compare(pairs, results []string) error {
	if len(results) != len(pairs) {
		return fmt.Errorf("got %d results from Java for %d pairs", len(results), len(pairs))
	}
	outcomes, disagreements := map[string]int{}, 0
	for i, pair := range pairs {
		result, outcome, err := evaluate(pair)
		if outcomes[outcome]++; err != nil || result != results[i] {
			if disagreements++; disagreements <= 5 {
				fmt.Printf("pair:    %s\nJava:    %s\nOdradek: %s (error: %v)\n\n", pair, results[i], result, err)
			}
		}
	}
	for _, outcome := range slices.Sorted(maps.Keys(outcomes)) {
		fmt.Printf("%6d %s\n", outcomes[outcome], outcome)
	}
	fmt.Printf("%d of %d pairs have the same verdict and canonical text as in Apache Avro\n",
		len(pairs)-disagreements, len(pairs))
	return harness.Verdict(disagreements == 0, nil)
}

// evaluate returns the line that AvroOracle must print, and the first violated rule.
func evaluate(pair string) (result, outcome string, err error) {
	readerText, writerText, _ := strings.Cut(pair, "\t")
	reader, readerErr := avro.Parse(schema.Source{Text: readerText})
	writer, writerErr := avro.Parse(schema.Source{Text: writerText})
	if err := errors.Join(readerErr, writerErr); err != nil {
		return "", "invalid", err
	}
	differences, err := reader.Compare(writer, schema.Strict)
	result = "COMPATIBLE\t" + reader.Canonical() + "\t" + writer.Canonical()
	if len(differences) > 0 {
		return "IN" + result, differences[0].Rule, err
	}
	return result, "compatible", err
}
