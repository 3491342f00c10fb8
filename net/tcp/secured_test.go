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
	"odradek/internal/testkit/testcerts"
	"odradek/net/secure"
)

// overTLS returns a configuration for start that enables TLS on the listener.
func overTLS(t *testing.T) Config {
	t.Helper()
	c, err := secure.Read(&security.TLS{Keys: security.Store{Location: testcerts.New(t).Identity("node")}, Least: "TLSv1.2", Most: "TLSv1.3"})
	if err != nil {
		t.Fatal(err)
	}
	return Config{Security: map[string]*Security{"PLAINTEXT": {TLS: c}}}
}

// Clients that send nothing, or stall during the handshake, must not block others, and must release their connection
// slots.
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
			_, _ = nc.Write([]byte{0x16, 3, 1, 1, 0, 1, 0, 0}) // Send an incomplete ClientHello.
		}
		conns = append(conns, nc)
	}
	c := dial(t, b.server)
	c.send(1, metadata())
	if _, _, err := c.receive(metadata()); err != nil {
		t.Fatal(err)
	}
	eventually(t, "all connections to be counted",
		func() bool { b.server.mu.RLock(); defer b.server.mu.RUnlock(); return b.server.outside == silent+1 })
	late, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer late.Close()
	_ = late.SetReadDeadline(time.Now().Add(time.Minute))
	if _, err := late.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
		t.Errorf("a connection over the limit was not closed: %v", err)
	}
	log.expect(t, "connection refused", "max.connections")
	for _, nc := range conns {
		_ = nc.Close()
	}
	eventually(t, "the connection slots to be released", func() bool {
		b.server.mu.RLock()
		defer b.server.mu.RUnlock()
		return b.server.outside == 1 && b.server.files == 1
	})
}

// A plaintext client on a TLS listener causes one log line that names the setting to change.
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

// TestTLSCloseNotify checks that a pending response arrives before the connection ends with close_notify. OpenSSL 3
// clients treat a close without it as a truncation attack.
func TestTLSCloseNotify(t *testing.T) {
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
		t.Errorf("got %v at the end of the connection, want EOF", err)
	}
}

// A client that never reads must not keep any goroutine alive after the shutdown.
func TestSecuredPeerThatReadsNothing(t *testing.T) {
	b, _ := start(t, overTLS(t), 0)
	before := runtime.NumGoroutine()
	c := dial(t, b.server)
	replied := make(chan bool)
	b.answer = func(req *contract.Request) {
		resp := kmsg.NewPtrMetadataResponse()
		id := strings.Repeat("x", 20<<20)
		resp.ClusterID = &id
		b.server.Reply(&contract.Reply{Conn: req.Conn, Correlation: req.Correlation, Key: req.Key, Body: resp}, nil)
		close(replied)
	}
	c.send(1, metadata())
	<-replied
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	if err := b.server.Shutdown(ctx); err == nil {
		t.Error("Shutdown succeeded although the response was never read")
	}
	eventually(t, "end of its goroutines", func() bool { return runtime.NumGoroutine() <= before })
}
