// Package clientcheck compares what clientlib receives from Odradek and from Apache Kafka.
package clientcheck

import (
	"fmt"
	"os"
	"path/filepath"

	"odradek/internal/e2e/brokers"
)

// same is what both brokers are told.
var same = map[string]string{"auto.create.topics.enable": "false", "num.partitions": "2", "message.max.bytes": "200000"}

func check(binary, classpath, dir string) error {
	for _, name := range []string{"ours", "kafka"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			return err
		}
	}
	ours, err := brokers.StartOdradek(binary, filepath.Join(dir, "ours"), same)
	if err != nil {
		return err
	}
	defer ours.End()
	kafka, err := brokers.StartKafka(classpath, filepath.Join(dir, "kafka"), same)
	if err != nil {
		return err
	}
	defer kafka.End()
	a, err := play(ours.Address)
	if err != nil {
		return fmt.Errorf("%s: %w", ours.Name, err)
	}
	b, err := play(kafka.Address)
	if err != nil {
		return fmt.Errorf("%s: %w", kafka.Name, err)
	}
	differ := 0
	for i := range max(len(a), len(b)) {
		x, y := line(a, i), line(b, i)
		if x != y {
			differ++
			fmt.Printf("%s: %s\n%s: %s\n", ours.Name, x, kafka.Name, y)
			continue
		}
		fmt.Println(x)
	}
	if differ > 0 {
		return fmt.Errorf("%d of %d lines differ", differ, max(len(a), len(b)))
	}
	fmt.Printf("%d lines, the same from %s and %s\n", len(a), ours.Name, kafka.Name)
	return nil
}

func line(list []string, i int) string {
	if i < len(list) {
		return list[i]
	}
	return "(nothing)"
}
