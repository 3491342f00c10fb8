package oracle

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/disk/segment/formats"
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
	partitionKey [20]byte // topic ID and partition
	path         string   // relative to the log directory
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
	for i := len(names) - 1; i >= 0 && names[i] > file; i-- {
		if len(names[i]) == len(file) && strings.HasSuffix(names[i], ".log") {
			return data // The journal applies only to the last segment.
		}
	}
	entries := d.journalOf(root).entriesOf(path[len(root):])
	if len(entries) == 0 {
		return data
	}
	data = slices.Clone(data)
	var current bool
	for i, e := range entries {
		if i == 0 || e.partitionKey != entries[i-1].partitionKey {
			current = d.hasTopic(root, dir, record.UUID(e.partitionKey[:16]))
		}
		if !current {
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
	list, _ := d.DurableData(root + formats.StreamsFile)
	listed, _, _, _ := formats.ParseStreams(list)
	return slices.ContainsFunc(listed, func(s formats.ListedStream) bool { return s.ID.Topic == topic })
}

// durableJournal caches a parsed journal until its file changes.
type durableJournal struct {
	at      memory.Stamp
	parts   []journalPart
	entries []*journalEntry // oldest first
	missing uint64          // the record that is missing before the newest part, or 0
}

// journalPart holds the valid records at the start of a part of the journal.
type journalPart struct {
	text    []byte // a copy of the records
	last    uint64 // the sequence number of the last one
	entries []*journalEntry
}

// entriesOf returns the entries of a file, oldest first, without voided entries.
func (j *durableJournal) entriesOf(path string) (list []*journalEntry) {
	for _, e := range j.entries {
		if e.void {
			list = slices.DeleteFunc(list, func(o *journalEntry) bool { return o.partitionKey == e.partitionKey })
		} else if e.path == path {
			list = append(list, e)
		}
	}
	return list
}

// journalOf returns the durable journal of a log directory.
func (d *Disk) journalOf(root string) *durableJournal {
	path := root + JournalFile
	if _, ok := d.DurableData(path); !ok {
		path = root + JournalLink
	}
	if d.journals[root] == nil {
		d.journals[root] = &durableJournal{}
	}
	j, at := d.journals[root], d.DurableStamp(path)
	if j.at == at {
		return j
	}
	j.at, j.entries, j.missing = at, j.entries[:0], 0
	text, _ := d.DurableData(path)
	var newestPart uint64 // its first sequence number
	for i, size := 0, max(d.journalPart, 1); i*size < len(text); i++ {
		if i == len(j.parts) {
			j.parts = append(j.parts, journalPart{})
		}
		p := &j.parts[i]
		if p.parse(text[i*size : min((i+1)*size, len(text))]); len(p.entries) > 0 {
			j.entries, newestPart = append(j.entries, p.entries...), max(newestPart, p.entries[0].seq)
		}
	}
	slices.SortStableFunc(j.entries, func(a, b *journalEntry) int { return int(int64(a.seq - b.seq)) })
	for i, e := range j.entries {
		if i > 0 && e.seq == newestPart && e.seq > j.entries[i-1].seq+1 {
			j.missing = e.seq - 1
		}
	}
	return j
}

// parse updates a part from its current bytes. If the known records are unchanged, it parses only what follows them.
func (p *journalPart) parse(b []byte) {
	b, unchanged := bytes.CutPrefix(b, p.text)
	if !unchanged {
		*p = journalPart{text: p.text[:0]}
	}
	u32 := func(at int) int { return int(binary.BigEndian.Uint32(b[at:])) }
	for len(b) >= 20 && u32(0) == 0x6f646a31 && u32(8) <= len(b)-20 {
		end, seq := 20+u32(8), binary.BigEndian.Uint64(b[12:])
		if p.last != 0 && seq != p.last+1 ||
			int(crc32.Checksum(b[8:end], crc32.MakeTable(crc32.Castagnoli))) != u32(4) {
			return
		}
		start := len(p.text)
		p.text = append(p.text, b[:end]...)
		for at := 20; at < end; {
			length, name := u32(at+36), int(binary.BigEndian.Uint16(b[at+40:]))
			e := &journalEntry{seq: seq, partitionKey: [20]byte(b[at:]), void: length == 1<<32-1,
				pos: int(binary.BigEndian.Uint64(b[at+28:]))}
			if e.void {
				length = 0
			}
			e.path = fmt.Sprintf("%s/%020d.log", b[at+42:at+42+name], binary.BigEndian.Uint64(b[at+20:]))
			at += 42 + name
			e.bytes = p.text[start+at : start+at+length]
			at += length
			p.entries = append(p.entries, e)
		}
		p.last, b = seq, b[end:]
	}
}
