package cluster

import (
	"fmt"
	"strconv"

	"github.com/cespare/xxhash/v2"
)

// Digest is what a run's trace sums to: two xxhash64 lanes with different seeds. Two runs did the same when their digests are equal.
type Digest [2]uint64

func (d Digest) String() string { return fmt.Sprintf("%016x%016x", d[0], d[1]) }

// trace takes every line of a run: events and effects of cores, faults, what clients do. Each has the virtual time and who it happened to.
type trace struct {
	lanes    [2]*xxhash.Digest
	line     []byte
	unsummed []byte
	at       Time              // of the last line
	stamp    []byte            // that time as text
	sink     func(line []byte) // nil: nobody reads it
}

func newTrace(sink func([]byte)) trace {
	return trace{lanes: [2]*xxhash.Digest{xxhash.NewWithSeed(0x6f647261), xxhash.NewWithSeed(0x64656b21)}, sink: sink}
}

// begin starts a line; what follows is appended to t.line, and end closes it.
func (t *trace) begin(at Time, who string) {
	if at != t.at || t.stamp == nil {
		t.at, t.stamp = at, append(strconv.AppendInt(t.stamp[:0], int64(at), 10), ' ')
	}
	t.line = append(t.line[:0], t.stamp...)
	t.line = append(t.line, who...)
	t.line = append(t.line, ' ')
}

func (t *trace) end() {
	t.line = append(t.line, '\n')
	if t.unsummed = append(t.unsummed, t.line...); len(t.unsummed) >= sumEvery {
		t.sum()
	}
	if t.sink != nil {
		t.sink(t.line)
	}
}

// sumEvery is how many bytes of lines are hashed at once: a call for each line costs more than its
// bytes.
const sumEvery = 2 << 10

func (t *trace) sum() {
	for _, lane := range t.lanes {
		lane.Write(t.unsummed) // never fails
	}
	t.unsummed = t.unsummed[:0]
}

func (t *trace) Digest() Digest {
	t.sum()
	return Digest{t.lanes[0].Sum64(), t.lanes[1].Sum64()}
}
