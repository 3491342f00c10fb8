package sharecheck

import "encoding/binary"

// The stored delivery states.
const (
	available    = 0
	acknowledged = 2
	archiving    = 3
	archived     = 4
)

type stateBatch struct {
	first, last int64
	stored
}

// stored is the durable state of one offset.
type stored struct {
	state int8
	count int16
}

func (s stored) finished() bool { return s.state == acknowledged || s.state == archived }

// outranks is the rule for overlapping batches: the higher count wins, then the higher state.
func (s stored) outranks(o stored) bool {
	return s.count > o.count || s.count == o.count && s.state > o.state
}

// stateRecord is a ShareSnapshot or a ShareUpdate.
type stateRecord struct {
	group      string
	partition  int32
	snapshot   bool
	stateEpoch int32
	start      int64
	created    int64 // of a snapshot: when the state was initialized
	completed  int32
	batches    []stateBatch
}

// fields reads Kafka's encoding. It panics at a truncated record, which fails the run.
type fields []byte

func (f *fields) take(n int) (taken fields) {
	taken, *f = (*f)[:n], (*f)[n:]
	return taken
}

func (f *fields) int16() int16 { return int16(binary.BigEndian.Uint16(f.take(2))) }
func (f *fields) int32() int32 { return int32(binary.BigEndian.Uint32(f.take(4))) }
func (f *fields) int64() int64 { return int64(binary.BigEndian.Uint64(f.take(8))) }

func (f *fields) uvarint() int {
	v, n := binary.Uvarint(*f)
	f.take(n)
	return int(v)
}

func parseStateRecord(key, value fields) stateRecord {
	r := stateRecord{snapshot: key.int16() == 0, completed: -1}
	r.group = string(key.take(int(key.int16())))
	key.take(16) // topic ID
	if r.partition = key.int32(); value == nil {
		return r
	}
	value.take(2 + 4) // version and snapshot epoch
	if r.snapshot {
		r.stateEpoch = value.int32()
	}
	value.take(4) // leader epoch
	if r.start = value.int64(); r.snapshot {
		r.created = value.int64()
		value.take(8) // write timestamp
	}
	for range value.uvarint() - 1 {
		first, last, state := value.int64(), value.int64(), value.take(1)
		r.batches = append(r.batches, stateBatch{first, last, stored{int8(state[0]), value.int16()}})
		value.uvarint() // no tagged fields
	}
	for range value.uvarint() {
		if tag, field := value.uvarint(), value.take(value.uvarint()); tag == 0 {
			r.completed = field.int32()
		}
	}
	return r
}
