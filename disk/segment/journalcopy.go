package segment

import (
	"bytes"
	"sync"

	"odradek/core/base/limit"
)

// copyPool provides the buffers for Log.copied.
var copyPool = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// copyFor keeps a copy of an append, so that the journal need not read it back from the file. The request buffers that
// hold the append are about to be released.
func (l *Log) copyFor(s *segment, size int64, limits limit.Scale) {
	most := limits.Bytes(journalMaxPerLog)
	if l.safeIn != s.file || size > most || l.copied != nil && int64(l.copied.Len())+size > most {
		return // The copy no longer covers everything after Log.safe, so it will not be used.
	}
	if l.copied == nil {
		l.copied = copyPool.Get().(*bytes.Buffer)
	}
	for _, b := range l.files.bufs {
		l.copied.Write(b)
	}
}

// takeCopy fills data with everything from Log.safe on, if the copy covers that. It releases the copy in either case.
func (l *Log) takeCopy(data []byte) bool {
	covers := l.copied != nil && l.copied.Len() == len(data)
	if covers {
		copy(data, l.copied.Bytes())
	}
	l.forgetCopy()
	return covers
}

// forgetCopy returns a copy that no group commit has taken to the pool.
func (l *Log) forgetCopy() {
	if l.copied != nil {
		l.copied.Reset()
		copyPool.Put(l.copied)
		l.copied = nil
	}
}
