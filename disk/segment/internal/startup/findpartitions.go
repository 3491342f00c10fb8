package startup

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"odradek/core/record"
	"odradek/disk/internal/badblock"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
)

// findPartitions fills in j.Partitions. If owed is not nil, it names them.
func (s *Site) findPartitions(j *Journal, owed map[Key]int64) error {
	found, err := s.sumEntries(j)
	if err == nil {
		err = s.addLostEnds(j, found)
	}
	if err != nil {
		return err
	}
	if owed == nil {
		owed = map[Key]int64{}
		for id, topic := range s.listed { // any order: sorted below
			folder := formats.FolderName(topic, id.Partition)
			if j.Origin != Kept && len(j.Marks) > 0 && !s.has(folder) { // it may return with a marker
				owed[Key{id, folder}] = 0
			}
		}
		for key, p := range found { // any order: sorted below
			owed[key] = p.Bytes
		}
	}
	for key, size := range owed { // any order: sorted below
		p := found[key]
		p.Key, p.Owed, p.Listing = key, size, s.listing(key)
		j.Partitions = append(j.Partitions, p)
	}
	slices.SortFunc(j.Partitions, func(a, b Partition) int { return compareKeys(a.Key, b.Key) })
	for i := range j.Partitions {
		for dir := range s.Dirs {
			if err := s.findCopy(j, &j.Partitions[i], dir); err != nil {
				return err
			}
		}
	}
	return s.compareCopies(j)
}

func compareKeys(a, b Key) int {
	return cmp.Or(cmp.Compare(a.Folder, b.Folder), formats.CompareIDs(a.ID, b.ID))
}

// IndexOf returns the index of the partition whose Bytes include an entry.
func (j *Journal) IndexOf(e *journal.Entry) (int, bool) {
	i, found := slices.BinarySearchFunc(j.Partitions, Key{e.ID, e.Folder}, func(p Partition, key Key) int {
		return compareKeys(p.Key, key)
	})
	return i, found && j.Partitions[i].Base == e.Base && len(e.Bytes) > 0
}

// SegmentPath returns the file to which the entries belong.
func (p *Partition) SegmentPath() string { return p.Folder + "/" + formats.LogName(p.Base) }

func (s *Site) listing(key Key) Listing {
	switch topic, ok := s.listed[key.ID]; {
	case s.listed == nil && !formats.IsDeletedName(key.Folder):
		return NoList
	case ok && formats.FolderName(topic, key.ID.Partition) == key.Folder:
		return Listed
	}
	return Unlisted
}

// sumEntries returns Base and Bytes of each partition.
func (s *Site) sumEntries(j *Journal) (map[Key]Partition, error) {
	found := map[Key]Partition{}
	return found, j.EachPart(func(entries []journal.Entry) error {
		for _, e := range entries {
			key := Key{e.ID, e.Folder}
			p, known := found[key]
			if e.Trust == journal.Salvaged && (s.listing(key) != Listed || known && p.Base != e.Base) {
				continue
			}
			if p.Base != e.Base {
				p = Partition{Base: e.Base}
			}
			if e.Trust != journal.Salvaged {
				p.extend(&e)
			}
			p.Bytes += int64(len(e.Bytes))
			found[key] = p
		}
		return nil
	})
}

func (s *Site) addLostEnds(j *Journal, found map[Key]Partition) error {
	ends, err := j.LostEnds()
	for id, end := range ends { // any order: independent
		topic, listed := s.listed[id]
		if !listed {
			continue
		}
		key := Key{id, formats.FolderName(topic, id.Partition)}
		p := found[key]
		if p.Base != end.Base {
			p = Partition{Base: end.Base}
		}
		p.LostTo = end.Next
		found[key] = p
	}
	return err
}

func (p *Partition) extend(e *journal.Entry) {
	// The earlier entries of a deleted log have its former directory name.
	if e.Pos != p.End && !formats.IsDeletedName(e.Folder) {
		p.Reach = e.Pos
	}
	p.End = e.Pos + int64(len(e.Bytes))
}

// sizeOf returns 0 for a file that does not exist.
func sizeOf(fs vfs.FS, path string) (int64, error) {
	file, err := fs.Open(path)
	if isMissing(err) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	size, err := file.Size()
	return size, errors.Join(err, file.Close())
}

func (s *Site) findCopy(j *Journal, p *Partition, dir int) error {
	names, err := s.Dirs[dir].List(p.Folder)
	if isMissing(err) {
		return nil
	} else if err != nil {
		return err
	}
	text, err := s.readFile(dir, p.Folder+"/"+formats.MetadataFile)
	if err != nil {
		return err
	}
	c := Copy{Dir: dir}
	_, listed := s.listed[p.ID]
	switch topic, err := formats.ParsePartitionMetadata(text); {
	case dir == 0 && listed && formats.LostTopicID(text, names, p.ID.Topic): // recovery rewrites the file
	case err != nil:
		c.Identity = NoTopic
	case topic != p.ID.Topic:
		c.Identity = OtherTopic
	}
	for _, name := range names { // sorted
		_, isFloor := journal.ParseFloor(name)
		c.Mark, c.HasGap = max(c.Mark, j.markOf(name)), c.HasGap || isFloor
		if base, ok := formats.ParseLog(name); ok && base == p.Base {
			c.Segment = Active
		} else if ok && base > p.Base {
			c.Segment = Closed
		}
	}
	if c.Segment == Active && p.Bytes > 0 && (j.Origin != Current || dir != 0) {
		c.Content = Complete // unless compareCopies finds a difference
	}
	size, err := sizeOf(s.Dirs[dir], p.SegmentPath())
	c.HasGap = c.HasGap || size < p.Reach
	p.Copies = append(p.Copies, c)
	return err
}

func (j *Journal) markOf(name string) Mark {
	switch run, isMarker := journal.MarkerRun(name); {
	case isMarker && slices.Contains(j.Marks, run):
		return Marked
	case isMarker:
		return MarkedByOther
	case j.Origin == Kept && name == j.Run.Claim():
		return Claimed
	}
	return Unmarked
}

func (s *Site) compareCopies(j *Journal) error {
	isDue := func(c Copy) bool { return c.Content == Complete || c.Content == Incomplete }
	if !slices.ContainsFunc(j.Partitions, func(p Partition) bool { return slices.ContainsFunc(p.Copies, isDue) }) {
		return nil
	}
	return j.EachPart(func(entries []journal.Entry) (err error) {
		for _, e := range entries {
			i, ok := j.IndexOf(&e)
			if !ok || e.Trust == journal.Salvaged {
				continue
			}
			p := &j.Partitions[i]
			for k := 0; k < len(p.Copies) && err == nil; k++ {
				if c := &p.Copies[k]; isDue(*c) {
					err = c.compare(s.Dirs[c.Dir], p.SegmentPath(), &e)
				}
			}
		}
		return err
	})
}

// compare updates Content with one entry.
func (c *Copy) compare(fs vfs.FS, path string, e *journal.Entry) (err error) {
	file, err := fs.Open(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	size, err := file.Size()
	if err != nil {
		return err
	}
	found := make([]byte, min(max(size-e.Pos, 0), int64(len(e.Bytes))))
	if n, err := badblock.Filled(file).ReadAt(found, e.Pos); n < len(found) {
		return err
	}
	at := 0
	for it := record.StoredBatches(e.Bytes); it.Next(); at += int(it.Batch.Size) {
		if end := at + int(it.Batch.Size); end <= len(found) && bytes.Equal(found[at:end], e.Bytes[at:end]) {
			continue
		}
		c.Content = Incomplete
		other, err := batchscan.New(file, path, size, batchscan.ReaderChunk).Batch(e.Pos + int64(at))
		// A torn write can change the offset and the epoch, which the CRC does not cover.
		if err == nil && other.CRC != it.Batch.CRC {
			c.Content = Diverged
		}
		break
	}
	return nil
}
