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
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/compaction"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// Compaction in three steps, each piece by piece beside the use of the log: the keys of what has not been cleaned yet are read into a map; the segments are copied without the records that a later one of
// their key replaces, into files named .cleaned; and each such file takes the place of those that it was made from when the core says so (swap.go).
//
// What stays, of what lies below the end of the map:
//
//   - the last record of each key. One without a value, a tombstone, until the horizon of its batch: the first pass that keeps it sets that;
//   - a marker while there is data of its transaction, then until a horizon, too; nothing else of an aborted transaction;
//   - a marker whose transaction is open in a producer snapshot (compaction.SnapshotMarkers);
//   - records without a key: nothing replaces them;
//   - the header of a batch that has no record left, if it is the last of its producer, whose next sequence nothing else tells; the first of a leader epoch, which replicas compare; or the last of the segments
//     that a file replaces. A file without that would end earlier than they did, and the recovery of a swap that was interrupted would keep some of them.

const (
	// cleanPiece is about how many bytes a cleaner reads, or writes, at a time.
	cleanPiece = 512 << 10
	// cleanSlice is about how many of them a step takes in: a tenth of a millisecond's work, for others want the processor.
	cleanSlice = 64 << 10
)

// source is a segment that is to be cleaned.
type source struct {
	base    record.Offset
	next    record.Offset // base of the segment behind it
	size    int64
	entries int64 // of its index
}

// Cleaning is a compaction under way. Its steps touch nothing of the Dir.
type Cleaning struct {
	id     stream.ID
	folder string
	dir    *Dir // its file system, and how it writes indexes
	plan   *contract.Compaction
	filter record.Filter

	sources []source
	aborted []stream.AbortedTxn // that begin within, by first offset

	file vfs.File // of the source that is read
	at   int      // its place in sources
	pos  int64    // up to where it is read
	buf  []byte
	rest []byte // of what is read, from pos on

	mapping bool
	keys    compaction.KeyMap
	sums    []compaction.KeySum // of a batch's keys
	fetched record.Offset       // so that no compiler leaves out what keyMap.fetch does
	end     record.Offset       // of what the map knows
	txns    compaction.TransactionsRead
	markers compaction.SnapshotMarkers

	producers map[record.ProducerID]producer.Last
	epoch     record.Epoch // of the batch before
	out       *cleanedFile
	ready     *cleanedFile // written, for Dir.Keep
	result    contract.Compacted
	failed    error // of the disk: the directory is given up
	unwritten error // of the last Flush
}

// cleanedFile is a file that takes the place of sources[from:to].
type cleanedFile struct {
	segment   segment
	from, to  int
	last      int    // the last of them that holds something
	text      []byte // gathered, and not yet written
	unflushed int64  // bytes before that which were written since the last Flush
	changed   bool
	aborted   []stream.AbortedTxn
}

// Clean begins a compaction of a stream's segments as a view has them. The view may be given back then.
func (d *Dir) Clean(v *View, plan *contract.Compaction, codec record.Codec) (*Cleaning, error) {
	c := &Cleaning{id: v.id, folder: v.folder, dir: d, plan: plan, filter: record.Filter{Codec: codec}, mapping: true, producers: map[record.ProducerID]producer.Last{}, epoch: record.NoEpoch,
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
	read := c.sources[0].base // where the map begins to read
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

// ID names the stream.
func (c *Cleaning) ID() stream.ID { return c.id }

// Step reads, and writes, a piece. It returns how many bytes that were, and true when the core is to be told: then Dir.Keep says of what.
func (c *Cleaning) Step() (bytes int64, tell bool) {
	before := c.result.Read + c.result.Written
	err := c.step()
	if err != nil {
		c.result.Err, c.result.Why = codeOf(err), err.Error()
		if errors.Is(err, vfs.ErrIO) {
			c.failed = err
		} else if errors.Is(err, vfs.ErrNoSpace) {
			c.result.Err = errcode.OffsetNotAvailable // the core tries again later
		}
		c.abandon()
	}
	return c.result.Read + c.result.Written - before, err != nil || c.ready != nil || c.result.Done
}

func (c *Cleaning) step() error {
	if c.unwritten != nil {
		return c.unwritten
	}
	if c.at == len(c.sources) {
		return c.passEnds()
	}
	s := &c.sources[c.at]
	if c.mapping && s.next <= c.plan.From {
		c.at, c.end = c.at+1, s.next
		return nil
	}
	if !c.mapping && c.out == nil {
		if s.base >= c.end {
			return c.finish()
		}
		if err := c.beginFile(); err != nil {
			return err
		}
	}
	if c.pos == s.size {
		return c.sourceEnds()
	}
	if c.file == nil {
		file, err := c.dir.fs.Open(c.folder + "/" + formats.LogName(s.base))
		if err != nil {
			return err
		}
		c.file = file
	}
	return c.read(s)
}

// read takes in some batches, of a new piece if there is none left of the last.
func (c *Cleaning) read(s *source) error {
	if len(c.rest) == 0 {
		var err error
		if c.rest, err = c.piece(s); err != nil {
			return err
		}
	}
	path := c.folder + "/" + formats.LogName(s.base)
	for begun := c.pos; len(c.rest) > 0 && c.pos-begun < c.dir.options.Limits.Bytes(cleanSlice); {
		b, err := batchscan.ParseHeader(c.rest[:min(len(c.rest), record.HeaderSize)], int64(len(c.rest)))
		if err == nil {
			b.Data = c.rest[:b.Size]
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
		if c.mapping {
			full, err := c.mapBatch(&b)
			if err != nil {
				return locate(path, c.pos, err)
			}
			if full {
				c.at = len(c.sources)
				return c.passEnds()
			}
		} else if err := c.copyBatch(&b, c.at == c.out.last && c.pos+int64(b.Size) == s.size); err != nil {
			return locate(path, c.pos, err)
		}
		c.rest = c.rest[b.Size:]
		c.pos += int64(b.Size)
		c.result.Read += int64(b.Size)
	}
	if c.out != nil && len(c.out.text) >= c.dir.options.Limits.Of(cleanPiece) {
		return c.write()
	}
	return nil
}

// piece reads whole batches: as many as fit the buffer, which grows for a large one.
func (c *Cleaning) piece(s *source) ([]byte, error) {
	want := min(c.dir.options.Limits.Bytes(cleanPiece), s.size-c.pos)
	for {
		if int64(len(c.buf)) < want {
			c.buf = make([]byte, want)
		}
		p := c.buf[:want]
		if n, err := c.file.ReadAt(p, c.pos); int64(n) < want {
			return nil, errors.Join(fmt.Errorf("%s: unexpected end of file at byte %d", formats.LogName(s.base), c.pos+
				int64(n)), err)
		}
		whole := int64(0)
		for whole+record.LogOverhead <= want {
			size := record.LogOverhead + int64(int32(uint32(p[whole+8])<<24|uint32(p[whole+9])<<16|uint32(p[whole+10])<<8|uint32(p[whole+11])))
			if size < record.MinLegacySize || size > s.size-c.pos-whole {
				return p, nil // no batch: who parses it says so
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
		if int64(len(p)) >= want { // otherwise, the first batch is larger than this piece
			return p, nil
		}
	}
}

// mapBatch enters the keys of a batch, and reports whether they did not all fit.
func (c *Cleaning) mapBatch(b *record.Batch) (full bool, err error) {
	aborted, _ := c.txns.Read(b)
	if !b.Control() && !aborted && b.LastOffset() >= c.plan.From {
		raw, err := c.filter.Raw(b)
		if err != nil {
			return false, batchscan.Flaw(err.Error())
		}
		if err := c.sum(b, raw); err != nil {
			return false, err
		}
		for i := range c.sums {
			if k := &c.sums[i]; k.At >= c.plan.From && !c.keys.Put(k) {
				return true, nil
			}
		}
	}
	c.end = max(c.end, b.NextOffset())
	return false, nil
}

// sum takes the sums of a batch's keys, in their order.
func (c *Cleaning) sum(b *record.Batch, raw []byte) error {
	c.sums = c.sums[:0]
	it := record.Keys(raw, b.Count)
	for it.Next() {
		if it.Key != nil {
			c.sums = append(c.sums, c.keys.Sum(it.Key, b.BaseOffset+record.Offset(it.OffsetDelta)))
		}
	}
	c.fetched |= c.keys.Fetch(c.sums)
	if err := it.Err(); err != nil {
		return batchscan.Flaw(err.Error())
	}
	return nil
}

// sourceEnds goes on with the next segment, and ends the file that is written if that one does not go into it.
func (c *Cleaning) sourceEnds() error {
	if c.file != nil {
		_ = c.file.Close() // it was read only
	}
	next := c.sources[c.at].next
	c.file, c.rest, c.pos, c.at = nil, nil, 0, c.at+1
	if c.mapping {
		c.end = next
		return nil
	}
	if c.at == c.out.to {
		return c.endFile()
	}
	return nil
}

// passEnds begins to copy when the map is there, and ends when all is copied.
func (c *Cleaning) passEnds() error {
	if !c.mapping {
		return c.finish()
	}
	if c.file != nil {
		_ = c.file.Close()
	}
	c.mapping, c.file, c.rest, c.pos, c.at, c.txns = false, nil, nil, 0, 0, compaction.NewTransactionsRead(c.aborted)
	if c.end <= c.plan.From {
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
