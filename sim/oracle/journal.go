package oracle

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/disk/segment"
	"odradek/disk/vfs/memory"
)

// JournalFolder is the directory of the journal, which holds durable data that the logs' own files may not have yet.
const JournalFolder = "odradek-journal-0.ffffffffffffffffffffffffffffffff-delete"

// These are the paths of the journal file within a log directory.
const (
	JournalFile = JournalFolder + "/journal.deleted"
	JournalLink = "odradek-journal" // a hard link, from which an operator can restore a removed JournalFile
)

// journalEntry is a range of a log file that the journal holds.
type journalEntry struct {
	seq          uint64
	partitionKey string // topic ID and partition
	path         string // relative to the log directory
	pos          int
	bytes        []byte
	void         bool
}

// DurableLog returns the contents of a log file after a power loss that drops all unsynced data, followed by a journal
// replay. It parses the journal independently of the code that writes it.
func (d *Disk) DurableLog(path string) []byte {
	root := ""
	if strings.Count(path, "/") > 1 {
		root = path[:strings.IndexByte(path, '/')+1]
	}
	data, _ := d.DurableData(path)
	dir, file, _ := strings.Cut(strings.TrimPrefix(path, root), "/")
	names, _ := d.DurableNames(root + dir)
	if slices.ContainsFunc(names, func(name string) bool {
		return len(name) == len(file) && strings.HasSuffix(name, ".log") && name > file
	}) {
		return data // The journal applies only to the last segment.
	}
	entries := d.journalOf(root).files[path[len(root):]]
	if len(entries) == 0 {
		return data
	}
	data = slices.Clone(data)
	for _, e := range entries {
		if !d.hasTopic(root, dir, record.UUID([]byte(e.partitionKey[:16]))) {
			continue // The entry belongs to an earlier topic of the same name.
		}
		if end := e.pos + len(e.bytes); end > len(data) {
			data = append(data, make([]byte, end-len(data))...)
		}
		copy(data[e.pos:], e.bytes)
	}
	return data
}

// hasTopic reports whether partition.metadata or StreamsFile durably names the topic.
func (d *Disk) hasTopic(root, dir string, topic record.UUID) bool {
	metadata, _ := d.DurableData(root + dir + "/partition.metadata")
	if bytes.Contains(metadata, []byte(topic.String())) {
		return true
	}
	list, _ := d.DurableData(root + segment.StreamsFile)
	listed, _, _, _ := segment.ParseStreams(list)
	return slices.ContainsFunc(listed, func(s segment.ListedStream) bool { return s.ID.Topic == topic })
}

// durableJournal caches a parsed journal until its file changes.
type durableJournal struct {
	at      memory.Stamp
	files   map[string][]journalEntry // the entries of each file, oldest first, without voided entries
	missing uint64                    // the record that is missing before the newest part, or 0
}

// journalOf returns the durable journal of a log directory.
func (d *Disk) journalOf(root string) durableJournal {
	path := root + JournalFile
	if _, ok := d.DurableData(path); !ok {
		path = root + JournalLink
	}
	at := d.DurableStamp(path)
	if j := d.journals[root]; j.at == at {
		return j
	}
	text, _ := d.DurableData(path)
	var entries []journalEntry
	var newestPart uint64 // its first sequence number
	for part := range slices.Chunk(text, max(d.journalPart, 1)) {
		first := len(entries)
		if entries = appendJournalPart(entries, part); len(entries) > first {
			newestPart = max(newestPart, entries[first].seq)
		}
	}
	slices.SortStableFunc(entries, func(a, b journalEntry) int { return int(int64(a.seq - b.seq)) })
	voided := map[string]int{} // index after the last void entry of each partition
	for i, e := range entries {
		if e.void {
			voided[e.partitionKey] = i + 1
		}
	}
	j := durableJournal{at: at, files: map[string][]journalEntry{}}
	for i, e := range entries {
		if i >= voided[e.partitionKey] {
			j.files[e.path] = append(j.files[e.path], e)
		}
		if i > 0 && e.seq == newestPart && e.seq > entries[i-1].seq+1 {
			j.missing = e.seq - 1
		}
	}
	d.journals[root] = j
	return j
}

func appendJournalPart(entries []journalEntry, b []byte) []journalEntry {
	u32 := func(at int) int { return int(binary.BigEndian.Uint32(b[at:])) }
	for last := uint64(0); len(b) >= 20 && u32(0) == 0x6f646a31 && u32(8) <= len(b)-20; {
		end, seq := 20+u32(8), binary.BigEndian.Uint64(b[12:])
		if last != 0 && seq != last+1 ||
			int(crc32.Checksum(b[8:end], crc32.MakeTable(crc32.Castagnoli))) != u32(4) {
			return entries
		}
		for at := 20; at < end; {
			length, name := u32(at+36), int(binary.BigEndian.Uint16(b[at+40:]))
			e := journalEntry{seq: seq, partitionKey: string(b[at : at+20]), void: length == 1<<32-1,
				pos: int(binary.BigEndian.Uint64(b[at+28:]))}
			if e.void {
				length = 0
			}
			base := binary.BigEndian.Uint64(b[at+20:])
			e.path = string(b[at+42:at+42+name]) + fmt.Sprintf("/%020d.log", base)
			at += 42 + name
			e.bytes = b[at : at+length]
			at += length
			entries = append(entries, e)
		}
		last, b = seq, b[end:]
	}
	return entries
}
