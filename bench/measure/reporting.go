package measure

import (
	"context"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// With free page reporting, Linux returns large free blocks of memory to the hypervisor about two seconds after they
// were freed. That can block the virtual disk for hundreds of milliseconds, which delays only a broker that syncs.

const (
	reportingParameters = "/sys/module/page_reporting/parameters"
	// defaultReportingDelay is the time before each reporting pass, on kernels that have no parameter for it.
	defaultReportingDelay = 2 * time.Second
	// maxReportingPasses limits the wait, because other programs may keep freeing memory.
	maxReportingPasses = 8
	// scatterStep is the distance between the pages that Scatter keeps. Linux reports only blocks of 2 MiB or more.
	// The blocks in between must be large, because the page cache allocates one block for each large write.
	scatterStep = 2<<20 - 64<<10
)

// Scatter makes size bytes of touched memory available to other processes, without triggering free page reporting. It
// keeps single pages in between, so that no free block is large enough. Call Free after the measurement.
func Scatter(size int64) (*Reserve, error) {
	r, err := hold(size, unix.MADV_NOHUGEPAGE)
	if err != nil {
		return nil, err
	}
	var kept []unix.Iovec
	for at := 0; at+scatterStep <= len(r.memory); at += scatterStep {
		_ = unix.Madvise(r.memory[at+os.Getpagesize():at+scatterStep], unix.MADV_DONTNEED) // it only saves time
		kept = append(kept, unix.Iovec{Base: &r.memory[at], Len: 1})
	}
	r.pin(kept)
	return r, nil
}

// pin splices pages into pipes, whose references keep memory compaction from moving the pages and merging the free
// blocks between them. If that fails, the blocks last only until the next compaction.
func (r *Reserve) pin(pages []unix.Iovec) {
	const pipeBytes = 1 << 20 // the default of fs.pipe-max-size
	for part := range slices.Chunk(pages, pipeBytes/os.Getpagesize()) {
		var pipe [2]int
		if unix.Pipe2(pipe[:], unix.O_CLOEXEC) != nil {
			return
		}
		r.pipes = append(r.pipes, pipe[:]...)
		_, _ = unix.FcntlInt(uintptr(pipe[1]), unix.F_SETPIPE_SZ, pipeBytes)
		_, _ = unix.Vmsplice(pipe[1], part, unix.SPLICE_F_NONBLOCK)
	}
}

// AwaitPageReporting waits until the kernel has reported the memory that was freed before the call. It returns false if
// the kernel was still reporting at the time limit.
func AwaitPageReporting(ctx context.Context) (settled bool) {
	debug.FreeOSMemory() // otherwise Go's scavenger frees this memory during the measurement
	return awaitReporting(ctx, func(name string) (int64, bool) {
		text, _ := os.ReadFile(filepath.Join(reportingParameters, name))
		n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		return n, err == nil
	})
}

func awaitReporting(ctx context.Context, parameter func(name string) (int64, bool)) (settled bool) {
	if order, ok := parameter("page_reporting_order"); !ok || int32(order) < 0 { // -1 until a driver registers
		return true
	}
	delay := defaultReportingDelay
	if ms, ok := parameter("page_reporting_delay_ms"); ok && ms > 0 {
		delay = time.Duration(ms) * time.Millisecond
	}
	quiet := delay + delay/4
	reported, counted := parameter("reported_kib")
	if !counted {
		quiet *= 2 // most kernels have no counter, so allow for a second pass
	}
	start := time.Now()
	for changed := start; time.Since(changed) < quiet; time.Sleep(delay / 40) {
		if ctx.Err() != nil || time.Since(start) > maxReportingPasses*delay {
			return false
		}
		if now, _ := parameter("reported_kib"); now != reported {
			reported, changed = now, time.Now()
		}
	}
	return true
}
