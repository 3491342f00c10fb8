// Package membudget divides a node's memory limit into shares (design record 92). It only computes sizes: the owner of
// each share enforces it.
package membudget

import "math"

// HeapFraction is the fraction of the limit that the Go runtime may use. The rest is for the tails of write-behind, and
// for kernel memory that is charged to the process: mappings, sockets and dirty file pages.
const HeapFraction = 0.8

const (
	// assumedLimit applies on platforms that do not report the size of their memory.
	assumedLimit = 4 << 30
	// maxCache limits the shares that gain nothing from more memory.
	maxCache = 64 << 20
	// maxTables is the memory that Iceberg writers need for data files of full size.
	maxTables = 512 << 20
)

// Budget holds the shares of a memory limit, in bytes. What they leave of the heap is for metadata, partitions and
// garbage.
type Budget struct {
	Limit int64

	Requests    int64 // requests that are being received or processed, and records fetched from leaders
	Responses   int64 // responses that clients have not read
	IdleBuffers int64 // request buffers that are kept for reuse
	Producers   int64 // the state of idempotent and transactional producers
	Groups      int64 // groups and committed offsets
	Compaction  int64 // the key map of log compaction
	Tails       int64 // write-behind, which is outside the Go heap and may reach 1.5 times its share

	// Connections is the memory that the connections of clients may use. It is a last resort and overlaps the other
	// shares, so that a node with many quiet clients can use its memory for them.
	Connections int64
	// Tables is for the writers of Iceberg tables. It overlaps the shares too, because most nodes have no tables.
	Tables int64
}

// Divide returns the shares of a limit.
func Divide(limit int64) Budget {
	return Budget{
		Limit:       limit,
		Requests:    limit / 4,
		Responses:   limit / 8,
		IdleBuffers: min(limit/32, maxCache),
		Producers:   limit / 16 * 3,
		Groups:      limit / 8,
		Compaction:  limit / 16,
		Tails:       min(limit/20, maxCache),
		Connections: limit / 2,
		Tables:      min(limit/8, maxTables),
	}
}

// Limit returns a node's memory limit. heapLimit is the soft limit of the Go runtime, which comes from GOMEMLIMIT or
// the cgroup, and is math.MaxInt64 without either. machine is the size of physical memory, or 0 if it is unknown.
func Limit(heapLimit, machine int64) int64 {
	const mib = 1 << 20
	switch {
	case heapLimit < math.MaxInt64/2:
		limit := max(int64(math.Round(float64(heapLimit)/HeapFraction/mib)), 1) * mib
		if machine > 0 {
			return min(limit, machine)
		}
		return limit
	case machine > 0:
		return machine
	}
	return assumedLimit
}
