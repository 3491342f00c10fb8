//go:build !portable

package guard

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"io"
	"net"
	"testing"
	"time"

	"odradek/bench/kafka"
	"odradek/bench/target"
	"odradek/internal/testkit/testcerts"
	"odradek/internal/testkit/testcluster"
)

// The limits for a request of the Java producer over TLS, with 16 KB for each of 16 partitions. The writes include
// those to the disk. A relay through another socket would add a write for each TLS record.
const (
	maxReadsPerTLSRequest  = 20
	maxWritesPerTLSRequest = 4
)

// corkedConn sends what was written when it is next read, so that the node finds a whole request in its socket.
type corkedConn struct {
	net.Conn
	out *bufio.Writer
}

func (c corkedConn) Write(p []byte) (int, error) { return c.out.Write(p) }

func (c corkedConn) Read(p []byte) (int, error) {
	if err := c.out.Flush(); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

// startWithTLS returns a node with a second listener, and a connection to that listener.
func startWithTLS(t *testing.T, program string, procs int) (*client, net.Conn) {
	places, err := testcluster.Places(2)
	must(t, err)
	authority := testcerts.New(t)
	n := target.NewMember(program, t.TempDir(), append(withoutCheckpoints(),
		"listeners=PLAINTEXT://"+places[0].Clients+",SSL://"+places[1].Clients,
		"ssl.keystore.type=PEM", "ssl.keystore.location="+authority.Identity("node")), places[0], nil)
	n.SetProcs(procs)
	t.Cleanup(func() { _ = n.Close() })
	_, err = n.Bootstrap(t.Context())
	must(t, err)
	socket, err := net.Dial("tcp", places[1].Clients)
	must(t, err)
	t.Cleanup(func() { _ = socket.Close() })
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority.CA())
	return &client{T: t, procs: procs, node: n}, tls.Client(corkedConn{socket, bufio.NewWriterSize(socket, 1<<20)},
		&tls.Config{RootCAs: roots, ServerName: "localhost"})
}

func TestCostOfTLS(t *testing.T) {
	const partitions, records = 16, 16
	program := build(t)
	onBothPaths(t, limits{}, func(t *testing.T, procs int, _ cost) {
		c, conn := startWithTLS(t, program, procs)
		_, err := topic([]string{c.node.Address()}, partitions)
		must(t, err)
		frame := kafka.Spread(topicName, partitions, -1, batchOf(t, records))
		got := c.count(200, func() {
			must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
			_, err := conn.Write(frame)
			must(t, err)
			var size uint32
			must(t, binary.Read(conn, binary.BigEndian, &size))
			reply, err := io.ReadAll(io.LimitReader(conn, int64(size)))
			must(t, err)
			must(t, kafka.Check(reply, partitions))
		})
		c.atMost("read calls per request", got.reads, maxReadsPerTLSRequest)
		c.atMost("write calls per request", got.writes, maxWritesPerTLSRequest)
	})
}
