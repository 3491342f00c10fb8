package tcp

import (
	"net"
	"time"
)

const (
	// progressEvery is the shortest time between two reports of arriving bytes: a busy lane must
	// not take its lock for every read.
	progressEvery = 50 * time.Millisecond
	// writePiece is how much of a large request is written between two reports.
	writePiece = 64 << 10
)

// watched is a lane's TCP connection. It is the layer below TLS, and so reports the progress of handshakes and of
// incomplete TLS records too.
type watched struct {
	net.Conn
	reading, writing func()

	read  time.Time // of the last report; only the reader uses it
	acked uint64    // bytes that the other host had acknowledged at the last lastProgress
}

func (w *watched) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	if n > 0 && time.Since(w.read) >= progressEvery {
		w.read = time.Now()
		w.reading()
	}
	return n, err
}

func (w *watched) Write(b []byte) (written int, err error) {
	for {
		n, err := w.Conn.Write(b[written:min(len(b), written+writePiece)])
		if written += n; err != nil || written == len(b) {
			return written, err
		}
		w.writing()
	}
}
