package tcp

import (
	"context"
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/security"
	"odradek/internal/testcerts"
	"odradek/net/secure"
)

// overTLS protects the listener of start.
func overTLS(t *testing.T) Config {
	t.Helper()
	c, err := secure.Read(&security.TLS{Keys: security.Store{Location: testcerts.New(t).Identity("node")}, Least: "TLSv1.2", Most: "TLSv1.3"})
	if err != nil {
		t.Fatal(err)
	}
	return Config{Security: map[string]*Security{"PLAINTEXT": {TLS: c}}}
}

// Whoever connects and says nothing, or stops within the handshake, holds nobody up, and gives its place back.
func TestSilentHandshakes(t *testing.T) {
	const silent = 500
	cfg := overTLS(t)
	cfg.MaxConnections = silent + 1
	b, log := start(t, cfg, 0)
	address := b.server.Endpoints()[0].Addr.String()
	var conns []net.Conn
	for i := range silent {
		nc, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		if i%2 == 0 {
			_, _ = nc.Write([]byte{0x16, 3, 1, 1, 0, 1, 0, 0}) // a ClientHello that is not complete
		}
		conns = append(conns, nc)
	}
	c := dial(t, b.server)
	c.send(1, metadata())
	if _, _, err := c.receive(metadata()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "that all are counted", func() bool { b.server.mu.RLock(); defer b.server.mu.RUnlock(); return b.server.outside == silent+1 })
	late, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer late.Close()
	_ = late.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := late.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
		t.Errorf("one too many is told %v", err)
	}
	log.expect(t, "connection refused", "max.connections")
	for _, nc := range conns {
		_ = nc.Close()
	}
	eventually(t, "their places", func() bool {
		b.server.mu.RLock()
		defer b.server.mu.RUnlock()
		return b.server.outside == 1 && b.server.files == securedFiles
	})
}

// A client without TLS on a listener with it gives one line that says what to set.
func TestPlainOnTLS(t *testing.T) {
	b, log := start(t, overTLS(t), 0)
	nc, err := net.Dial("tcp", b.server.Endpoints()[0].Addr.String())
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	plain := &client{t: t, nc: nc}
	plain.send(1, metadata())
	plain.closes()
	log.expect(t, "is not using TLS", "security.protocol=SSL")
}

// What was answered arrives before the end of the connection, which TLS tells of: a client with OpenSSL 3 takes a bare end for an attack.
func TestSecuredEnd(t *testing.T) {
	b, _ := start(t, overTLS(t), 0)
	b.answer = func(req *contract.Request) {
		resp := kmsg.NewPtrMetadataResponse()
		id := strings.Repeat("x", 300_000)
		resp.ClusterID = &id
		b.server.Reply(&contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key, Body: resp}, nil)
		go func() { _ = b.server.Shutdown(context.Background()) }()
	}
	c := dial(t, b.server)
	c.send(1, metadata())
	_, resp, err := c.receive(metadata())
	if err != nil || len(*resp.(*kmsg.MetadataResponse).ClusterID) != 300_000 {
		t.Fatal(err)
	}
	if n, err := c.nc.Read(make([]byte, 1)); n != 0 || err != io.EOF {
		t.Errorf("the end is told as %v", err)
	}
}

// A client that reads nothing keeps no goroutine once the node is done with it.
func TestSecuredPeerThatReadsNothing(t *testing.T) {
	b, _ := start(t, overTLS(t), 0)
	before := runtime.NumGoroutine()
	c := dial(t, b.server)
	answered := make(chan bool)
	b.answer = func(req *contract.Request) {
		resp := kmsg.NewPtrMetadataResponse()
		id := strings.Repeat("x", 20<<20)
		resp.ClusterID = &id
		b.server.Reply(&contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key, Body: resp}, nil)
		close(answered)
	}
	c.send(1, metadata())
	<-answered
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	if err := b.server.Shutdown(ctx); err == nil {
		t.Error("all was sent to nobody")
	}
	eventually(t, "end of its goroutines", func() bool { return runtime.NumGoroutine() <= before })
}
