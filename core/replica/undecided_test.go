package replica

import (
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/replica/partition"
)

// A transaction is undecided until a truncation removes the offsets that may have held its marker.
func TestTruncationReopensUndecidedTransaction(t *testing.T) {
	for end, want := range map[record.Offset]bool{2: false, 4: false, 6: false, 7: true} {
		rep := Replica{Partition: &partition.Partition{}}
		rep.Lost = []contract.OffsetRange{{From: 2, To: 4, LostMarker: 6}, {From: 6, To: 7}}
		if rep.ForgetLostAbove(end); rep.HasUndecided() != want || rep.IsLost(2) != want {
			t.Errorf("after a truncation to offset %d, the lost ranges are %+v", end, rep.Lost)
		}
	}
}

func TestFollowerMayCopyUndecidedTransaction(t *testing.T) {
	var rep Replica
	rep.Lost = []contract.OffsetRange{{From: 2, To: 4, LostMarker: 6}, {From: 6, To: 7},
		{From: 8, To: 10, LostMarker: 10, Merged: true}}
	for from, want := range map[record.Offset]record.Offset{0: 6, 3: 6, 6: 6, 7: 8, 9: 9, 10: 12} {
		if end := rep.CopyableEnd(from, 12); end != want {
			t.Errorf("a follower may copy from offset %d up to %d, want %d", from, end, want)
		}
	}
}
