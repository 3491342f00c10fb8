package segment

import (
	"bytes"
	"sync"
)

// copies lends buffers for Log.copied.
var copies = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// copyFor keeps an append for the journal, which would have to read it back. The frames that it came in are given away.
func (l *Log) copyFor(s *segment, size int64) {
	if l.safeIn != s.file || size > journalEach || l.copied != nil && int64(l.copied.Len())+size > journalEach {
		return // what is copied is less than all behind safe now, and so of no use
	}
	if l.copied == nil {
		l.copied = copies.Get().(*bytes.Buffer)
	}
	for _, b := range l.bufs {
		l.copied.Write(b)
	}
}

// takeCopy hands over the bytes from safe on, if all of them were copied.
func (l *Log) takeCopy(size int64) *bytes.Buffer {
	if l.copied == nil || int64(l.copied.Len()) != size {
		return nil
	}
	taken := l.copied
	l.copied = nil
	return taken
}

// forgetCopy gives back what a round has not taken over.
func (l *Log) forgetCopy() {
	if l.copied != nil {
		l.copied.Reset()
		copies.Put(l.copied)
		l.copied = nil
	}
}
