package segment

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

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/vfs"
)

// Files of a log's state, as Kafka has them: <offset>.snapshot holds the producers as of everything
// below the offset, leader-epoch-checkpoint where each epoch begins.
const (
	snapshotSuffix = ".snapshot"
	epochsFile     = "leader-epoch-checkpoint"
)

// Sizes of a .snapshot: version i16 and CRC-32C u32 of what follows, the count i32, and an entry.
const (
	snapshotCRCEnd = 6
	snapshotHeader = 10
	snapshotEntry  = 46
)

func snapshotName(at record.Offset) string { return fmt.Sprintf("%020d%s", int64(at), snapshotSuffix) }

func parseSnapshotName(name string) (record.Offset, bool) {
	digits, is := strings.CutSuffix(name, snapshotSuffix)
	if !is {
		return 0, false
	}
	return parseLog(digits + logSuffix)
}

// FormatSnapshot writes Kafka's producer snapshot, version 1. A producer has an entry for each batch remembered, oldest first: of several entries of one id
// Kafka keeps the last (decision 4).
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
			put(e, producer.Appended{LastSequence: -1, BaseOffset: record.NoOffset, LastOffset: record.NoOffset, Timestamp: record.NoTimestamp})
		}
	}
	be.PutUint32(out[snapshotCRCEnd:], n)
	be.PutUint32(out[2:], crc32.Checksum(out[snapshotCRCEnd:], castagnoli))
	return out
}

// ParseSnapshot reads what FormatSnapshot or Kafka wrote, sorted by producer id.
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
	window := producerWindows{}
	for p := text[snapshotHeader:]; len(p) > 0; p = p[snapshotEntry:] {
		epoch := int16(be.Uint16(p[8:]))
		e := window.of(record.ProducerID(be.Uint64(p)), epoch)
		coordinator, first := int32(be.Uint32(p[34:])), record.Offset(be.Uint64(p[38:]))
		e.Marked, e.CoordinatorEpoch = coordinator >= 0, max(coordinator, 0)
		e.Open, e.TxnFirst = first >= 0, max(first, 0)
		last, sequence, delta := record.Offset(be.Uint64(p[14:])), int32(be.Uint32(p[10:])), int32(be.Uint32(p[22:]))
		if last < 0 {
			continue
		}
		a := producer.Appended{FirstSequence: record.AddSequence(sequence, -delta), LastSequence: sequence, BaseOffset: last - record.Offset(delta),
			LastOffset: last, Timestamp: record.UnixMillis(be.Uint64(p[26:]))}
		if sequence < 0 {
			a.FirstSequence = sequence
		}
		e.Remember(epoch, a)
	}
	return window.entries(), nil
}

// producerWindows gathers what is known of each producer id.
type producerWindows map[record.ProducerID]*producer.Entry

// of returns the entry of a producer id, new or not.
func (w producerWindows) of(id record.ProducerID, epoch int16) *producer.Entry {
	e := w[id]
	if e == nil {
		e = &producer.Entry{ID: id, Epoch: epoch}
		w[id] = e
	}
	return e
}

// enter takes in a batch of a producer, unless a later epoch was seen: then the producer was fenced, and no leader took the batch.
func (w producerWindows) enter(b *record.Batch) producer.TxnChange {
	e := w.of(b.ProducerID, b.ProducerEpoch)
	if b.ProducerEpoch < e.Epoch {
		return producer.TxnChange{}
	}
	return e.Enter(b)
}

func (w producerWindows) entries() []producer.Entry {
	var out []producer.Entry
	for _, e := range w { // any order: sorted below
		out = append(out, *e)
	}
	slices.SortFunc(out, func(a, b producer.Entry) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

func formatEpochs(epochs []stream.EpochStart) []byte {
	out := append(strconv.AppendInt([]byte("0\n"), int64(len(epochs)), 10), '\n')
	for _, e := range epochs {
		out = fmt.Appendf(out, "%d %d\n", e.Epoch, e.Start)
	}
	return out
}

// parseEpochs reads what formatEpochs or Kafka wrote. Anything else is an error, for example the bytes that a power loss leaves.
func parseEpochs(text []byte) ([]stream.EpochStart, error) {
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if len(lines) < 2 || lines[0] != "0" || lines[1] != strconv.Itoa(len(lines)-2) || !bytes.HasSuffix(text, []byte("\n")) {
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

// writeState puts down what lies below offset at, unsynced: the next checkpoint syncs it. A crash leaves files that are whole or that recovery sees through:
// the snapshot has a CRC and the epochs their number.
func (d *Dir) writeState(l *Log, at record.Offset, s *contract.LogState) error {
	if s == nil {
		return nil
	}
	if err := d.writeEpochs(l, s.Epochs, at); err != nil {
		return err
	}
	l.stateEnd = max(l.stateEnd, at)
	if slices.Contains(l.snapshots, at) {
		return nil
	}
	if err := d.replace(l, snapshotName(at), FormatSnapshot(s.Producers)); err != nil {
		return err
	}
	l.snapshots = append(l.snapshots, at)
	return nil
}

// replace makes a small file of a log anew, in place of one of that name, unsynced.
func (d *Dir) replace(l *Log, name string, text []byte) error {
	aside := l.folder + "/" + name + tmpSuffix
	file, err := d.createNew(aside)
	if err != nil {
		return err
	}
	if err := errors.Join(writeWhole(file, text, 0), file.Close()); err != nil {
		return err
	}
	l.names = true
	if !slices.Contains(l.unsynced, name) {
		l.unsynced = append(l.unsynced, name)
	}
	return d.fs.Rename(aside, l.folder+"/"+name)
}

// checkpoint puts down what recovery would otherwise read again, for the next round to sync. With end, nothing is appended any more.
func (d *Dir) checkpoint(l *Log, op *contract.DiskOp) error {
	if err := d.checkSegment(l); err != nil {
		return err
	}
	l.gen = op.Generation
	l.checkpoint = true
	d.wantSync(l)
	if s := l.last(); s != nil {
		if op.Close {
			if err := errors.Join(d.closeIndex(l, s), l.trim()); err != nil {
				return err
			}
		} else if err := d.writeIndex(l.folder, s); err != nil {
			return err
		}
		l.indexUnsynced(s.base)
	}
	return d.writeState(l, l.next, op.State)
}

// indexUnsynced notes that the next checkpoint must sync a segment's index files.
func (l *Log) indexUnsynced(base record.Offset) {
	names := []string{indexName(base), timeIndexName(base)}
	if i := slices.IndexFunc(l.segs, func(s segment) bool { return s.base == base }); i >= 0 && l.segs[i].txns.file != nil {
		names = append(names, txnIndexName(base))
	}
	for _, name := range names {
		if !slices.Contains(l.unsynced, name) {
			l.unsynced = append(l.unsynced, name)
		}
	}
}

// forgetUnsynced drops names of files that are gone.
func (l *Log) forgetUnsynced(gone func(name string) bool) {
	l.unsynced = slices.DeleteFunc(l.unsynced, gone)
}

// dropSnapshots removes the snapshots that are gone for good.
func (d *Dir) dropSnapshots(l *Log, gone func(record.Offset) bool) error {
	var kept []record.Offset
	for _, at := range l.snapshots {
		if !gone(at) {
			kept = append(kept, at)
			continue
		}
		if err := d.fs.Remove(l.folder + "/" + snapshotName(at)); err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
		l.forgetUnsynced(func(name string) bool { return name == snapshotName(at) })
	}
	l.snapshots = kept
	return nil
}

// checkpointed forgets the snapshots that the one at upTo, which is durable now, makes superfluous: those that are neither newer nor at a segment's base.
func (d *Dir) checkpointed(l *Log, upTo record.Offset) error {
	if !slices.Contains(l.snapshots, upTo) {
		return nil
	}
	return d.dropSnapshots(l, func(at record.Offset) bool {
		return at < upTo && !slices.ContainsFunc(l.segs, func(s segment) bool { return s.base == at })
	})
}
