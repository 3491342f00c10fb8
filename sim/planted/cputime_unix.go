//go:build unix

package main

import "golang.org/x/sys/unix"

// cpuSeconds returns the CPU time that this process has used.
func cpuSeconds() float64 {
	var usage unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &usage) // it fails only for invalid arguments
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}
