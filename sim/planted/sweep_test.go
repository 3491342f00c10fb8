package main

import (
	"strings"
	"testing"
)

const printed = `FAILED seed 12: correctness: oracle R9: t0-0: offset 3 is gone
    odradek sim --seed 12
FAILED seed 7: liveness: oracle log start: oracle X: waits
FAILED seed 3: crash: oracle panic: invariant: boo
faults, and seeds in which each pair of kinds struck:
digest of all seeds: 0a0b
3 seeds, 3 failed
`

func TestFindings(t *testing.T) {
	var told []int
	found, err := findings(strings.NewReader(printed), func(f finding) { told = append(told, f.seed) })
	if err != nil || len(found) != 3 || len(told) != 3 || found[1] != (finding{7, "log start", "oracle X: waits"}) {
		t.Fatal(err, found, told)
	}
}
