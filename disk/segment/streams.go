package segment

import (
	"errors"
	"fmt"
	"strconv"
	"sync"

	"odradek/core/contract"
	"odradek/core/stream"
	"odradek/disk/internal/sharedcall"
	"odradek/disk/segment/formats"
	"odradek/disk/segment/internal/journal"
	"odradek/disk/vfs"
)

// streamList is the file as it stands. Dirs that Part made share it.
type streamList struct {
	mu sync.Mutex // guards it from Enlist on

	writing   sync.Mutex // guards the file, size and failed; taken before mu
	flush     sharedcall.Call
	queued    []byte // lines that wait for flush
	compacted int64  // the size after the last compactList

	known   bool // the file was there: the directory is ours
	streams map[stream.ID]string
	removed map[string]formats.RemovedStream // by partition directory, as recovery found them
	lines   int                              // in the file
	size    int64                            // bytes of good lines
	torn    bool                             // something follows them
	failed  error                            // of an append; a further line would follow a gap
}

// CheckFormat refuses a directory that a newer binary wrote. It touches nothing.
func (d *Dir) CheckFormat() error {
	text, err := readSmall(d.fs, formats.StreamsFile, false)
	if errors.Is(err, vfs.ErrNotExist) {
		return nil
	}
	if err == nil {
		_, _, _, err = formats.ParseStreamMap(text)
		err = d.checkCorruptList(err)
	}
	return err
}

// checkCorruptList returns the error of parsing StreamsFile, or nil if the partition directories can replace the file.
// They cannot if one that a checkpoint file names is missing, because only the list has its topic ID.
func (d *Dir) checkCorruptList(parseErr error) error {
	if parseErr == nil || errors.Is(parseErr, formats.ErrNewerFormat) {
		return parseErr
	}
	for _, name := range []string{contract.RecoveryPointCheckpoint, contract.HighWatermarkCheckpoint} {
		text, err := readSmall(d.fs, name, false)
		if err != nil && !errors.Is(err, vfs.ErrNotExist) {
			return err
		}
		folders, _ := checkpointByFolder(text) // A missing or corrupt file names no partition.
		for folder := range folders {          // any order: all are checked
			if _, err := d.fs.List(folder); err != nil {
				return parseErr
			}
		}
	}
	return nil
}

// readList reads the file of streams. A directory without one is Kafka's, or new.
func (d *Dir) readList() error {
	if !d.clean {
		if err := d.reconcilePath(formats.StreamsFile); err != nil {
			return err
		}
	}
	text, err := d.ReadSlot(formats.StreamsFile)
	if errors.Is(err, vfs.ErrNotExist) {
		d.list = &streamList{streams: map[stream.ID]string{}}
		return nil
	}
	if err != nil {
		return err
	}
	l := &streamList{known: true}
	if l.streams, l.lines, l.size, err = formats.ParseStreamMap(text); err != nil {
		if err := d.checkCorruptList(err); err != nil {
			return err
		}
		d.warn(Warning{Message: "the list of partitions is corrupt", Path: formats.StreamsFile,
			Hint: "the node rebuilds it from the partition directories; check the disk"})
		d.list = &streamList{known: true, torn: true, streams: map[stream.ID]string{}}
		return nil
	}
	l.removed = formats.RemovedStreams(text[:l.size])
	// The version is still guarded if another process has removed all files of the journal. Enlist resets it.
	l.torn = l.size < int64(len(text)) || journal.HasGuardedVersion(text)
	d.list = l
	return nil
}

// Enlist ends the recovery of a directory: every log that was added is in the list of streams from here on, durably. It returns an Opened for each listed stream
// whose folder was not found: it is damaged, not new.
func (d *Dir) Enlist() ([]Found, error) {
	d.durableSegments = nil
	if err := d.allowDeletions(); err != nil {
		return nil, err
	}
	if d.list.streams == nil { // nothing was recovered
		if err := d.readList(); err != nil {
			return nil, err
		}
	}
	var lost []Found
	for _, id := range formats.SortedStreams(d.list.streams) {
		if d.logs[id] != nil {
			continue
		}
		topic := d.list.streams[id]
		folder := formats.FolderName(topic, id.Partition)
		l := &Log{files: logFiles{id: id, topic: topic, folder: folder, missing: true}}
		if d.logs[id] = l; d.folders[folder] == nil {
			d.folders[folder] = l
		}
		end := max(d.marks.points[folder], d.marks.watermarks[folder], d.marks.starts[folder])
		lost = append(lost, Found{Stream: id, Opened: &contract.Opened{
			Dir: d.id, Exists: true, Topic: topic, LogStart: d.marks.starts[folder], LogEnd: end, Durable: end, HighWatermark: max(d.marks.watermarks[folder], d.marks.starts[folder]),
			Damage: fmt.Sprintf("partition directory %s or its %s file is missing: restore it, or run odradek "+
				"cluster diagnose", folder, formats.MetadataFile)}})
		l.files.next = end
	}
	fresh := 0
	for id := range d.logs { // any order: counted
		if _, ok := d.list.streams[id]; !ok {
			fresh++
		}
	}
	if fresh > 0 || !d.list.known || d.list.torn || d.list.lines > 2*len(d.logs)+100 {
		clear(d.list.streams)
		for _, id := range d.Streams() {
			d.list.add(&d.logs[id].files)
		}
		return lost, d.writeList()
	}
	return lost, nil
}

// Found is a stream that recovery tells the core of.
type Found struct {
	Stream stream.ID
	Opened *contract.Opened
}

// add enters a log in streams, and leaves the file to the caller.
func (list *streamList) add(l *logFiles) {
	if list.streams == nil {
		list.streams = map[stream.ID]string{}
	}
	list.streams[l.id] = l.topic
}

// text returns a file with one line for each entry of streams.
func (list *streamList) text(version int) []byte {
	text := []byte(formats.StreamsHeader + strconv.Itoa(version) + "\n")
	for _, id := range formats.SortedStreams(list.streams) {
		text = formats.AppendStreamLine(text, "+", id, list.streams[id])
	}
	return text
}

// writeList replaces the file.
func (d *dirFiles) writeList() error {
	text := d.list.text(formats.FormatVersion)
	d.list.known, d.list.torn = true, false
	d.list.lines = len(d.list.streams)
	d.list.size = int64(len(text))
	return d.storeFile(contract.Store{Slot: contract.Slot{Dir: d.id, Name: formats.StreamsFile}, Bytes: text})
}

// enlist adds lines to the file, durably. The caller holds list.mu, which enlist releases while it waits, so that
// concurrent callers share one sync.
func (d *dirFiles) enlist(lines []byte, n int) error {
	if !d.list.known {
		return d.writeList() // a directory that was never recovered: tests and tools
	}
	d.list.queued, d.list.lines = append(d.list.queued, lines...), d.list.lines+n
	d.list.mu.Unlock()
	defer d.list.mu.Lock()
	return d.list.flush.Do(d.flushList)
}

// flushList durably appends the queued lines.
func (d *dirFiles) flushList() error {
	l := d.list
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	lines := l.queued
	l.queued = nil
	l.mu.Unlock()
	if l.failed != nil || len(lines) == 0 {
		return l.failed
	}
	l.failed = d.onList(func(file vfs.File) error {
		if err := writeWhole(file, lines, l.size); err != nil {
			return err
		}
		return file.SyncData()
	})
	l.size += int64(len(lines))
	if l.failed == nil {
		l.failed = d.compactList()
	}
	return l.failed
}

// onList calls do with StreamsFile. If another process has removed that file, onList first writes it again. The
// caller holds list.writing.
func (d *dirFiles) onList(do func(vfs.File) error) error {
	err := d.onFile(formats.StreamsFile, do)
	if !errors.Is(err, vfs.ErrNotExist) {
		return err
	}
	d.warn(Warning{Message: "the list of partitions is corrupt", Path: formats.StreamsFile,
		Hint: "another process has removed the file, and the node writes it again"})
	version := formats.FormatVersion
	if _, err := d.fs.List(JournalGuard); err == nil {
		version = formats.GuardedVersion
	}
	d.list.mu.Lock()
	text := d.list.text(version)
	d.list.mu.Unlock()
	d.list.size, d.list.compacted = int64(len(text)), 0
	slot := contract.Slot{Dir: d.id, Name: formats.StreamsFile}
	if err := d.storeFile(contract.Store{Slot: slot, Bytes: text}); err != nil {
		return err
	}
	return d.onFile(formats.StreamsFile, do)
}

// strike takes a stream out of the list, durably.
func (d *dirFiles) strike(l *logFiles) error {
	d.list.mu.Lock()
	defer d.list.mu.Unlock()
	if _, ok := d.list.streams[l.id]; !ok {
		return nil
	}
	delete(d.list.streams, l.id)
	return d.enlist(formats.AppendStreamLine(nil, "-", l.id, l.topic), 1)
}
