package measure

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// JITThreads is the CPU time of the compiler threads of JVMs, by thread.
type JITThreads map[string]time.Duration

// ReadJITThreads finds the compiler threads of HotSpot processes by their names.
func ReadJITThreads(pids []int) JITThreads {
	threads := JITThreads{}
	for _, pid := range pids {
		stats, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
		for _, name := range stats {
			// Linux truncates "C1 CompilerThread0" and "C2 CompilerThread0" to 15 characters.
			if text, err := os.ReadFile(name); err == nil && strings.Contains(string(text), " CompilerThre) ") {
				threads[name], _ = parseStat(string(text))
			}
		}
	}
	return threads
}

// Since returns the CPU time that the threads have used since before. It omits threads that have ended.
func (t JITThreads) Since(before JITThreads) (sum time.Duration) {
	for name, used := range t {
		sum += max(used-before[name], 0)
	}
	return sum
}

// Prioritize raises the scheduling priority of the threads until restore is called. Without the privilege to do so, it
// has no effect.
func (t JITThreads) Prioritize() (restore func()) {
	const niceZero, boost = 20, 10 // the system call returns 20 minus the nice value
	own, err := syscall.Getpriority(syscall.PRIO_PROCESS, 0)
	if err != nil {
		return func() {}
	}
	set := func(nice int) {
		for name := range t {
			if thread, err := strconv.Atoi(filepath.Base(filepath.Dir(name))); err == nil {
				_ = syscall.Setpriority(syscall.PRIO_PROCESS, thread, nice)
			}
		}
	}
	set(niceZero - own - boost)
	return func() { set(niceZero - own) }
}
