package sharecheck

import "encoding/binary"

// These are the delivery states as they are stored in the share state topic.
const (
	available    = 0
	acknowledged = 2
	archiving    = 3
	archived     = 4
)

type stateBatch struct {
	first, last int64
	deliveryState
}

// deliveryState is the durable state of one offset.
type deliveryState struct {
	state int8
	count int16
}

func (s deliveryState) finished() bool { return s.state == acknowledged || s.state == archived }

// outranks reports whether s takes precedence over o where two state batches overlap. The higher delivery count wins,
// and then the higher state.
func (s deliveryState) outranks(o deliveryState) bool {
	return s.count > o.count || s.count == o.count && s.state > o.state
}

// stateRecord is a ShareSnapshot or a ShareUpdate.
type stateRecord struct {
	group       string
	topic       [16]byte
	partition   int32
	leaderEpoch int32
	fence       string
	snapshot    bool
	stateEpoch  int32
	start       int64
	created     int64 // for a snapshot, the time at which the state was initialized
	completed   int32
	batches     []stateBatch
}

// fieldReader reads Kafka's encoding. It panics at a truncated record, which fails the run.
type fieldReader []byte

func (f *fieldReader) take(n int) (taken fieldReader) {
	taken, *f = (*f)[:n], (*f)[n:]
	return taken
}

func (f *fieldReader) int16() int16 { return int16(binary.BigEndian.Uint16(f.take(2))) }
func (f *fieldReader) int32() int32 { return int32(binary.BigEndian.Uint32(f.take(4))) }
func (f *fieldReader) int64() int64 { return int64(binary.BigEndian.Uint64(f.take(8))) }

func (f *fieldReader) uvarint() int {
	v, n := binary.Uvarint(*f)
	f.take(n)
	return int(v)
}

func parseStateRecord(key, value fieldReader) stateRecord {
	r := stateRecord{snapshot: key.int16() == 0, completed: -1}
	r.group = string(key.take(int(key.int16())))
	r.topic = [16]byte(key.take(16))
	if r.partition = key.int32(); value == nil {
		return r
	}
	value.take(2 + 4) // version and snapshot epoch
	if r.snapshot {
		r.stateEpoch = value.int32()
	}
	r.leaderEpoch = value.int32()
	if r.start = value.int64(); r.snapshot {
		r.created = value.int64()
		value.take(8) // write timestamp
	}
	for range value.uvarint() - 1 {
		first, last, state := value.int64(), value.int64(), value.take(1)
		r.batches = append(r.batches, stateBatch{first, last, deliveryState{int8(state[0]), value.int16()}})
		value.uvarint() // no tagged fields
	}
	for range value.uvarint() {
		if tag, field := value.uvarint(), value.take(value.uvarint()); tag == 0 {
			r.completed = field.int32()
		} else if tag == 10_000 {
			r.fence = string(field)
		}
	}
	return r
}
