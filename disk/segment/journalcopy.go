package segment

import (
	"bytes"
	"sync"
)

// copyPool provides the buffers for Log.copied.
var copyPool = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// copyFor keeps a copy of an append, so that the journal need not read it back from the file. The request buffers that
// hold the append are about to be released.
func (l *Log) copyFor(s *segment, size int64) {
	if l.safeIn != s.file || size > journalMaxPerLog ||
		l.copied != nil && int64(l.copied.Len())+size > journalMaxPerLog {
		return // The copy no longer covers everything after Log.safe, so it will not be used.
	}
	if l.copied == nil {
		l.copied = copyPool.Get().(*bytes.Buffer)
	}
	for _, b := range l.bufs {
		l.copied.Write(b)
	}
}

// takeCopy transfers ownership of the copied bytes, if they cover everything from Log.safe on.
func (l *Log) takeCopy(size int64) *bytes.Buffer {
	if l.copied == nil || int64(l.copied.Len()) != size {
		return nil
	}
	taken := l.copied
	l.copied = nil
	return taken
}

// forgetCopy returns a copy that no group commit has taken to the pool.
func (l *Log) forgetCopy() {
	if l.copied != nil {
		l.copied.Reset()
		copyPool.Put(l.copied)
		l.copied = nil
	}
}
