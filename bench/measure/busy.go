package measure

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// BusyCPU waits for a period, and returns the share of the machine's CPU time that was in use, from 0 to 1.
func BusyCPU(period time.Duration) float64 {
	before, _ := os.ReadFile("/proc/stat") // without it, the result is 0
	time.Sleep(period)
	after, _ := os.ReadFile("/proc/stat")
	return busyBetween(string(before), string(after))
}

func busyBetween(before, after string) float64 {
	all := parseSteal(after).all - parseSteal(before).all
	return float64(all-idleTicks(after)+idleTicks(before)) / float64(max(all, 1))
}

// idleTicks returns the sum of the idle and iowait columns in the first line of /proc/stat.
func idleTicks(stat string) int64 {
	fields := strings.Fields(stat)
	if len(fields) < 9 {
		return 0
	}
	idle, _ := strconv.ParseInt(fields[4], 10, 64)
	iowait, _ := strconv.ParseInt(fields[5], 10, 64)
	return idle + iowait
}
