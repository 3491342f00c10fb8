// Package validation is the oracle that checks that the broker rejects malformed record batches.
package validation

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"odradek/core/record"
	"odradek/sim/oracle"
)

// wrongs are ways in which a client may get the header of a batch wrong: where, how many bytes, and
// what it then says. None may be taken.
var wrongs = []struct {
	name  string
	at    int
	bytes []byte
}{
	{"the batch header has a lastOffsetDelta that is not the record count minus one", 23, []byte{0, 0, 3, 0xe8}},
	{"the batch has no records", 57, []byte{0, 0, 0, 0}},
	{"the batch is marked as a control batch, which clients must not send", 22, []byte{0x20}},
	{"the batch has the delete horizon flag, which only log compaction may set", 22, []byte{0x40}},
	{"the batch specifies an unknown compression codec", 22, []byte{0x07}},
	{"the batch has an invalid negative producer ID", 43, []byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xfe}},
	{"the batch has a producer ID but a negative sequence number",
		43, []byte{0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0xff, 0xff, 0xff, 0xff}},
	{"the batch has a producer ID but a negative producer epoch",
		43, []byte{0, 0, 0, 0, 0, 0, 0, 1, 0xff, 0xff, 0, 0, 0, 0}},
	{"the batch header declares far more records than the batch contains", 57, []byte{0x7f, 0xff, 0xff, 0xff}},
}

// CheckPrepare shows the validation of what clients produce the same batch with a header that is
// wrong, under a CRC that is right: each seed has many, and which is tried its own bytes say.
func CheckPrepare(run oracle.Run, data []byte, takes func(batch []byte) bool) {
	if len(data) < record.HeaderSize {
		return
	}
	wrong := &wrongs[int(data[len(data)-1]^data[20])%len(wrongs)]
	bad := slices.Clone(data)
	copy(bad[wrong.at:], wrong.bytes)
	if seal(bad); takes(bad) {
		run.Broken("prepare", "the broker accepted a record batch that it should have rejected: "+wrong.name)
	}
	// A first record whose length takes six bytes, of which a number of 32 bits has at most five.
	// Where the batch is compressed, or the length takes more than one byte anyway, there is none.
	if data[22]&7 != 0 || len(data) == record.HeaderSize || data[record.HeaderSize] >= 0x80 {
		return
	}
	bad = slices.Insert(slices.Clone(data), record.HeaderSize+1, 0x80, 0x80, 0x80, 0x80, 0)
	bad[record.HeaderSize] |= 0x80
	binary.BigEndian.PutUint32(bad[8:], uint32(len(bad)-record.LogOverhead))
	if seal(bad); takes(bad) {
		run.Broken("prepare", "the broker accepted a record batch that it should have rejected: a record length is "+
			"encoded as a six-byte varint, and the maximum is five bytes")
	}
}

// seal gives a batch the CRC of its bytes.
func seal(batch []byte) {
	binary.BigEndian.PutUint32(batch[17:], crc32.Checksum(batch[21:], crc32.MakeTable(crc32.Castagnoli)))
}
