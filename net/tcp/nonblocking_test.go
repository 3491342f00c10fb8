//go:build linux && !portable

package tcp

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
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

func TestReadBufferKeepsTheStreamAndItsLimit(t *testing.T) {
	want := randomBytes(3 << 20)
	for _, others := range []int32{0, maxReadBuffers} {
		near, far := loopbackPair(t)
		go func() {
			_, _ = far.Write(want)
			_ = far.Close()
		}()
		r := readBuffer{inUse: new(atomic.Int32)}
		r.inUse.Store(others)
		var got []byte
		var err error
		peak := others
		for err == nil {
			p, n := make([]byte, 1+len(got)%5000), 0
			n, err = r.read(near, p)
			got, peak = append(got, p[:n]...), max(peak, r.inUse.Load())
		}
		if err != io.EOF || !bytes.Equal(got, want) {
			t.Errorf("read %d bytes, which differ from the %d sent: %v", len(got), len(want), err)
		}
		if peak != min(others+1, maxReadBuffers) || r.inUse.Load() != others {
			t.Errorf("%d buffers were in use before, %d at most, and %d afterwards", others, peak, r.inUse.Load())
		}
	}
}

func TestClosedConnectionReleasesItsReadBuffer(t *testing.T) {
	near, far := loopbackPair(t)
	s := &Server{}
	f := s.newFootprint(listener{by: overTLS(t).Security["PLAINTEXT"]})
	_, _ = far.Write(make([]byte, 100))
	for range 2 {
		_, _ = f.buffer.read(near, make([]byte, 10))
	}
	before := s.readBuffers.Load()
	f.release()
	if after := s.readBuffers.Load(); before != 1 || after != 0 {
		t.Errorf("%d buffers are in use before the close and %d after it, want 1 and 0", before, after)
	}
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
