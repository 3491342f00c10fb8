package tiermsg

import (
	"reflect"
	"testing"
)

func TestEachFindingIsEncoded(t *testing.T) {
	for _, want := range []PartitionStatus{{Adopted: Range{1, 2}}, {Expiring: 3}, {Unknown: 4}, {UnknownFrom: 5},
		{Kept: true}} {
		var got ManageTierResponse
		if err := got.ReadFrom((&ManageTierResponse{Partitions: []PartitionStatus{want}}).AppendTo(nil)); err != nil {
			t.Fatal(err)
		}
		if got.Partitions[0].Missing = nil; !reflect.DeepEqual(got.Partitions[0], want) {
			t.Errorf("%+v is decoded as %+v", want, got.Partitions[0])
		}
	}
}
