//go:build !unix

package main

import "time"

var processStart = time.Now()

// cpuSeconds approximates the CPU time of this single-threaded process by its age.
func cpuSeconds() float64 { return time.Since(processStart).Seconds() }
