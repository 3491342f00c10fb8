package formats

import (
	"encoding/binary"
	"fmt"

	"odradek/core/record"
	"odradek/core/stream"
)

// TxnEntry is the size of a transaction index entry in Kafka's format: the version (int16), followed by the producer
// ID, the first offset, the marker's offset and the last stable offset (int64 each).
const TxnEntry = 34

func AppendTxn(dst []byte, a *stream.AbortedTxn) []byte {
	be := binary.BigEndian
	dst = be.AppendUint64(be.AppendUint16(dst, 0), uint64(a.Producer))
	return be.AppendUint64(be.AppendUint64(be.AppendUint64(dst, uint64(a.First)), uint64(a.Last)), uint64(a.Stable))
}

func ParseTxn(p []byte) (a stream.AbortedTxn, err error) {
	be := binary.BigEndian
	if v := be.Uint16(p); v != 0 {
		return a, fmt.Errorf("unsupported transaction index version %d", v)
	}
	a = stream.AbortedTxn{Producer: record.ProducerID(be.Uint64(p[2:])), First: record.Offset(be.Uint64(p[10:])),
		Last: record.Offset(be.Uint64(p[18:])), Stable: record.Offset(be.Uint64(p[26:]))}
	if a.First >= a.Last {
		err = fmt.Errorf("invalid aborted transaction: first offset %d is not before last offset %d", a.First, a.Last)
	}
	return a, err
}
