package mirrorcmd_test

import (
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/internal/testkit/need"
)

// startBehindSlowLink starts a node whose advertised address transfers 100 kB/s on each connection.
func startBehindSlowLink(t *testing.T) *cluster {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	c := start(t, "slow", 1, "advertised.listeners=PLAINTEXT://"+listener.Addr().String())
	forward := func(to io.WriteCloser, from io.Reader) {
		defer to.Close()
		for buf := make([]byte, 4096); ; {
			n, err := from.Read(buf)
			time.Sleep(time.Duration(n) * 10 * time.Microsecond)
			if _, writeErr := to.Write(buf[:n]); err != nil || writeErr != nil {
				return
			}
		}
	}
	address := c.nodes.Node(1).Address()
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			_ = client.(*net.TCPConn).SetReadBuffer(64 << 10) // a larger one would hide the progress of a request
			if server, err := net.Dial("tcp", address); err == nil {
				go forward(client, server)
				go forward(server, client)
			}
		}
	}()
	return c
}

// TestCommandsOutlastTheirTimeout runs each command that moves records. One record takes three times --timeout.
func TestCommandsOutlastTheirTimeout(t *testing.T) {
	need.Long(t)
	withQuota := func(t *testing.T) *cluster {
		c := start(t, "quota", 1, "quota.window.num=2")
		c.run("quota set --default-client-id --produce 100000 --consume 100000")
		return c
	}
	for name, startSlow := range map[string]func(*testing.T) *cluster{"link": startBehindSlowLink, "quota": withQuota} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b, value := startSlow(t), start(t, "b", 1), strings.Repeat("x", 900_000)
			file := filepath.Join(t.TempDir(), "records.jsonl")
			a.write(file, strings.Repeat(`{"value":"`+value+"\"}\n", 2))
			a.run("topic create t imported")
			a.run("config alter --group queue share.auto.offset.reset=earliest")
			var commands sync.WaitGroup
			run := func(c *cluster, line string, records int) {
				commands.Go(func() {
					code, out, log := c.try(line+" --timeout 3s -X client.id="+strings.ReplaceAll(line, " ", "-"),
						strings.Repeat(value+"\n", 2))
					if code != 0 || len(out)/len(value) != records {
						t.Errorf("%s: exit code %d after %d bytes: %s", line, code, len(out), log)
					}
				})
			}
			run(a, "produce t", 0)
			run(a, "topic import imported "+file, 0)
			commands.Wait()
			b.mirror(a, "--topic t")
			run(a, "consume t --from earliest", 2)
			run(a, "consume t --from earliest --group g", 2)
			run(a, "consume t --share queue", 2)
			run(a, "topic export t", 2)
			run(b, "mirror verify --source "+a.file, 0)
			commands.Wait()
		})
	}
}

func TestCommitOutlastsAQuota(t *testing.T) {
	need.Long(t)
	t.Parallel()
	a := start(t, "a", 1, "quota.window.num=2")
	a.run("topic create t")
	a.run("quota set --default-client-id --produce 40000")
	a.begin("first").send("t", "x").commit() // creates the coordinator's topic
	client, err := clientlib.New(clientlib.Config{Bootstrap: a.nodes.Node(1).Address(), Timeout: 10 * time.Second})
	a.check(err)
	defer client.Close()
	p, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: "slow"})
	a.check(err)
	txn, err := p.Begin(t.Context())
	a.check(err)
	for range 10 {
		a.check(txn.Produce(t.Context(), &clientlib.Message{Topic: "t", Value: make([]byte, 100_000)}, nil))
	}
	a.check(txn.Commit(t.Context()))
}
