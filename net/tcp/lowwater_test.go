//go:build linux && !portable

package tcp

import (
	"encoding/binary"
	"io"
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"
)

// lowWaterOf returns the SO_RCVLOWAT of an inter-node connection.
func lowWaterOf(t *testing.T, l *Lane) (mark int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.link == nil {
		t.Fatal("the connection was closed")
	}
	raw, err := l.link.plain.Conn.(*net.TCPConn).SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { mark, _ = unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVLOWAT) })
	}
	if err != nil {
		t.Fatal(err)
	}
	return mark
}

// TestLowWaterMarkForLargeResponse checks that the reader sleeps while a large response arrives, and wakes for its last
// byte and for a small response after it.
func TestLowWaterMarkForLargeResponse(t *testing.T) {
	const rest = minLowWater + 1000
	sizeSent, resume := make(chan struct{}), make(chan struct{})
	l := newLaneTest(t, other(t, func(conn net.Conn) {
		answerAll(conn, 1)
		var head [12]byte // size, API key, version and correlation ID
		_, _ = io.ReadFull(conn, head[:])
		_, _ = io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(head[:]))-8)
		resp := kmsg.NewPtrAllocateProducerIDsResponse()
		resp.UnknownTags.Set(99, make([]byte, rest))
		body := resp.AppendTo(append(head[8:], 0))
		out := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
		_, _ = conn.Write(out[:4])
		close(sizeSent)
		select {
		case <-resume:
		case <-t.Context().Done():
			return
		}
		_, _ = conn.Write(out[4:])
		answerAll(conn, 2)
	}))
	l.call(1, 60_000)
	<-sizeSent
	for began := time.Now(); lowWaterOf(t, l.Lane) < minLowWater; runtime.Gosched() {
		if time.Since(began) > time.Minute {
			t.Fatal("the low-water mark was never raised")
		}
	}
	close(resume)
	l.call(2, 60_000)
	if completed := l.ended(2, 30*time.Second); completed != 2 {
		t.Errorf("%d of 2 requests got a response", completed)
	}
}
