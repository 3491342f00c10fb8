package tcp

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/net/wire"
)

// A request or response whose transfer takes twice the timeout must succeed while it makes progress. This must hold
// even if the whole request fits into the socket buffer, so that writes show no progress.
func TestLaneSlowTransfers(t *testing.T) {
	const size, pieces, timeout = 400 << 10, 50, time.Second
	for _, slowRequest := range []bool{false, true} {
		t.Run(map[bool]string{false: "response", true: "request"}[slowRequest], func(t *testing.T) {
			t.Parallel()
			req, resp := kmsg.NewPtrAllocateProducerIDsRequest(), kmsg.NewPtrAllocateProducerIDsResponse()
			if slowRequest {
				req.UnknownTags.Set(99, make([]byte, size))
			} else {
				resp.UnknownTags.Set(99, make([]byte, size))
			}
			slowly := func(to io.Writer, from io.Reader, n int64) {
				for ; n > 0; n -= size / pieces {
					time.Sleep(2 * timeout / pieces)
					_, _ = io.CopyN(to, from, min(n, size/pieces))
				}
			}
			l := newLaneTest(t, other(t, func(conn net.Conn) {
				_ = conn.(*net.TCPConn).SetReadBuffer(32 << 10)
				answerAll(conn, 1)
				var head [12]byte // size, key, version, correlation
				_, _ = io.ReadFull(conn, head[:])
				slowly(io.Discard, conn, int64(binary.BigEndian.Uint32(head[:]))-8)
				out := wire.AppendResponse(nil, int32(binary.BigEndian.Uint32(head[8:])), resp)
				slowly(conn, bytes.NewReader(out), int64(len(out)))
				_, _ = io.Copy(io.Discard, conn)
			}))
			if slowRequest {
				skipWithoutKernelProgress(t)
			}
			l.Call(&contract.Call{ID: 1, Addr: l.addr, TimeoutMs: int32(timeout.Milliseconds()), Body: req})
			if l.ended(1, time.Minute) != 1 {
				t.Error("the call has timed out")
			}
		})
	}
}

// skipWithoutKernelProgress skips a test on systems that do not report acknowledged bytes.
func skipWithoutKernelProgress(t *testing.T) {
	conn, err := Dial(context.Background(), other(t, func(net.Conn) {}))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, ok := (&progressConn{Conn: conn}).lastProgress(); !ok {
		t.Skip("the system does not report TCP progress")
	}
}
