package recording

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"

	"odradek/core/base/mask"
	"odradek/core/config"
	"odradek/core/group"
	"odradek/core/image"
	"odradek/core/record"
)

// Only the header of a data batch is recorded. A replay gets a body of zeros, whose last four bytes are chosen to
// reproduce the original checksum, whether it was valid or not. The core therefore needs no special case for replays.

// Each recorded batch starts with one of these tags.
const (
	packedRest   = iota // the length and the first bytes of the trailing data
	packedWhole         // a marker, or a batch without records
	packedHeader        // the header of a batch with a valid CRC
	packedBadCRC        // a header, and the actual CRC of the corrupt batch
	packedLegacy        // see packLegacy
)

const (
	crcAt          = 17
	crcFrom        = 21
	maxMarkerBytes = 128
	minBodyBytes   = 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// pack appends the recorded form of data batches. If verified is true, their CRCs are already verified.
func pack(dst, data []byte, verified bool) []byte {
	it := record.StoredBatches(data)
	for it.Next() {
		b, crc := &it.Batch, it.Batch.CRC
		if b.Legacy {
			dst = packLegacy(dst, b)
			continue
		}
		if !verified {
			crc = crc32.Checksum(b.Data[crcFrom:], castagnoli)
		}
		switch {
		case b.Size < record.HeaderSize+minBodyBytes || b.Control() && b.Size <= maxMarkerBytes && crc == b.CRC:
			dst = append(append(dst, packedWhole), b.Data...)
		case crc == b.CRC:
			dst = append(append(dst, packedHeader), b.Data[:record.HeaderSize]...)
		default:
			dst = append(append(dst, packedBadCRC), b.Data[:record.HeaderSize]...)
			dst = binary.BigEndian.AppendUint32(dst, crc)
		}
	}
	rest := data[len(data)-it.Rest():]
	return append(binary.AppendUvarint(append(dst, packedRest), uint64(len(rest))), incompleteBatchPrefix(rest)...)
}

// incompleteBatchPrefix returns the part of an incomplete batch that is recorded. It keeps the length and the magic
// byte, because they determine where a parser stops.
func incompleteBatchPrefix(rest []byte) []byte {
	kept := bytes.Clone(rest[:min(len(rest), crcAt)])
	clear(kept[:min(len(kept), 8)])
	clear(kept[min(len(kept), record.LogOverhead):min(len(kept), crcAt-1)])
	return kept
}

var errPacked = errors.New("the recorded batch headers are truncated")

// maxUnpacked limits the total size of the batches in one response.
const maxUnpacked = 1 << 30

// unpack rebuilds the batches from the output of pack. It subtracts their size from the budget *left.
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
		taken := [...]int{packedWhole: int(b.Size), packedHeader: record.HeaderSize,
			packedBadCRC: record.HeaderSize + 4}
		if *left -= int(b.Size); err != nil || kind > packedBadCRC || taken[kind] > len(in) || *left < 0 {
			return nil, errPacked
		}
		at := len(out)
		out, packed = append(out, make([]byte, b.Size)...), in[taken[kind]:]
		switch kind {
		case packedWhole:
			copy(out[at:], in)
		case packedBadCRC:
			b.CRC = binary.BigEndian.Uint32(in[record.HeaderSize:])
			fallthrough
		default:
			copy(out[at:], in[:record.HeaderSize])
			forceBatchCRC(out[at:], b.CRC)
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

// forceBatchCRC sets the last four bytes of a batch so that it has the given CRC. It does so by running the CRC's shift
// register backwards.
func forceBatchCRC(batch []byte, want uint32) {
	if len(batch) < record.HeaderSize+minBodyBytes {
		return
	}
	forgeCRC(batch[crcFrom:], want, crc32.Castagnoli, castagnoli)
}

func forgeCRC(covered []byte, want, polynomial uint32, table *crc32.Table) {
	end := len(covered) - minBodyBytes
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

// maskRecords returns a copy of batches that the core parses, with each record masked. It zeros the bodies of batches
// that the core could not parse.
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
		forceBatchCRC(b.Data, crc)
	}
	rest := data[len(data)-it.Rest():]
	kept := incompleteBatchPrefix(rest)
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

// MaskMetadata masks batches of the metadata log or of a snapshot.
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

// maskTransactions keeps the records that coordinators wrote, whose keys have version 0, and zeros all others.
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
