package e2e

import (
	"regexp"
	"runtime"
	"strconv"
	"testing"

	"odradek/internal/testkit/need"
)

// TestInitializersStaySmall limits the cost of package initializers, which run at the start of every command and every
// node. It measures their allocations, because timings are unreliable on a busy machine. To find the cause of a
// failure, run GODEBUG=inittrace=1 odradek version.
func TestInitializersStaySmall(t *testing.T) {
	t.Parallel()
	const maxBytes, maxAllocations = 4_600_000, 42_000
	out, err := ownCommand(t, "GODEBUG=inittrace=1").command(t, "version").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var bytes, allocations int
	for _, m := range regexp.MustCompile(`(?m)^init .* (\d+) bytes, (\d+) allocs`).FindAllSubmatch(out, -1) {
		size, _ := strconv.Atoi(string(m[1]))
		count, _ := strconv.Atoi(string(m[2]))
		bytes, allocations = bytes+size, allocations+count
	}
	t.Logf("the initializers allocate %d bytes in %d objects", bytes, allocations)
	if allocations == 0 || bytes > maxBytes || allocations > maxAllocations {
		t.Errorf("the limits are %d bytes and %d objects", maxBytes, maxAllocations)
	}
}

func TestIdleMemory(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("reads /proc")
	}
	t.Parallel()
	n := start(t)
	memory := n.memory
	if need.Portable { // this build cannot unmap the pages of the executable that it has used at its start
		memory = func() int64 { return n.resident("RssAnon:") }
	}
	until(t, "the idle node has less than 30 MB of resident memory", func() bool { return memory() < 30e6 })
	t.Logf("%d bytes are resident", memory())
}
