package segment

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/internal/badblock"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/compaction"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// Log compaction has three phases, which run in small steps concurrently with other use of the log. First, the keys of
// the dirty section are read into a map. Second, the segments are copied to .cleaned files, without the records that a
// later record with the same key replaces. Third, each .cleaned file replaces its source segments when the core
// requests it (swap.go).
//
// Below the end offset of the map, compaction keeps:
//   - The last record of each key. A tombstone is kept until the delete horizon of its batch, which is set by the first
//     pass that keeps it.
//   - A transaction marker while data of its transaction remains, and then also until a delete horizon. All other
//     records of an aborted transaction are removed.
//   - A marker whose transaction is open in a producer snapshot (compaction.SnapshotMarkers).
//   - Records without a key, because nothing replaces them.
//   - The header of a producer's last batch, even if the batch is empty, because it is the only source of the next
//     sequence number.
//   - The header of the first batch of a leader epoch, because replicas compare it.
//   - The header of the last batch of the segments that one file replaces. Without it, the file would end before they
//     did, and the recovery of an interrupted swap would keep some of them.

const (
	// cleanerChunkBytes is the approximate number of bytes that the cleaner reads or writes at a time.
	cleanerChunkBytes = 512 << 10
	// cleanerStepBytes is the approximate number of bytes that one step processes. That is about 0.1 ms of work, so
	// that other tasks get the CPU soon.
	cleanerStepBytes = 64 << 10
)

// source is a segment to compact.
type source struct {
	base    record.Offset
	next    record.Offset // base offset of the following segment
	size    int64
	entries int64 // number of index entries
}

// Cleaning is a compaction in progress. Its steps do not modify the Dir.
type Cleaning struct {
	id     stream.ID
	folder string
	dir    *Dir // used for its file system and index options
	plan   *contract.Compaction
	filter record.Filter

	sources []source
	aborted []stream.AbortedTxn // aborted transactions that start in the sources, by first offset

	file        vfs.File // file of the source being read
	sourceIndex int      // index of that source in sources
	pos         int64    // read position in that file
	buf         []byte
	unprocessed []byte // bytes read but not yet processed, starting at pos

	buildingMap  bool
	keys         compaction.KeyMap
	keyHashes    []compaction.KeySum // key hashes of the current batch
	prefetchSink record.Offset       // result of KeyMap.Fetch, stored so that the compiler keeps its loads
	end          record.Offset       // offset up to which the key map is complete
	txns         compaction.TransactionsRead
	markers      compaction.SnapshotMarkers

	producers map[record.ProducerID]producer.Last
	epoch     record.Epoch // leader epoch of the previous batch
	out       *cleanedFile
	ready     *cleanedFile // finished file, waiting for Dir.Keep
	result    contract.Compacted
	failed    error // I/O error that takes the log directory offline
	flushErr  error // error of the last Flush

	keptTombstone bool // in the current batch
}

// cleanedFile is the file that replaces sources[from:to].
type cleanedFile struct {
	segment   segment
	from, to  int
	last      int    // index of the last non-empty source
	buf       []byte // buffered output
	unflushed int64  // bytes written since the last Flush
	changed   bool
	aborted   []stream.AbortedTxn
}

// Clean starts a compaction of the segments in a view of a log. The view may be released once Clean returns.
func (d *Dir) Clean(v *View, plan *contract.Compaction, codec record.Codec) (*Cleaning, error) {
	c := &Cleaning{id: v.id, folder: v.folder, dir: d, plan: plan, filter: record.Filter{Codec: codec},
		buildingMap: true, producers: map[record.ProducerID]producer.Last{}, epoch: record.NoEpoch,
		result: contract.Compacted{File: record.NoOffset}}
	for i := 0; i < len(v.sealed) && v.sealed[i].base < plan.To; i++ {
		next := v.last.base
		if i+1 < len(v.sealed) {
			next = v.sealed[i+1].base
		}
		s := &v.sealed[i]
		c.sources = append(c.sources, source{s.base, next, int64(s.size), int64(s.index.count())})
	}
	if len(c.sources) == 0 || c.sources[len(c.sources)-1].next != plan.To {
		return nil, fmt.Errorf("%s: no segment begins at offset %d", v.folder, plan.To)
	}
	for _, p := range plan.Producers {
		c.producers[p.ID] = p
	}
	var err error
	if c.aborted, err = v.aborted(c.sources[0].base, plan.To); err != nil {
		return nil, err
	}
	read := c.sources[0].base // base offset of the first segment that is read into the map
	for i := 0; i < len(c.sources) && c.sources[i].base <= plan.From; i++ {
		read = c.sources[i].base
	}
	c.txns = compaction.NewTransactionsRead(slices.DeleteFunc(slices.Clone(c.aborted),
		func(a stream.AbortedTxn) bool { return a.Last < read }))
	c.keys = compaction.NewKeyMap(plan.MapBytes, int64(plan.To-max(plan.From, c.sources[0].base)), plan.Seeds)
	c.end, c.markers = c.sources[0].base, compaction.NewSnapshotMarkers(d.fs, v.folder,
		func(path string) ([]byte, error) { return readSmall(d.fs, path, false) })
	return c, nil
}

// ID identifies the log that is being compacted.
func (c *Cleaning) ID() stream.ID { return c.id }

// Step does a small amount of work and returns the number of bytes read and written. If notify is true, the caller must
// call Dir.Keep to get the events for the core.
func (c *Cleaning) Step() (bytes int64, notify bool) {
	before := c.result.Read + c.result.Written
	err := c.step()
	if err != nil {
		c.result.Err, c.result.Why = codeOf(err), err.Error()
		if errors.Is(err, vfs.ErrIO) {
			c.failed = err
		} else if errors.Is(err, vfs.ErrNoSpace) || errors.Is(err, vfs.ErrNotExist) || // Retention may have run.
			errors.Is(err, vfs.ErrTooMany) {
			c.result.Err = errcode.OffsetNotAvailable // The core retries later.
		} else if c.result.Err == errcode.CorruptMessage {
			c.result.Lost = c.lostInSource()
		}
		c.abandon()
	}
	return c.result.Read + c.result.Written - before, err != nil || c.ready != nil || c.result.Done
}

// lostInSource returns the first corrupt or unreadable range of the current source, or nil if it is intact.
func (c *Cleaning) lostInSource() *contract.OffsetRange {
	from := c.sources[c.sourceIndex]
	s := newSegment(from.base, c.file)
	s.size, s.next = stream.Pos(from.size), from.next
	v := View{folder: c.folder}
	return v.firstLost(&s, s.base, s.next)
}

func (c *Cleaning) step() error {
	if c.flushErr != nil {
		return c.flushErr
	}
	if c.sourceIndex == len(c.sources) {
		return c.endPass()
	}
	s := &c.sources[c.sourceIndex]
	if c.buildingMap && s.next <= c.plan.From {
		c.sourceIndex, c.end = c.sourceIndex+1, s.next
		return nil
	}
	if !c.buildingMap && c.out == nil {
		if s.base >= c.end {
			return c.finish()
		}
		if err := c.beginFile(); err != nil {
			return err
		}
	}
	if c.pos == s.size {
		return c.nextSource()
	}
	if c.file == nil {
		file, err := c.dir.fs.Open(c.folder + "/" + formats.LogName(s.base))
		if errors.Is(err, vfs.ErrNotExist) { // The core knows whether it has deleted the segment itself.
			c.result.Lost = &contract.OffsetRange{From: s.base, To: s.next, Why: err.Error()}
		}
		if err != nil {
			return err
		}
		c.file = file
	}
	return c.read(s)
}

// read processes some batches. It first reads a new chunk if the previous one is used up.
func (c *Cleaning) read(s *source) error {
	if len(c.unprocessed) == 0 {
		var err error
		if c.unprocessed, err = c.readChunk(s); err != nil {
			return err
		}
	}
	path := c.folder + "/" + formats.LogName(s.base)
	for startPos := c.pos; len(c.unprocessed) > 0 && c.pos-startPos < c.dir.options.Limits.Bytes(cleanerStepBytes); {
		b, err := batchscan.ParseHeader(c.unprocessed[:min(len(c.unprocessed), record.HeaderSize)],
			int64(len(c.unprocessed)))
		if err == nil {
			b.Data = c.unprocessed[:b.Size]
			if sum := batchscan.Checksum(b.Data, &b); sum != b.CRC {
				err = batchscan.Flaw(fmt.Sprintf("the batch has CRC %08x, but its header specifies %08x", sum, b.CRC))
			}
		}
		if err == nil && b.Legacy {
			err = c.prepareLegacy(&b)
		}
		if err != nil {
			return locate(path, c.pos, err)
		}
		if c.buildingMap {
			full, err := c.mapBatch(&b)
			if err != nil {
				return locate(path, c.pos, err)
			}
			if full {
				c.sourceIndex = len(c.sources)
				return c.endPass()
			}
		} else if err := c.copyBatch(&b, c.sourceIndex == c.out.last && c.pos+int64(b.Size) == s.size); err != nil {
			return locate(path, c.pos, err)
		}
		c.unprocessed = c.unprocessed[b.Size:]
		c.pos += int64(b.Size)
		c.result.Read += int64(b.Size)
	}
	if c.out != nil && len(c.out.buf) >= c.dir.options.Limits.Of(cleanerChunkBytes) {
		return c.write()
	}
	return nil
}

// readChunk reads as many whole batches as fit in the buffer. It grows the buffer for a larger batch.
func (c *Cleaning) readChunk(s *source) ([]byte, error) {
	want := min(c.dir.options.Limits.Bytes(cleanerChunkBytes), s.size-c.pos)
	for {
		if int64(len(c.buf)) < want {
			c.buf = make([]byte, want)
		}
		p := c.buf[:want]
		if _, err := badblock.Filled(c.file).ReadAt(p, c.pos); err != nil {
			return nil, err
		}
		whole := int64(0)
		for whole+record.LogOverhead <= want {
			size := record.LogOverhead + int64(int32(uint32(p[whole+8])<<24|uint32(p[whole+9])<<16|uint32(p[whole+10])<<8|uint32(p[whole+11])))
			if size < record.MinLegacySize || size > s.size-c.pos-whole {
				return p, nil // Not a valid batch. The parser reports the error.
			}
			if whole+size > want {
				if whole == 0 {
					want = size
				}
				break
			}
			whole += size
		}
		if whole > 0 {
			return p[:whole], nil
		}
		if int64(len(p)) >= want { // Otherwise, the first batch is larger than this chunk.
			return p, nil
		}
	}
}

// mapBatch adds the keys of a batch to the map, and reports whether the map became full before all were added.
func (c *Cleaning) mapBatch(b *record.Batch) (full bool, err error) {
	aborted, _ := c.txns.Read(b)
	if !b.Control() && !aborted && b.LastOffset() >= c.plan.From {
		raw, err := c.filter.Raw(b)
		if err != nil {
			return false, batchscan.Flaw(err.Error())
		}
		if err := c.hashKeys(b, raw); err != nil {
			return false, err
		}
		for i := range c.keyHashes {
			if k := &c.keyHashes[i]; k.At >= c.plan.From && !c.keys.Put(k) {
				return true, nil
			}
		}
	}
	c.end = max(c.end, b.NextOffset())
	return false, nil
}

// hashKeys stores the hashes of a batch's keys in c.keyHashes, in record order.
func (c *Cleaning) hashKeys(b *record.Batch, raw []byte) error {
	c.keyHashes = c.keyHashes[:0]
	it := record.Keys(raw, b.Count)
	for it.Next() {
		if it.Key != nil {
			c.keyHashes = append(c.keyHashes, c.keys.Sum(it.Key, b.BaseOffset+record.Offset(it.OffsetDelta)))
		}
	}
	c.prefetchSink |= c.keys.Fetch(c.keyHashes)
	if err := it.Err(); err != nil {
		return batchscan.Flaw(err.Error())
	}
	return nil
}

// nextSource advances to the next segment. It finishes the output file if that segment belongs to another one.
func (c *Cleaning) nextSource() error {
	if c.file != nil {
		_ = c.file.Close() // The file was only read.
	}
	next := c.sources[c.sourceIndex].next
	c.file, c.unprocessed, c.pos, c.sourceIndex = nil, nil, 0, c.sourceIndex+1
	if c.buildingMap {
		c.end = next
		return nil
	}
	if c.sourceIndex == c.out.to {
		return c.endFile()
	}
	return nil
}

// endPass switches from building the map to copying, or finishes the compaction after copying.
func (c *Cleaning) endPass() error {
	if !c.buildingMap {
		return c.finish()
	}
	if c.file != nil {
		_ = c.file.Close()
	}
	c.buildingMap, c.file, c.unprocessed, c.pos, c.sourceIndex, c.txns = false, nil, nil, 0, 0,
		compaction.NewTransactionsRead(c.aborted)
	if c.end <= c.plan.From && c.plan.From < c.plan.To {
		return fmt.Errorf("%s: the keys of the batch at offset %d do not fit in the deduplication buffer: raise "+
			"log.cleaner.dedupe.buffer.size", c.folder, c.end)
	}
	return nil
}

func (c *Cleaning) finish() error {
	c.result.Done, c.result.End = true, c.end
	c.keys = compaction.KeyMap{}
	return nil
}
