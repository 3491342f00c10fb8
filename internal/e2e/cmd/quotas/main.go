// Command quotas measures what clients get under quotas, and what quotas cost: see scripts/quotas.
package main

import (
	"fmt"
	"os"
	"strings"
)

func main() {
	parts := map[string]func(binary, classpath, dir string) error{"rates": rates, "cost": cost}
	if len(os.Args) != 4 || parts[os.Args[3]] == nil {
		fmt.Fprintln(os.Stderr, "usage: quotas BINARY CLASSPATH rates|cost")
		os.Exit(2)
	}
	if err := run(parts[os.Args[3]]); err != nil {
		fmt.Fprintln(os.Stderr, "quotas:", err)
		os.Exit(1)
	}
}

func run(part func(binary, classpath, dir string) error) error {
	classpath, err := os.ReadFile(os.Args[2])
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "quotas")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return part(os.Args[1], strings.TrimSpace(string(classpath)), dir)
}
