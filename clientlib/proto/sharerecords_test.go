package proto

import (
	"maps"
	"testing"

	"odradek/core/base/prng"
	"odradek/core/record"
)

// Every acquired offset is accounted for once, and an offset that may have a record is never a gap.
func TestAcquisitionAccountsForEveryOffset(t *testing.T) {
	const delivered = AckAccept
	for seed := range uint64(500) {
		rng := prng.FromNumber(seed, 0)
		var data []byte
		var end, intact record.Offset
		records, corrupt := map[record.Offset]bool{}, false
		for range rng.IntN(6) {
			spec := record.PlainSpec([]record.Attributes{0, 0, record.AttrControl}[rng.IntN(3)])
			spec.BaseOffset = end + record.Offset(rng.IntN(3))
			var builder record.Builder
			builder.Reset(spec)
			for end = spec.BaseOffset; end == spec.BaseOffset || rng.IntN(3) > 0; end++ {
				builder.Append(0, nil, []byte{byte(end)}, nil)
				records[end] = spec.Attributes == 0
			}
			batch, err := builder.Build(nil)
			if err != nil {
				t.Fatal(err)
			}
			if data = append(data, batch.Data...); rng.IntN(10) == 0 {
				data[len(data)-2], corrupt = ^data[len(data)-2], true
			} else if !corrupt {
				intact = end
			}
		}
		var a acquisition
		want, got := map[record.Offset]AckType{}, map[record.Offset]AckType{}
		for o := record.Offset(rng.IntN(3)); o < end+2; o += record.Offset(rng.IntN(3)) {
			r := acquiredRange{FirstOffset: int64(o), LastOffset: int64(o) + int64(rng.IntN(6))}
			for a.ranges = append(a.ranges, r); int64(o) <= r.LastOffset; o++ {
				if want[o] = ackGap; o >= intact {
					want[o] = AckRelease
				} else if records[o] {
					want[o] = delivered
				}
			}
		}
		if err := a.read(nil, data); err != nil && !corrupt {
			t.Fatalf("seed %d: %v", seed, err)
		}
		offsets := 0
		for _, d := range a.out {
			for o := d.Offset; o <= d.last; o, offsets = o+1, offsets+1 {
				if got[o] = d.queued.kind; !d.internal && d.Value[0] == byte(o) {
					got[o] = delivered
				}
			}
		}
		if !maps.Equal(got, want) || offsets != len(want) {
			t.Fatalf("seed %d: got %v for %d offsets, want %v", seed, got, offsets, want)
		}
	}
}
