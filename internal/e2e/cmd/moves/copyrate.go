package moves

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"odradek/bench/measure"
)

// Parameters of the copy rate measurement.
const (
	copyMiB    = 1024
	copyRounds = 5
)

func measureCopyRate(r *run) {
	printGoal("copy rate of a new replica ÷ cp with fsync", r.copyRate(), "≥", 0.7)
}

// copyRate alternates between adding a second replica to a partition and copying its directory with cp. It returns the
// median ratio of the two rates.
func (r *run) copyRate() float64 {
	c := r.startCluster(layout{nodes: 2, voters: []int32{1}})
	c.create("one", [][]int32{{1}})
	c.fill("one", 512, copyMiB<<10)
	timed := func(do func()) float64 {
		syscall.Sync()
		// Touch enough memory first. A virtual machine returns free memory to its host, and cp would otherwise spend
		// most of its time in page faults.
		check(must(measure.Hold(2 * copyMiB << 20)).Free())
		start := time.Now()
		do()
		return copyMiB / time.Since(start).Seconds()
	}
	var ratios []float64
	for range copyRounds {
		copied := filepath.Join(c.dir, "copied")
		cpRate := timed(func() {
			c.startCommand(exec.Command("sh", "-c", `cp -r --reflink=never "$0" "$1" && sync "$1"/* "$1"`,
				filepath.Join(c.node(1).LogDirs[0], "one-0"), copied)).wantExit(0)
		})
		check(os.RemoveAll(copied))
		replicaRate := timed(func() {
			c.reassign("one", 0, 1, 2)
			c.awaitInSync("one", 2)
		})
		c.reassign("one", 0, 1)
		c.awaitEmpty(c.node(2).LogDirs[0])
		fmt.Printf("  %d MiB: a new replica %.0f MiB/s, cp with fsync %.0f MiB/s\n", copyMiB, replicaRate, cpRate)
		ratios = append(ratios, replicaRate/cpRate)
	}
	slices.Sort(ratios)
	return ratios[copyRounds/2]
}

// awaitInSync polls frequently, because its duration is measured.
func (c *cluster) awaitInSync(topic string, replicas int) {
	for start := time.Now(); len(c.partition(topic, 0).ISR) < replicas; time.Sleep(5 * time.Millisecond) {
		if time.Since(start) > waitTimeout {
			fail("%s-0 has no %d replicas in sync after %v", topic, replicas, waitTimeout)
		}
	}
}
