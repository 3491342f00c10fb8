package recording

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"odradek/core/config"
	"odradek/core/group"
	"odradek/core/image"
	"odradek/core/mask"
	"odradek/core/record"
)

// Of a batch with a payload only the header is written. A replay gets a body of zeros whose last four
// bytes are chosen so that the CRC comes out as it did, right or wrong: the core needs no switch.

// What is written of batches, one after another.
const (
	packedRest   = iota // its length, and what is kept of its beginning
	packedWhole         // a marker, or a batch without records
	packedHeader        // of a batch whose CRC is right
	packedWrong         // a header, and the CRC that its bytes had
	packedLegacy        // see packLegacy
)

const (
	crcAt      = 17
	crcFrom    = 21
	markerMost = 128 // bytes
	bodyLeast  = 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// pack appends what is written of batches with payloads. sound says that their CRCs are right.
func pack(dst, data []byte, sound bool) []byte {
	it := record.StoredBatches(data)
	for it.Next() {
		b, crc := &it.Batch, it.Batch.CRC
		if b.Legacy {
			dst = packLegacy(dst, b)
			continue
		}
		if !sound {
			crc = crc32.Checksum(b.Data[crcFrom:], castagnoli)
		}
		switch {
		case b.Size < record.HeaderSize+bodyLeast || b.Control() && b.Size <= markerMost && crc == b.CRC:
			dst = append(append(dst, packedWhole), b.Data...)
		case crc == b.CRC:
			dst = append(append(dst, packedHeader), b.Data[:record.HeaderSize]...)
		default:
			dst = append(append(dst, packedWrong), b.Data[:record.HeaderSize]...)
			dst = binary.BigEndian.AppendUint32(dst, crc)
		}
	}
	rest := data[len(data)-it.Rest():]
	return append(binary.AppendUvarint(append(dst, packedRest), uint64(len(rest))), beginning(rest)...)
}

// beginning is what is kept of bytes that are no whole batch: the length and the version, at which a
// reader gives up.
func beginning(rest []byte) []byte {
	kept := bytes.Clone(rest[:min(len(rest), crcAt)])
	clear(kept[:min(len(kept), 8)])
	clear(kept[min(len(kept), record.LogOverhead):min(len(kept), crcAt-1)])
	return kept
}

var errPacked = errors.New("the recorded batch headers are truncated")

// unpackedMost bounds the batches of one answer.
const unpackedMost = 1 << 30

// unpack makes batches of what pack has written. left is how many bytes it may still make.
func unpack(packed []byte, left *int) ([]byte, error) {
	out := []byte{}
	for len(packed) > 0 && packed[0] != packedRest {
		kind, in := packed[0], packed[1:]
		if kind == packedLegacy {
			var err error
			if out, packed, err = unpackLegacy(out, in, left); err != nil {
				return nil, err
			}
			continue
		}
		b, err := record.ParseStored(in)
		taken := [...]int{packedWhole: int(b.Size), packedHeader: record.HeaderSize, packedWrong: record.HeaderSize + 4}
		if *left -= int(b.Size); err != nil || kind > packedWrong || taken[kind] > len(in) || *left < 0 {
			return nil, errPacked
		}
		at := len(out)
		out, packed = append(out, make([]byte, b.Size)...), in[taken[kind]:]
		switch kind {
		case packedWhole:
			copy(out[at:], in)
		case packedWrong:
			b.CRC = binary.BigEndian.Uint32(in[record.HeaderSize:])
			fallthrough
		default:
			copy(out[at:], in[:record.HeaderSize])
			forge(out[at:], b.CRC)
		}
	}
	rest, size := binary.Uvarint(packed[min(len(packed), 1):])
	if size <= 0 || rest > uint64(*left) {
		return nil, errPacked
	}
	*left -= int(rest)
	at := len(out)
	out = append(out, make([]byte, rest)...)
	copy(out[at:], packed[1+size:])
	return out, nil
}

// forge sets the last four bytes of a batch so that its CRC is the one that is wanted. It runs the
// CRC's shift register backwards over them.
func forge(batch []byte, want uint32) {
	if len(batch) < record.HeaderSize+bodyLeast {
		return
	}
	forgeCRC(batch[crcFrom:], want, crc32.Castagnoli, castagnoli)
}

func forgeCRC(covered []byte, want, polynomial uint32, table *crc32.Table) {
	end := len(covered) - bodyLeast
	register := ^want
	for range 32 {
		if register&(1<<31) != 0 {
			register = (register^polynomial)<<1 | 1
		} else {
			register <<= 1
		}
	}
	binary.LittleEndian.PutUint32(covered[end:], register^^crc32.Checksum(covered[:end], table))
}

// maskRecords returns a copy of batches that the core reads, with each record masked. Batches that it
// would not read lose their bodies.
func maskRecords(data []byte, each func(key, value []byte)) []byte {
	data = bytes.Clone(data)
	it := record.Batches(data)
	for it.Next() {
		b := &it.Batch
		crc := crc32.Checksum(b.Data[crcFrom:], castagnoli)
		if crc == b.CRC && b.Control() {
			continue
		}
		if crc == b.CRC && maskEach(b, each) {
			binary.BigEndian.PutUint32(b.Data[crcAt:], crc32.Checksum(b.Data[crcFrom:], castagnoli))
			continue
		}
		clear(b.Data[record.HeaderSize:])
		forge(b.Data, crc)
	}
	rest := data[len(data)-it.Rest():]
	kept := beginning(rest)
	clear(rest)
	copy(rest, kept)
	return data
}

func maskEach(b *record.Batch, each func(key, value []byte)) bool {
	if b.Attributes.Codec() != record.CodecNone {
		return false
	}
	records := b.Records(nil, nil)
	for records.Next() {
		each(records.Record.Key, records.Record.Value)
		for _, h := range records.Record.Headers {
			clear(h.Key)
			clear(h.Value)
		}
	}
	return records.Err() == nil
}

// MaskMetadata stands for batches of the metadata log, or of a snapshot.
func MaskMetadata(m *mask.Masks, data []byte) []byte {
	return maskRecords(data, func(_, value []byte) {
		const head = 3 // frame, type and version
		if len(value) <= head {
			return
		}
		if kind, _ := binary.Uvarint(value[1:]); !image.HoldsSecrets(image.Type(kind)) {
			return
		}
		if r, version, err := image.ParseRecord(value); err == nil {
			image.Mask(m, r, config.Secret)
			if masked, err := image.AppendRecord(nil, r, version); err == nil && len(masked) == len(value) {
				copy(value, masked)
				return
			}
		}
		clear(value[head:])
	})
}

func maskGroups(m *mask.Masks, data []byte) []byte {
	return maskRecords(data, func(key, value []byte) { group.MaskStored(m, key, value) })
}

// maskTransactions keeps what coordinators have written: their keys have the version 0.
func maskTransactions(data []byte) []byte {
	return maskRecords(data, func(key, value []byte) {
		if len(key) < 2 || key[0] != 0 || key[1] != 0 {
			clear(key[min(len(key), 2):])
			clear(value)
		}
	})
}

// maskShareState keeps the snapshots and updates of __share_group_state, which hold only names and offsets.
func maskShareState(data []byte) []byte {
	return maskRecords(data, func(key, value []byte) {
		if len(key) < 2 || key[0] != 0 || key[1] > 1 {
			clear(key[min(len(key), 2):])
			clear(value)
		}
	})
}
