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

// lowWaterOf returns for how many bytes the reader of a lane is woken.
func lowWaterOf(t *testing.T, l *Lane) (mark int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.link == nil {
		t.Fatal("the connection is given up")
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

// A lane sleeps while a large answer comes, and wakes for its last byte, and for a small one behind it.
func TestLaneWaitsForMuchOfALargeAnswer(t *testing.T) {
	const rest = lowWaterLeast + 1000
	asked, goOn := make(chan struct{}), make(chan struct{})
	l := newLaneTest(t, other(t, func(conn net.Conn) {
		answerAll(conn, 1)
		var head [12]byte // size, key, version, correlation
		_, _ = io.ReadFull(conn, head[:])
		_, _ = io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(head[:]))-8)
		resp := kmsg.NewPtrAllocateProducerIDsResponse()
		resp.UnknownTags.Set(99, make([]byte, rest))
		body := resp.AppendTo(append(head[8:], 0))
		out := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
		_, _ = conn.Write(out[:4])
		close(asked)
		select {
		case <-goOn:
		case <-t.Context().Done():
			return
		}
		_, _ = conn.Write(out[4:])
		answerAll(conn, 2)
	}))
	l.call(1, 60_000)
	<-asked
	for began := time.Now(); lowWaterOf(t, l.Lane) < lowWaterLeast; runtime.Gosched() {
		if time.Since(began) > time.Minute {
			t.Fatal("the reader is woken for each byte")
		}
	}
	close(goOn)
	l.call(2, 60_000)
	if answered := l.ended(2, 30*time.Second); answered != 2 {
		t.Errorf("%d of 2 calls are answered", answered)
	}
}
