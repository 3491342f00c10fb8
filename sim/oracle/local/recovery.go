package local

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/disk/segment/formats"
	"odradek/sim/oracle"
)

// Recovered compares the result of a log's recovery with its directory. Later writes reuse file names, so a stale file
// that recovery overlooks would be mistaken for a part of the new log.
func (c *Checker) Recovered(r *oracle.Recovery) {
	if r.Opened.Damage != "" {
		return
	}
	c.checkListed(r)
	names, _ := c.node.Disk.Names(strings.TrimSuffix(r.Folder, "/")) // oracle S5 reports a missing directory
	for _, name := range names {
		digits, kind, _ := strings.Cut(name, ".")
		stale := kind == "log.next"
		switch kind {
		case "index", "timeindex", "txnindex":
			_, found := slices.BinarySearch(names, digits+".log")
			stale = !found
		case "snapshot":
			offset, err := strconv.ParseInt(digits, 10, 64)
			stale = err == nil && record.Offset(offset) > r.Opened.LogEnd
		}
		if stale {
			c.fail("recovered", "recovery kept %s%s, which belongs to no part of the log that ends at offset %d",
				r.Folder, name, r.Opened.LogEnd)
		}
	}
	if len(r.Opened.Lost) == 0 {
		c.checkTimestamps(r)
		c.checkTimeIndexes(r)
	}
}

// checkListed verifies that recovery adds each log to the log directory's list of partitions. Otherwise, if the
// partition's directory were removed, the next startup would treat the partition as new.
func (c *Checker) checkListed(r *oracle.Recovery) {
	path := r.Dir.Root + formats.StreamsFile
	text, err := c.node.Disk.Peek(path)
	if err != nil || c.node.Disk.Rotten[path] || r.Dir.Files.Err() != nil {
		return
	}
	if c.listed == nil || c.listedText != string(text) {
		c.listedText = string(text)
		c.listed, _, _, c.listedErr = formats.ParseStreamMap(text)
	}
	if c.listedErr == nil && c.listed[r.ID] == "" {
		c.fail("recovered", "recovery found %s, but %s does not list it", r.Folder, path)
	}
}

// checkTimestamps verifies the largest timestamp of each segment, which recovery usually reads from an index. Retention
// and ListOffsets rely on it.
func (c *Checker) checkTimestamps(r *oracle.Recovery) {
	for _, s := range r.Opened.Segments {
		path := fmt.Sprintf("%s%020d.log", r.Folder, s.Base)
		data, _ := c.node.Disk.Peek(path) // oracle S1 reports a missing file
		for it := record.Batches(data[:min(int(s.Size), len(data))]); it.Next(); {
			if it.Batch.MaxTimestamp > s.MaxTimestamp && it.Batch.CheckCRC() == nil {
				c.fail("recovered", "recovery reports %d as the largest timestamp of %s, but offset %d has %d",
					s.MaxTimestamp, path, it.Batch.BaseOffset, it.Batch.MaxTimestamp)
			}
		}
	}
}

// checkTimeIndexes verifies that the time index of a closed segment ends with the segment's largest timestamp. Both
// Kafka and the next recovery take that timestamp from there.
func (c *Checker) checkTimeIndexes(r *oracle.Recovery) {
	const entrySize = 12
	segments := r.Opened.Segments
	for _, s := range segments[:max(len(segments)-1, 0)] {
		path := fmt.Sprintf("%s%020d.timeindex", r.Folder, s.Base)
		data, err := c.node.Disk.Peek(path)
		if err != nil || c.node.Disk.Rotten[path] || s.MaxTimestamp <= 0 {
			continue // the oracle "indexed" reports a missing file
		}
		last := record.NoTimestamp
		for ; len(data) >= entrySize; data = data[entrySize:] {
			last = max(last, record.UnixMillis(binary.BigEndian.Uint64(data)))
		}
		if last != s.MaxTimestamp {
			c.fail("recovered", "%s ends with the timestamp %d, but its segment has %d", path, last, s.MaxTimestamp)
		}
	}
}

// checkSnapshots verifies that the timestamp that recovery reports for each metadata snapshot equals the one in the
// snapshot's header.
func (c *Checker) checkSnapshots(snapshots []contract.Snapshot) {
	for _, s := range snapshots {
		data, _ := c.node.Disk.Peek(c.node.Disk.Root(int(contract.MetadataDir)) + s.Slot().Name)
		batches := record.Batches(data)
		if !batches.Next() || batches.Batch.CheckCRC() != nil {
			continue // the simulator has corrupted or removed it
		}
		header := batches.Batch.Records(nil, nil)
		if !header.Next() || len(header.Record.Value) < 10 {
			continue
		}
		last := record.UnixMillis(binary.BigEndian.Uint64(header.Record.Value[2:])) // after the version
		if s.Last != last {
			c.fail("recovered", "recovery reports the time %d for snapshot %s, but its header has %d", s.Last,
				s.Name(), last)
		}
	}
}
