package image

import (
	"fmt"
	"slices"
	"testing"
)

func tableOf(size int) (t table[nameKey, int]) {
	var o owner
	for i := range size {
		put(&t, &o, nameKey(fmt.Sprintf("topic-%06d", i)), i)
	}
	return t
}

func TestTableYieldsEveryEntryInOrder(t *testing.T) {
	for size := 0; size < 3000; size += 1 + size/20 {
		entries := tableOf(size)
		got := slices.Collect(values(&entries))
		if len(got) != size || !slices.IsSorted(got) || len(slices.Compact(got)) != size {
			t.Fatalf("a table of %d entries yields %v", size, got)
		}
	}
}

// BenchmarkSortedPairs compares the merge with a general sort.
func BenchmarkSortedPairs(b *testing.B) {
	for _, size := range []int{20, 1000, 100_000} {
		entries := tableOf(size)
		b.Run(fmt.Sprint("merge/", size), func(b *testing.B) {
			for b.Loop() {
				sortedPairs(&entries)
			}
		})
		b.Run(fmt.Sprint("sort/", size), func(b *testing.B) {
			for b.Loop() {
				slices.SortFunc(slices.Concat(entries.top[:]...), func(x, y pair[nameKey, int]) int {
					return x.key.compare(y.key)
				})
			}
		})
	}
}
