package prewrite

import (
	"slices"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
)

func TestGather(t *testing.T) {
	var build record.Builder
	build.Reset(record.PlainSpec(0))
	build.Append(1, nil, []byte("value"), nil)
	batch, err := build.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	short := batch
	short.Data = short.Data[:5]
	a, b := stream.ID{Partition: 0}, stream.ID{Partition: 1}
	ops := map[rune]contract.DiskOp{
		'a': {Kind: contract.DiskAppend, Stream: a, Batch: batch},
		'b': {Kind: contract.DiskAppend, Stream: b, Batch: batch},
		'R': {Kind: contract.DiskRoll, Stream: a},
		'T': {Kind: contract.DiskTruncate, Stream: a},
		'!': {Kind: contract.DiskAppend, Stream: a, Batch: short},
	}
	var set Set // reused, as by a writer
	for _, c := range []struct{ ops, want string }{
		{"abab", "aabb"}, {"", ""}, {"Ra", ""}, {"abRab", "abb"}, {"baTa", "ba"}, {"a!a", "a"}, {"a", "a"},
	} {
		var list []contract.DiskOp
		for _, name := range c.ops {
			list = append(list, ops[name])
		}
		set.Gather(list)
		var got []byte
		for _, r := range set.Runs {
			got = append(got, slices.Repeat([]byte{'a' + byte(r.Stream.Partition)}, len(r.Bufs))...)
			if r.Size != int64(len(r.Bufs)*len(batch.Data)) {
				t.Errorf("%s: a run of %d batches has %d bytes", c.ops, len(r.Bufs), r.Size)
			}
		}
		if string(got) != c.want {
			t.Errorf("%s: gathered %q, want %q", c.ops, got, c.want)
		}
	}
}
