package record

import "testing"

func TestMarkerRoundTrip(t *testing.T) {
	for _, want := range []Marker{{Commit: true, CoordinatorEpoch: 7}, {CoordinatorEpoch: 0}} {
		b := NewMarker(42, 3, want, 1000)
		if err := b.CheckCRC(); err != nil {
			t.Fatal(err)
		}
		if got, ok := b.Marker(); !ok || got != want {
			t.Errorf("got %+v, %v; want %+v", got, ok, want)
		}
		parsed, err := ParseHeader(b.Data)
		if err != nil || parsed.ProducerID != 42 || parsed.ProducerEpoch != 3 || parsed.BaseSequence != NoSequence || !parsed.Control() {
			t.Errorf("header %+v, %v", parsed, err)
		}
	}
}

func TestOtherBatchesAreNotMarkers(t *testing.T) {
	var build Builder
	build.Reset(PlainSpec(AttrControl))
	build.Append(0, AppendControlKey(nil, ControlLeaderChange), []byte{0, 0, 0, 0, 0, 0}, nil)
	b, err := build.Build(nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := b.Marker(); ok {
		t.Error("a leader change was parsed as a marker")
	}
	emptied := NewMarker(1, 1, Marker{Commit: true}, 0)
	emptied.Count, emptied.Data = 0, emptied.Data[:HeaderSize]
	if _, ok := emptied.Marker(); ok {
		t.Error("an emptied batch was parsed as a marker")
	}
}
