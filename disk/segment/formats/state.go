package formats

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// These files hold a log's state, in Kafka's formats. <offset>.snapshot has the producer state that results from all
// batches below the offset, and leader-epoch-checkpoint has the start offset of each leader epoch.
const (
	SnapshotSuffix = ".snapshot"
	EpochsFile     = "leader-epoch-checkpoint"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A .snapshot file consists of the version (int16), the CRC-32C of the rest (uint32), the number of entries (int32) and
// the entries, which have a fixed size.
const (
	snapshotCRCEnd = 6
	snapshotHeader = 10
	snapshotEntry  = 46
)

func SnapshotName(at record.Offset) string { return fmt.Sprintf("%020d%s", int64(at), SnapshotSuffix) }

func ParseSnapshotName(name string) (record.Offset, bool) {
	digits, is := strings.CutSuffix(name, SnapshotSuffix)
	if !is {
		return 0, false
	}
	return ParseLog(digits + LogSuffix)
}

// FormatSnapshot encodes version 1 of Kafka's producer snapshot. It writes one entry for each retained batch of a
// producer, oldest first, because Kafka keeps only the last entry of each producer ID (decision 4).
func FormatSnapshot(entries []producer.Entry) []byte {
	be := binary.BigEndian
	out := make([]byte, snapshotHeader)
	be.PutUint16(out, 1)
	n := uint32(0)
	put := func(e *producer.Entry, a producer.Appended) {
		n++
		out = be.AppendUint64(out, uint64(e.ID))
		out = be.AppendUint16(out, uint16(e.Epoch))
		out = be.AppendUint32(out, uint32(a.LastSequence))
		out = be.AppendUint64(out, uint64(a.LastOffset))
		out = be.AppendUint32(out, uint32(a.LastOffset-a.BaseOffset))
		out = be.AppendUint64(out, uint64(a.Timestamp))
		coordinator, first := int32(-1), record.NoOffset
		if e.Marked {
			coordinator = e.CoordinatorEpoch
		}
		if e.Open {
			first = e.TxnFirst
		}
		out = be.AppendUint32(out, uint32(coordinator))
		out = be.AppendUint64(out, uint64(first))
	}
	for i := range entries {
		e := &entries[i]
		for _, a := range e.Batches[:e.Count] {
			put(e, a)
		}
		if e.Count == 0 { // only the epoch is known
			put(e, producer.Appended{LastSequence: -1, BaseOffset: record.NoOffset, LastOffset: record.NoOffset,
				Timestamp: record.NoTimestamp})
		}
	}
	be.PutUint32(out[snapshotCRCEnd:], n)
	be.PutUint32(out[2:], crc32.Checksum(out[snapshotCRCEnd:], castagnoli))
	return out
}

// ParseSnapshot decodes a snapshot that FormatSnapshot or Kafka wrote. The result is sorted by producer ID.
func ParseSnapshot(text []byte) ([]producer.Entry, error) {
	be := binary.BigEndian
	if len(text) < snapshotHeader || be.Uint16(text) != 1 {
		return nil, errors.New("the producer snapshot is truncated or its version is not 1")
	}
	if sum := crc32.Checksum(text[snapshotCRCEnd:], castagnoli); sum != be.Uint32(text[2:]) {
		return nil, fmt.Errorf("the producer snapshot has CRC %08x, but its header specifies %08x", sum,
			be.Uint32(text[2:]))
	}
	if n := int64(be.Uint32(text[snapshotCRCEnd:])); n*snapshotEntry != int64(len(text)-snapshotHeader) {
		return nil, fmt.Errorf("the producer snapshot declares %d entries but contains %d bytes of entries", n,
			len(text)-snapshotHeader)
	}
	window := ProducerWindows{}
	for p := text[snapshotHeader:]; len(p) > 0; p = p[snapshotEntry:] {
		epoch := int16(be.Uint16(p[8:]))
		e := window.getOrCreate(record.ProducerID(be.Uint64(p)), epoch)
		coordinator, first := int32(be.Uint32(p[34:])), record.Offset(be.Uint64(p[38:]))
		e.Marked, e.CoordinatorEpoch = coordinator >= 0, max(coordinator, 0)
		e.Open, e.TxnFirst = first >= 0, max(first, 0)
		last, sequence, delta := record.Offset(be.Uint64(p[14:])), int32(be.Uint32(p[10:])), int32(be.Uint32(p[22:]))
		if last < 0 {
			continue
		}
		a := producer.Appended{FirstSequence: record.AddSequence(sequence, -delta), LastSequence: sequence,
			BaseOffset: last - record.Offset(delta),
			LastOffset: last, Timestamp: record.UnixMillis(be.Uint64(p[26:]))}
		if sequence < 0 {
			a.FirstSequence = sequence
		}
		e.Remember(epoch, a)
	}
	return window.Entries(), nil
}

// ProducerWindows accumulates the state of each producer ID.
type ProducerWindows map[record.ProducerID]*producer.Entry

// getOrCreate returns the entry of a producer ID, and creates it if necessary.
func (w ProducerWindows) getOrCreate(id record.ProducerID, epoch int16) *producer.Entry {
	e := w[id]
	if e == nil {
		e = &producer.Entry{ID: id, Epoch: epoch}
		w[id] = e
	}
	return e
}

// Enter applies a batch to its producer's state, as a running broker does. The batch may have an older epoch, which a
// leader accepts after the producer's state has expired.
func (w ProducerWindows) Enter(b *record.Batch) producer.TxnChange {
	if b.Resets() {
		clear(w)
	}
	return w.getOrCreate(b.ProducerID, b.ProducerEpoch).Enter(b)
}

func (w ProducerWindows) Entries() []producer.Entry {
	var out []producer.Entry
	for _, e := range w { // any order: sorted below
		out = append(out, *e)
	}
	slices.SortFunc(out, func(a, b producer.Entry) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

func FormatEpochs(epochs []stream.EpochStart) []byte {
	out := append(strconv.AppendInt([]byte("0\n"), int64(len(epochs)), 10), '\n')
	for _, e := range epochs {
		out = fmt.Appendf(out, "%d %d\n", e.Epoch, e.Start)
	}
	return out
}

// ParseEpochs parses a file that FormatEpochs or Kafka wrote. Any other content, such as the remains of a write that a
// power loss interrupted, is an error.
func ParseEpochs(text []byte) ([]stream.EpochStart, error) {
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if len(lines) < 2 || lines[0] != "0" || lines[1] != strconv.Itoa(len(lines)-2) ||
		!bytes.HasSuffix(text, []byte("\n")) {
		return nil,
			errors.New("invalid leader epoch checkpoint: expected version 0, the entry count, and one entry per line")
	}
	var epochs []stream.EpochStart
	for _, line := range lines[2:] {
		var e stream.EpochStart
		if n, err := fmt.Sscanf(line, "%d %d", &e.Epoch, &e.Start); n != 2 || err != nil {
			return nil, fmt.Errorf("invalid leader epoch entry %q: expected EPOCH OFFSET", line)
		}
		if n := len(epochs); n > 0 && (e.Epoch <= epochs[n-1].Epoch || e.Start <= epochs[n-1].Start) {
			return nil, fmt.Errorf("invalid leader epoch entry %q: epochs and offsets must increase", line)
		}
		epochs = append(epochs, e)
	}
	return epochs, nil
}

// EpochsBelow returns the epochs that begin below an offset.
func EpochsBelow(epochs []stream.EpochStart, end record.Offset) []stream.EpochStart {
	below := stream.NewEpochs(epochs)
	below.TruncateTo(end)
	return below.Entries()
}
