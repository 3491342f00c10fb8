package segment

import (
	"slices"
	"sort"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// logFiles is one log on disk: its directory, segments, indexes, snapshots and leader epochs, and which of them are not
// durable yet. It has one writer at a time, which is either the holder of the Dir's lock or a task with a clone.
type logFiles struct {
	id     stream.ID
	topic  string
	folder string
	gen    stream.Generation
	segs   []segment     // by base; the last one grows
	next   record.Offset // written end

	firstLabel string // see setFirstLabel

	lostMarkers []lostMarker // found by recovery; a truncation needs them to rebuild the producer state

	limits *Options // what the last Append or Roll said of indexes; nil: nothing yet, or the Dir's

	// The appends that are gathered for one write. There are none between two calls of the Dir.
	pending  []record.Batch
	bufs     [][]byte
	gathered int64               // the size of pending
	aborted  []stream.AbortedTxn // by markers among them
	synced   bool                // one of them asks for a sync
	silent   bool                // none of them needs a Written
	wrote    bool                // a Written is due

	placed int64 // up to here its last file has batches ahead of their Appends (catchup.go); 0: none

	// Invariant: what is not named here and was written is durable.
	dirty  []vfs.File // files with bytes that no sync covers
	names  bool       // the folder has names that no sync covers
	beside int64      // bytes written since a round or a seal covered all

	marker   markerState
	unsealed bool // the last segment's file is named .log.next

	replaced []segment // files that a Swap has removed, which replies may still name
	kept     []segment // deleted, whose files stay until their Purge

	superseded []string // the names of the segments that a new copy of the log has not replaced yet

	// State on disk. Names in unsynced are files that the next checkpoint has to sync.
	checkpoint bool                // a Checkpointed is due with the next round
	closed     bool                // its last Checkpoint was that of a shutdown
	stateAt    record.Offset       // the log end at the last writeState
	epochs     []stream.EpochStart // as the file says, which knows of nothing at or above stateEnd
	stateEnd   record.Offset
	snapshots  []record.Offset // rising
	unsynced   []string

	missing bool // its folder is lost: it is here to be deleted only
}

// exists is false for the zero value, which stands for a log before its creation.
func (l *logFiles) exists() bool { return l.folder != "" }

// clone returns a copy for a task. The task can change it while the Dir reads the segments and the dirty files of l.
// The other slices are shared. The Dir does not read them until the task has ended, except that a View uses the files
// of the replaced segments, which no task changes.
func (l *logFiles) clone() logFiles {
	c := *l
	c.segs = slices.Clone(l.segs)
	c.dirty = slices.Clone(l.dirty)
	return c
}

// retire hands a segment's file and indexes over to whoever lends files.
func (w *fileWriter) retire(l *logFiles, s *segment) {
	w.changes.gone = append(w.changes.gone, FileChange{Stream: l.id, Base: s.base, Number: s.number, File: s.file,
		Gone: true, Maps: append(s.index.release(), s.txns.release()...)})
	l.neverSync(s)
}

// neverSync has no round and no checkpoint sync a segment's files any more.
func (l *logFiles) neverSync(s *segment) {
	l.dirty = slices.DeleteFunc(l.dirty, func(f vfs.File) bool { return f == s.file })
	l.forgetIndexes(s)
}

// forgetIndexes has no checkpoint sync the indexes of a segment any more.
func (l *logFiles) forgetIndexes(s *segment) {
	names := []string{formats.IndexName(s.base), formats.TimeIndexName(s.base), formats.TxnIndexName(s.base)}
	l.forgetUnsynced(func(name string) bool { return slices.Contains(names, name) })
}

// limitsOf returns how a log's next segment is indexed.
func (w *fileWriter) limitsOf(l *logFiles) *Options {
	if l.limits == nil {
		return &w.options
	}
	return l.limits
}

// setLimits takes over what the core says of a log's indexes, if it says anything. It holds from the next segment on.
func (l *logFiles) setLimits(x stream.IndexLimits) {
	if x == (stream.IndexLimits{}) || l.limits != nil && l.limits.IndexInterval == int64(x.Interval) && l.limits.IndexBytes == int64(x.Bytes) {
		return
	}
	l.limits = &Options{IndexInterval: int64(x.Interval), IndexBytes: int64(x.Bytes)}
}

func (l *logFiles) path(base record.Offset) string {
	if l.unsealed && l.last().base == base {
		return l.folder + "/" + formats.NextName(base)
	}
	return l.folder + "/" + formats.LogName(base)
}

// last returns the segment that grows, nil if there is none.
func (l *logFiles) last() *segment {
	if len(l.segs) == 0 {
		return nil
	}
	return &l.segs[len(l.segs)-1]
}

// segmentAt returns the segment that begins at an offset, or nil.
func (l *logFiles) segmentAt(base record.Offset) *segment {
	i := sort.Search(len(l.segs), func(i int) bool { return l.segs[i].base >= base })
	if i == len(l.segs) || l.segs[i].base != base {
		return nil
	}
	return &l.segs[i]
}

func (l *logFiles) markDirty(f vfs.File) {
	if !slices.Contains(l.dirty, f) {
		l.dirty = append(l.dirty, f)
	}
}
