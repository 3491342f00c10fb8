package recording

import (
	"encoding/binary"
	"hash/crc32"

	"odradek/core/record"
)

// packLegacy appends the recorded form of a message of format 0 or 1. That form consists of the fields before the key,
// followed by the CRC of the original bytes. The key and the value are omitted.
func packLegacy(dst []byte, b *record.Batch) []byte {
	head := record.LegacyKeyAt(b.Data[record.LegacyCRCFrom])
	if len(b.Data) < head+legacyLengths+minBodyBytes {
		return append(append(dst, packedWhole), b.Data...)
	}
	dst = append(append(dst, packedLegacy), b.Data[:head]...)
	return binary.BigEndian.AppendUint32(dst, crc32.ChecksumIEEE(b.Data[record.LegacyCRCFrom:]))
}

// legacyLengths is the size of the lengths of a key and a value.
const legacyLengths = 8

// unpackLegacy appends a message of the recorded size and CRC to out, and returns the input after it.
func unpackLegacy(out, in []byte, left *int) (_, rest []byte, err error) {
	if !record.StartsLegacy(in) {
		return nil, nil, errPacked
	}
	head := record.LegacyKeyAt(in[record.LegacyCRCFrom])
	size := int(binary.BigEndian.Uint32(in[8:])) + record.LogOverhead
	if *left -= size; len(in) < head+4 || size < head+legacyLengths+minBodyBytes || *left < 0 {
		return nil, nil, errPacked
	}
	out = append(out, make([]byte, size)...)
	message := out[len(out)-size:]
	copy(message, in[:head])
	binary.BigEndian.PutUint32(message[head+4:], uint32(size-head-legacyLengths)) // the key is empty
	forgeCRC(message[record.LegacyCRCFrom:], binary.BigEndian.Uint32(in[head:]), crc32.IEEE, crc32.IEEETable)
	return out, in[head+4:], nil
}
