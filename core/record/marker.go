package record

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Marker is the control record that ends a producer's transaction in one partition.
type Marker struct {
	Commit           bool
	CoordinatorEpoch int32 // markers from an older coordinator epoch are rejected
}

// markerValue is the size of a marker's value: int16 version, int32 coordinator epoch.
const markerValue = 6

// Marker parses the transaction marker in a complete control batch. It returns false for other control records, and for
// a batch that compaction has emptied.
func (b *Batch) Marker() (m Marker, ok bool) {
	if !b.Control() || b.Count == 0 || len(b.Data) < HeaderSize {
		return m, false
	}
	records := b.Records(nil, nil)
	if !records.Next() {
		return m, false
	}
	kind, err := ParseControlKey(records.Record.Key)
	if err != nil || kind != ControlCommit && kind != ControlAbort || len(records.Record.Value) < markerValue {
		return m, false
	}
	return Marker{Commit: kind == ControlCommit, CoordinatorEpoch: int32(binary.BigEndian.Uint32(records.Record.Value[2:]))}, true
}

// NewMarker builds the batch of a marker. The caller assigns its offset and leader epoch.
func NewMarker(id ProducerID, epoch int16, m Marker, at UnixMillis) Batch {
	kind := ControlAbort
	if m.Commit {
		kind = ControlCommit
	}
	spec := PlainSpec(AttrTransactional | AttrControl)
	spec.ProducerID, spec.ProducerEpoch = id, epoch
	var build Builder
	build.Reset(spec)
	build.Append(at, AppendControlKey(nil, kind), binary.BigEndian.AppendUint32([]byte{0, 0}, uint32(m.CoordinatorEpoch)), nil)
	b, err := build.Build(nil)
	if err != nil {
		panic(fmt.Sprintf("invariant: cannot build a transaction marker: %v", err))
	}
	b.Data = slices.Clip(b.Data)
	return b
}
