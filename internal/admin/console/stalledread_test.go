package console

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"net"
	"net/http"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/core/api"
	"odradek/internal/testkit/need"
)

// fetchDropper is a connection that loses Fetch requests.
type fetchDropper struct{ net.Conn }

func (c fetchDropper) Write(p []byte) (int, error) {
	if len(p) >= 6 && api.Key(binary.BigEndian.Uint16(p[4:])) == api.Fetch {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func TestLateRecordIsNotReportedAsMissing(t *testing.T) {
	need.Slow(t)
	t.Parallel()
	cfg := clientlib.Config{Bootstrap: startNode(t), Dial: func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return fetchDropper{conn}, err
	}}
	client, err := clientlib.New(cfg)
	must(t, err)
	defer client.Close()
	_, err = client.Admin().CreateTopics(t.Context(), false, clientlib.NewTopic{Name: "t", Partitions: 2})
	must(t, err)
	fill(t, cfg.Bootstrap, "t", 2, time.Now())
	openConsole(t, Options{Cluster: cfg}).getStatus(http.StatusGatewayTimeout, "/record", "topic", "t",
		"partition", "0", "offset", "0")
}

// Each page transfers its record for longer than requestTimeout.
func TestPagesOutlastASlowLink(t *testing.T) {
	need.Long(t)
	t.Parallel()
	address := startNode(t)
	client, err := clientlib.New(clientlib.Config{Bootstrap: address})
	must(t, err)
	defer client.Close()
	_, err = client.Admin().CreateTopics(t.Context(), false, clientlib.NewTopic{Name: "t", Partitions: 1})
	must(t, err)
	producer, err := client.NewProducer(clientlib.ProducerConfig{})
	must(t, err)
	value := make([]byte, 200_000)
	_, _ = rand.Read(value)
	_, err = producer.ProduceWait(t.Context(), &clientlib.Message{Topic: "t", Key: []byte("large"), Value: value})
	must(t, err)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: address,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			return slowConn{conn}, err
		}}})
	p.wantText(p.get("/record", "topic", "t", "partition", "0", "offset", "0"), "large")
	p.wantText(p.get("/messages", "topic", "t"), "large")
}

// slowConn receives 10 kB/s.
type slowConn struct{ net.Conn }

func (c slowConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p[:min(len(p), 1000)])
	time.Sleep(time.Duration(n) * 100 * time.Microsecond)
	return n, err
}
