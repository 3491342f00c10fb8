package main

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os/exec"
)

// rotationSeed returns a number that changes with every commit to core. A rerun on the same commit tests the same bugs.
func rotationSeed(root string) (uint64, error) {
	tree, err := exec.Command("git", "-C", root, "rev-parse", "HEAD:core").Output()
	if err != nil {
		return 0, fmt.Errorf("git rev-parse HEAD:core: %w", err)
	}
	sum := fnv.New64a()
	sum.Write(tree)
	return sum.Sum64(), nil
}

// sample returns the harmless canaries, and n of the bugs that need no earlier release. seed determines the selection.
// Over many commits, the samples therefore show if any of these bugs is no longer detected.
func sample(bugs []bug, n int, seed uint64) []bug {
	var quick, canaries []bug
	for _, b := range bugs {
		if b.class == harmless {
			canaries = append(canaries, b)
		} else if !b.needsRelease() {
			quick = append(quick, b)
		}
	}
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(quick), func(i, j int) { quick[i], quick[j] = quick[j], quick[i] })
	return append(quick[:min(n, len(quick))], canaries...)
}
