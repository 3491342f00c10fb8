package segment

import (
	"errors"
	"fmt"
	"io"
	"math"
	"math/bits"
	"slices"

	"odradek/core/contract"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/inventory"
	"odradek/disk/vfs"
)

// Recover takes one folder's log up from its recovery point, cuts what a crash left at its end and returns the log for Add, with what the core must know of it. It
// touches nothing of the Dir but its file system and what LeftAlone returns: any number may run at once, each on its own folder and with a Scratch of its own. A nil Log and no error: there was no
// stream (a Create or a removal that a crash interrupted), and the folder is gone.
//
// Below the recovery point segments are known by their indexes, epochs and producers by their files (decision 4); a segment whose index does not fit it is
// read whole, and so is the log if those files are not good. From the recovery point on every batch is read. A batch whose header is malformed, which is cut
// short, whose CRC fails, whose offsets do not go on or whose leader epoch falls ends the log if an interrupted write can have left it; else it is
// damage: its offsets are in Opened.Lost and the log goes on behind them.
func (d *Dir) Recover(folder Folder, scratch *Scratch) (*Log, *contract.Opened, error) {
	if folder.doomed {
		// The process may have ended before it synced the rename: were files removed first, a power loss could bring back the stream without them.
		if err := d.fs.SyncDir(""); err != nil {
			return nil, nil, err
		}
		return nil, nil, d.removeFolder(folder.Name)
	}
	names, err := d.fs.List(folder.Name)
	if errors.Is(err, vfs.ErrNotDir) {
		d.recordUnused(folder.Name, "the file is named like a partition but is not a directory")
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	if err := checkMarker(folder.Name, names); err != nil {
		return nil, nil, err
	}
	id, exists, err := d.identify(folder, names)
	if err != nil || !exists {
		return nil, nil, err
	}
	if names, err = d.finishSwaps(folder.Name, names); err != nil {
		return nil, nil, err
	}
	names, err = d.removeLeftovers(folder.Name, names)
	if err != nil {
		return nil, nil, err
	}
	r, err := d.checkAndRecover(id, folder, names, scratch)
	if err != nil {
		return nil, nil, err
	}
	if len(r.lost) == 0 { // Otherwise the log's end does not show which offsets it has.
		r.log.superseded = supersededAmong(names)
	}
	d.recordHole(r)
	return &Log{files: *r.log}, r.opened(), nil
}

// Scratch is memory that Recover uses for one folder after another. The zero value is ready.
type Scratch struct{ window []byte }

func (d *Dir) recoverLog(id stream.ID, folder checkedFolder, scratch *Scratch, distrusts bool) (*recovery, error) {
	r := &recovery{writer: &fileWriter{dirFiles: &d.dirFiles}, clean: d.clean, durableSegments: d.durableSegments,
		scratch: scratch, log: &logFiles{id: id, topic: folder.topic, folder: folder.Name},
		epoch: record.NoEpoch, producers: formats.ProducerWindows{}, names: folder.names,
		findings: folder.findings, overlapChecked: folder.overlapChecked,
		start: folder.start, point: folder.point, floor: max(folder.point, folder.watermark), watermark: folder.watermark, cleaned: folder.cleaned, distrusts: distrusts}
	r.readRescanMarks()
	err := r.runWithFloors(folder.names)
	if err != nil {
		for i := range r.log.segs {
			r.log.segs[i].file.Close()
			_ = r.log.segs[i].index.drop()
			_ = r.log.segs[i].txns.drop()
		}
	}
	return r, err
}

// recovery is the way through one folder.
type recovery struct {
	writer       *fileWriter // collects no changes here, because Dir.Add announces the files of the whole log
	log          *logFiles
	start        record.Offset // of the log, by the checkpoint; 0 if it has none
	point, floor record.Offset // decision 4
	watermark    record.Offset // checkpointed
	cleaned      record.Offset // likewise

	clean           bool            // see Dir.clean
	durableSegments map[string]bool // see Dir.durableSegments

	rescan rescanMarks

	foundHole bool // see keepBehindHole
	distrusts bool // the files of the log's state are not used

	names        []string // the files of the partition's directory at startup
	staleAborted bool     // the current segment's transaction index has entries that the scan replaces

	findings       map[record.Offset]inventory.Finding // of the segments among names, by base offset
	overlapChecked bool                                // see checkedFolder

	from      record.Offset // batches below are known by the files of the log's state
	epoch     record.Epoch  // of the last batch from there on
	epochs    []stream.EpochStart
	filed     []stream.EpochStart // in the leader epoch file
	producers formats.ProducerWindows
	txns      producer.Transactions
	aborted   []stream.AbortedTxn // read in the segment that is taken in
	kept      []keptIndex         // of each segment
	scanned   int64
	cut       int64
	lost      []contract.OffsetRange
	closes    bool              // the last segment is corrupt, so the log continues in a new one
	renewed   []record.Offset   // snapshots of producers that recovery wrote, ascending
	first     record.UnixMillis // of the last segment's first batch
	scratch   *Scratch
}

// keptIndex is how much of a segment's index files recovery took as it was.
type keptIndex struct{ offsets, times int }

func (r *recovery) run(names []string) error {
	bases := segmentBases(names) // sorted, as names are
	if err := r.readState(names, bases); err != nil {
		return err
	}
	for i, base := range bases {
		next := record.NoOffset
		if i+1 < len(bases) {
			next = bases[i+1]
		}
		if err := r.segment(base, next, names); err != nil {
			return err
		}
	}
	names, err := r.takeNext(names)
	if err != nil {
		return err
	}
	if end := r.log.next; end < r.floor {
		r.lose(r.floor, fmt.Sprintf("the log ends at offset %d, but offsets below %d had been synced to disk",
			r.log.next, r.floor))
		if err := r.settleTransactions(end, r.floor, false); err != nil {
			return err
		}
		if len(bases) > 0 {
			if err := r.labelLostEnd(); err != nil {
				return err
			}
			if err := r.goOn(); err != nil {
				return err
			}
		}
	}
	if r.closes || r.losesProofOfSync() {
		if err := r.goOn(); err != nil {
			return err
		}
	}
	if r.start > r.log.next {
		if err := r.startAt(r.start); err != nil {
			return err
		}
	}
	if err = r.reconcileState(names); err != nil {
		return err
	}
	if err = r.completeEpochs(); err != nil {
		return err
	}
	if err = r.settleIndexes(names); err != nil {
		return err
	}
	if err = r.settleLabels(); err != nil {
		return err
	}
	if r.first, err = r.log.firstTimestamp(); err != nil {
		return err
	}
	if err = r.settleStartFile(); err != nil {
		return err
	}
	r.keep()
	return errors.Join(r.dropRescanMarks(), r.dropStrayState(names))
}

// segment takes the segment at base into the log; next is the base of the one behind it, or NoOffset.
func (r *recovery) segment(base, next record.Offset, names []string) error {
	at := len(r.log.segs)
	if err := r.takeIn(base, next, names); err != nil {
		return err
	}
	return r.writeAborted(at, names)
}

func (r *recovery) takeIn(base, next record.Offset, names []string) error {
	l := r.log
	file, err := r.writer.fs.Open(l.path(base))
	if err != nil {
		return err
	}
	if len(l.segs) == 0 {
		l.next = base
	}
	l.segs = append(l.segs, newSegment(base, file))
	r.kept = append(r.kept, keptIndex{})
	if err := r.openAborted(names, next); err != nil {
		return err
	}
	size, err := file.Size()
	if err != nil {
		return err
	}
	if base > l.next {
		r.lost = append(r.lost, contract.OffsetRange{From: l.next, To: base, Gap: true,
			Why: fmt.Sprintf("segment %s begins at offset %d, but the previous segment ends at offset %d",
				l.path(base), base,
				l.next)})
		if err := r.settleAtGap(l.next, base); err != nil {
			return err
		}
		l.next = base
	}
	if base > r.from && len(l.segs) > 1 {
		if err := r.renewSnapshot(base); err != nil {
			return err
		}
	}
	sc := &batchscan.Scanner{File: file, Path: l.path(base), End: size, Buf: r.window(size)}
	isShort := r.findings[base].LosesGap()
	if next != record.NoOffset && next <= r.from && !isShort {
		ok, err := r.known(sc, next)
		if ok {
			err = r.vouch(sc, next)
		}
		if ok || err != nil {
			return err
		}
	}
	if err := r.resume(sc, next); err != nil {
		return err
	}
	if err := r.reconcileTail(sc, next); err != nil {
		return err
	}
	end := r.from
	if next != record.NoOffset {
		end = min(end, next)
	}
	if err := r.vouch(sc, end); err != nil { // before anything is cut by them
		return err
	}
	if err := r.scan(sc, next); err != nil || !isShort {
		return err
	}
	return r.loseRest(sc, next)
}

// window returns the buffer that scanners share. A node may have many small partitions: no more memory than there is to read.
func (r *recovery) window(size int64) []byte {
	want := max(min(size, r.writer.options.Limits.Bytes(batchscan.RecoverChunk)), batchscan.ReaderChunk)
	if int64(len(r.scratch.window)) < want {
		r.scratch.window = make([]byte, 1<<bits.Len64(uint64(want-1))) // of segments that are each a little larger not all make a new one
	}
	return r.scratch.window
}

// scan takes in the batches of the last segment from its end on; next is the base of the segment behind it, or NoOffset.
func (r *recovery) scan(sc *batchscan.Scanner, next record.Offset) error {
	s := r.log.last()
	from := s.size
	for {
		why, err := r.batches(sc, next)
		r.scanned += int64(s.size - from)
		if why == nil || err != nil {
			return err
		}
		more, err := r.mend(sc, why, next)
		if !more || err != nil {
			return err
		}
		from = s.size
	}
}

// batches takes in batches up to the first that is none, and says why it is not. why is nil at the end.
func (r *recovery) batches(sc *batchscan.Scanner, next record.Offset) (why, err error) {
	s := r.log.last()
	for {
		b, err := sc.Batch(int64(s.size))
		if err == io.EOF {
			return nil, nil
		}
		if err == nil {
			err = r.goesOn(sc, &b, next)
		}
		var f batchscan.Flaw
		if errors.As(err, &f) {
			return f, nil
		}
		if err != nil {
			return nil, err
		}
		if err := sc.ReadMarker(int64(s.size), &b); err != nil {
			return nil, err
		}
		s.take(&b, &r.writer.options)
		r.log.next = s.next
		r.note(&b)
	}
}

// goesOn checks what no CRC covers, against what is before a batch and what is behind it: a batch whose offset or epoch leaps ahead of its successor's is the
// one that is wrong.
func (r *recovery) goesOn(sc *batchscan.Scanner, b *record.Batch, next record.Offset) error {
	l, s := r.log, r.log.last()
	if b.BaseOffset < l.next {
		return batchscan.Flaw(fmt.Sprintf("base offset %d does not follow the previous offset %d", b.BaseOffset,
			l.next-1))
	}
	if b.LastOffset()-s.base > math.MaxInt32 { // an index could not name it
		return batchscan.Flaw(fmt.Sprintf("base offset %d is too far from the segment's base offset %d", b.BaseOffset,
			s.base))
	}
	if next != record.NoOffset && b.LastOffset() >= next { // whatever the next file holds: its name bounds this one
		if !r.overlapChecked {
			return errOverlap
		}
		return batchscan.Flaw(fmt.Sprintf("the batch at base offset %d extends into the next segment, which begins at offset %d",
			b.BaseOffset, next))
	}
	if b.Legacy {
		return r.checkLegacyContinuity(sc, b, next)
	}
	if b.BaseOffset >= r.from && b.LeaderEpoch < r.epoch {
		return batchscan.Flaw(fmt.Sprintf("leader epoch %d is lower than the previous epoch %d", b.LeaderEpoch,
			r.epoch))
	}
	if b.BaseOffset == l.next && b.LeaderEpoch <= r.epoch {
		return nil
	}
	end := int64(s.size) + int64(b.Size)
	behind, err := r.ahead(sc, end, 0, next)
	var f batchscan.Flaw
	switch {
	case err == nil && behind.BaseOffset < b.NextOffset() && behind.BaseOffset >= l.next && b.BaseOffset > l.next:
		return batchscan.Flaw(fmt.Sprintf("base offset %d is inconsistent with the next batch's base offset %d",
			b.BaseOffset,
			behind.BaseOffset))
	case err == nil && !behind.Legacy && behind.LeaderEpoch < b.LeaderEpoch && behind.LeaderEpoch >= r.epoch &&
		behind.BaseOffset >= b.NextOffset():
		if behind.BaseOffset > b.NextOffset() {
			// Compaction leaves such a gap, and a write of another log that went astray: then nothing follows that goes on from it.
			after, err := r.ahead(sc, end, int64(behind.Size), next)
			if err == io.EOF || errors.As(err, &f) || err == nil && (after.LeaderEpoch >= b.LeaderEpoch || after.BaseOffset < behind.NextOffset()) {
				return nil
			} else if err != nil {
				return err
			}
		}
		return batchscan.Flaw(fmt.Sprintf("leader epoch %d is higher than the next batch's epoch %d", b.LeaderEpoch,
			behind.LeaderEpoch))
	case err == io.EOF && b.BaseOffset > l.next && b.NextOffset() == r.floor:
		r.closes = true // A checkpoint confirms the offset now, and the name of the next segment will later.
	case (err == io.EOF || next == record.NoOffset && errors.As(err, &f)) && b.BaseOffset > l.next:
		// Nothing behind it vouches for the leap. A torn tail does not either: with the tail cut the next recovery would see none.
		return batchscan.Flaw(fmt.Sprintf("base offset %d does not follow the previous offset %d", b.BaseOffset,
			l.next-1))
	case err != nil && err != io.EOF && !errors.As(err, &f):
		return err
	}
	return nil
}

// ahead returns the header that lies skip bytes behind pos; those of the next segment are behind the end of this one. io.EOF if there is none.
func (r *recovery) ahead(sc *batchscan.Scanner, pos, skip int64, next record.Offset) (record.Batch, error) {
	if pos+skip < sc.End || next == record.NoOffset {
		return sc.Header(pos + skip)
	}
	if pos < sc.End {
		skip = 0
	}
	file, err := r.writer.fs.Open(r.log.path(next))
	if err != nil {
		return record.Batch{}, err
	}
	defer file.Close()
	size, err := file.Size()
	if err != nil {
		return record.Batch{}, err
	}
	if size == 0 {
		return record.Batch{BaseOffset: next, LeaderEpoch: math.MaxInt32}, nil
	}
	return batchscan.New(file, r.log.path(next), size, record.HeaderSize).Header(skip)
}

// take moves the segment's end behind b.
func (s *segment) take(b *record.Batch, o *Options) {
	pos := s.size
	s.size += stream.Pos(b.Size)
	s.next = b.NextOffset()
	if b.MaxTimestamp > s.maxTS {
		s.maxTS, s.maxAt = b.MaxTimestamp, b.LastOffset()
	}
	s.index.add(b.LastOffset(), pos, s.maxTS, s.maxAt, o)
}

// note keeps what the core wants to know of a batch: epoch starts and the producer's last batches.
func (r *recovery) note(b *record.Batch) {
	if b.BaseOffset < r.from {
		return
	}
	if b.LeaderEpoch == record.NoEpoch && !b.Idempotent() { // a legacy message, or one that compaction has converted
		return
	}
	r.epoch = b.LeaderEpoch
	if n := len(r.epochs); n == 0 || r.epochs[n-1].Epoch < b.LeaderEpoch {
		r.epochs = append(r.epochs, stream.EpochStart{Epoch: b.LeaderEpoch, Start: b.BaseOffset})
	}
	if b.Idempotent() {
		r.applyBatch(b)
	}
}

// settleIndexes gives every segment its index files. Those of segments that the recovery point covers are durable, or are made so.
func (r *recovery) settleIndexes(names []string) error {
	l := r.log
	if err := r.writer.removeOrphans(l.folder, names); err != nil {
		return err
	}
	for i := range l.segs {
		s := &l.segs[i]
		last, durable := i == len(l.segs)-1, s.next <= r.point
		if !last && s.index.files == nil {
			s.index.addTime(s.maxTS, s.maxAt)
			if durable {
				if err := r.writer.replaceTimeIndex(l.folder, s); err != nil {
					return err
				}
			}
		}
		if last && s.index.count() == 0 && s.index.files == nil {
			durable = false // it is read whole at each start
			if err := r.writer.renewFinal(l.folder, s); err != nil {
				return err
			}
		}
		if s.index.files == nil {
			if err := r.writer.settleIndex(l.folder, s, r.kept[i].offsets, r.kept[i].times, durable); err != nil {
				return err
			}
		}
		if !durable {
			l.unsynced = append(l.unsynced, s.indexNames()...)
		}
	}
	return nil
}

// keep marks what was found from the recovery point on as not known to be durable: after the end of a process the bytes may have been in the page cache only. So may be
// the length of the last file, though all its batches lie below that point: a process that cut zeros off may have ended before it synced. And so may be the last file's name, if nothing in it was ever
// durable.
func (r *recovery) keep() {
	l := r.log
	l.names = l.names || l.next > r.point || len(l.segs) > 0 && l.last().base == l.next
	if len(l.segs) == 0 && !r.clean { // The process may have removed the last segment without a sync.
		l.names = true
	}
	trimmed := l.dirty // at most a few, so that the loop stays linear
	for i := range l.segs {
		if s := &l.segs[i]; (s.next > r.point || i == len(l.segs)-1) && !slices.Contains(trimmed, s.file) {
			l.dirty = append(l.dirty, s.file)
		}
	}
}

// opened is what the core is told.
func (r *recovery) opened() *contract.Opened {
	l := r.log
	o := &contract.Opened{Dir: r.writer.id, Exists: true, Topic: l.topic, LogEnd: l.next, Epochs: r.epochs, Cut: r.cut,
		Scanned: r.scanned, Lost: r.lost, Producers: r.producers.Entries(),
		KeepsSegments: len(supersededAmong(r.names)) > 0}
	if len(l.segs) > 0 {
		o.LogStart = l.segs[0].base
	}
	o.Durable = min(r.point, l.next)
	if l.id == stream.Metadata {
		o.Committed = min(r.point, l.next)
	}
	o.Cleaned = min(r.cleaned, l.next)
	if r.from == r.point {
		o.RecoveryPoint = o.Durable // else the state that belongs to it is not on disk
	}
	o.HighWatermark = min(r.watermark, l.next) // what is durable here need not be on other replicas
	startAt(o, r.start)
	for i := range l.segs {
		s := stream.Segment{Base: l.segs[i].base, File: l.segs[i].number, Size: l.segs[i].size, MaxTimestamp: l.segs[i].maxTS}
		if file, ok := l.segs[i].file.(vfs.Dated); ok && (s.Size > 0 || r.findings[s.Base].LosesGap()) {
			at, _ := file.Modified() // 0 if it cannot be told: then it goes by size alone
			s.Touched = record.UnixMillis(at)
		}
		o.Segments = append(o.Segments, s)
	}
	if n := len(l.segs); n > 0 {
		o.Segments[n-1].FirstTimestamp, o.Segments[n-1].Index = r.first, l.segs[n-1].index.state()
	}
	return o
}

// startAt has a log begin at start, if that lies above its first segment: what is below was deleted.
func startAt(o *contract.Opened, start record.Offset) {
	o.LogStart = max(o.LogStart, min(start, o.LogEnd))
	o.Lost = slices.DeleteFunc(o.Lost, func(x contract.OffsetRange) bool { return x.To <= o.LogStart })
	for i := range o.Lost {
		o.Lost[i].From = max(o.Lost[i].From, o.LogStart)
	}
	o.Durable, o.HighWatermark = max(o.Durable, o.LogStart), max(o.HighWatermark, o.LogStart)
}

// dropStrayState removes the snapshots that nobody will use: above the log's end, or neither the newest nor at a segment's base; and files of epochs and snapshots
// are taken for unsynced where they are above the recovery point.
func (r *recovery) dropStrayState(names []string) error {
	l := r.log
	for _, name := range names {
		at, ok := formats.ParseSnapshotName(name)
		if !ok {
			continue
		}
		if at == l.next && at > r.from { // the next one to be written has this name, and is not written if it is there
			if err := r.renewSnapshot(at); err != nil {
				return err
			}
		}
		l.snapshots = append(l.snapshots, at)
		// A truncation can lower the recovery point to an offset whose snapshot only a later roll writes, unsynced.
		mayBeOfRoll := !r.clean && l.segmentAt(at) != nil
		_, isMarked := slices.BinarySearch(r.renewed, at)
		if (at > r.point || at != r.from || mayBeOfRoll) && !isMarked {
			l.unsynced = append(l.unsynced, name)
		}
	}
	l.snapshots = append(l.snapshots, r.renewed...)
	slices.Sort(l.snapshots)
	l.snapshots = slices.Compact(l.snapshots)
	newest := record.NoOffset
	for _, at := range l.snapshots {
		if at <= l.next {
			newest = at
		}
	}
	return r.writer.dropSnapshots(l, func(at record.Offset) bool {
		isNeeded := at == newest || at == r.from || l.segmentAt(at) != nil
		return at > l.next || !isNeeded
	})
}

// removeOrphans removes index files whose segment is not there.
func (d *dirFiles) removeOrphans(folder string, names []string) error {
	bases := segmentBases(names)
	for _, name := range names {
		base, isIndex := inventory.IndexBase(name)
		if _, hasSegment := slices.BinarySearch(bases, base); isIndex && !hasSegment {
			if err := d.removeIfExist(folder + "/" + name); err != nil {
				return err
			}
		}
	}
	return nil
}
