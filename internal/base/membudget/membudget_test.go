package membudget

import (
	"math"
	"testing"
)

func TestSharesFitTheLimit(t *testing.T) {
	for limit := int64(64 << 20); limit <= 1<<40; limit *= 2 {
		b, heap := Divide(limit), int64(float64(limit)*HeapFraction)
		if sum := b.Requests + b.Responses + b.IdleBuffers + b.Producers + b.Compaction; sum > heap-limit/8 {
			t.Errorf("%+v: the shares take %d of %d bytes of heap", b, sum, heap)
		}
		if b.Tails*3/2 > (limit-heap)/2 {
			t.Errorf("%+v: the tails leave too little for the kernel", b)
		}
	}
}

func TestLimit(t *testing.T) {
	for _, c := range []struct{ heap, machine, want int64 }{
		{858993459, 16 << 30, 1 << 30},
		{819 << 20, 0, 1 << 30},
		{64 << 30, 16 << 30, 16 << 30},
		{math.MaxInt64, 16 << 30, 16 << 30},
		{math.MaxInt64, 0, assumedLimit},
	} {
		if got := Limit(c.heap, c.machine); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
