package oracle

import (
	"encoding/binary"
	"hash/crc32"
	"slices"

	"odradek/core/record"
)

// wrongs are ways in which a client may get the header of a batch wrong: where, how many bytes, and
// what it then says. None may be taken.
var wrongs = []struct {
	name  string
	at    int
	bytes []byte
}{
	{"a last offset delta that does not match the record count", 23, []byte{0, 0, 3, 0xe8}},
	{"no records", 57, []byte{0, 0, 0, 0}},
	{"the control batch flag set", 22, []byte{0x20}},
	{"the delete horizon flag set", 22, []byte{0x40}},
	{"an unknown compression codec", 22, []byte{0x07}},
	{"a negative producer ID", 43, []byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xfe}},
	{"a producer ID and a negative sequence number", 43, []byte{0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0xff, 0xff, 0xff, 0xff}},
	{"a negative producer epoch", 43, []byte{0, 0, 0, 0, 0, 0, 0, 1, 0xff, 0xff, 0, 0, 0, 0}},
	{"a record count that is far too large", 57, []byte{0x7f, 0xff, 0xff, 0xff}},
}

// CheckPrepare shows the validation of what clients produce the same batch with a header that is
// wrong, under a CRC that is right: each seed has many, and which is tried its own bytes say.
func CheckPrepare(run Run, data []byte, takes func(batch []byte) bool) {
	if len(data) < record.HeaderSize {
		return
	}
	f, wrong := findings{run}, &wrongs[int(data[len(data)-1]^data[20])%len(wrongs)]
	bad := slices.Clone(data)
	copy(bad[wrong.at:], wrong.bytes)
	if seal(bad); takes(bad) {
		f.broken("prepare", "validation accepted a batch with %s", wrong.name)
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
		f.broken("prepare", "validation accepted a batch with a six-byte varint as a record length")
	}
}

// seal gives a batch the CRC of its bytes.
func seal(batch []byte) {
	binary.BigEndian.PutUint32(batch[17:], crc32.Checksum(batch[21:], crc32.MakeTable(crc32.Castagnoli)))
}
