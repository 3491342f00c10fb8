//go:build linux && !portable

package tcp

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"
)

func loopbackPair(t *testing.T) (near, far net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if near, err = net.Dial("tcp", l.Addr().String()); err == nil {
		far, err = l.Accept()
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []net.Conn{near, far} {
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		t.Cleanup(func() { _ = c.Close() })
	}
	return near, far
}

func randomBytes(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

// Requests need no writer until the socket is full. After that, none may overtake the part that the writer has.
func TestLinkWritesInlineAndInOrder(t *testing.T) {
	near, far := loopbackPair(t)
	k := &link{conn: &progressConn{Conn: near}, write: make(chan []byte, writesMax)}
	request := randomBytes(writeChunkBytes - 1)
	var want []byte
	for len(k.write) == 0 {
		k.post(request)
		want = append(want, request...)
	}
	got := make([]byte, len(want)-len(request))
	if _, err := io.ReadFull(far, got); err != nil || len(got) == 0 {
		t.Fatalf("%d bytes were written inline: %v", len(got), err)
	}
	k.post([]byte("last"))
	close(k.write)
	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() {
		new(Lane).send(k, k.conn)
		_ = near.Close()
	})
	rest, err := io.ReadAll(far)
	if err != nil || !bytes.Equal(append(got, rest...), append(want, "last"...)) || k.unwritten.Load() != 0 {
		t.Errorf("the requests are not received in order, or %d count as unwritten: %v", k.unwritten.Load(), err)
	}
}
