package mirrorcmd_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/core/api"
	"odradek/internal/admin/cli"
	"odradek/internal/services/mirroring/host"
)

// sourceLink holds the connections of a mirror to its source.
type sourceLink struct {
	versions map[api.Key]int16
	received atomic.Int64
	conns    sync.Map
}

type countingConn struct {
	net.Conn
	received *atomic.Int64
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 16<<10 { // only fetches are that large
		c.received.Add(int64(n))
	}
	return n, err
}

func (l *sourceLink) read(path string) (clientlib.Config, error) {
	cfg, err := cli.ReadClientFile(path)
	cfg.Connection.MaxVersions = l.versions
	cfg.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err == nil {
			l.conns.Store(conn, nil)
		}
		return countingConn{conn, &l.received}, err
	}
	return cfg, err
}

// useLink restarts the mirroring service of a single-node cluster.
func (c *cluster) useLink(l *sourceLink) {
	c.services[1].Stop()
	node := c.nodes.Node(1)
	endpoint, _ := node.BrokerEndpoint()
	c.services[1] = host.Start(host.Broker{Config: node.Config(), Image: node.Image, ReadSource: l.read,
		Client: clientlib.Config{Bootstrap: endpoint.Address, Dial: endpoint.Dial}, Log: slog.New(slog.DiscardHandler),
		Patience: 300 * time.Millisecond})
	node.SetMirrorAnnotator(c.services[1].Annotate)
}

func TestInterruptionsDownloadLittleAgain(t *testing.T) {
	t.Parallel()
	a, b, link := start(t, "a", 1), start(t, "b", 1), &sourceLink{}
	b.useLink(link)
	a.run("topic create t")
	a.produce("t", 0, strings.Repeat("k="+strings.Repeat("x", 100_000)+" ", 30))
	b.mirror(a, "--topic t")
	b.sync()
	for name, interrupt := range map[string]func(){
		"a lost connection": func() {
			for conn := range link.conns.Range {
				_ = conn.(net.Conn).Close() // it may be closed
			}
		},
		"a restart of the source": func() { a.stop(1); a.restart(1) },
		"a restart of the copier": func() { b.useLink(link) },
		"a pause":                 func() { b.pause(); b.run("mirror resume m") },
	} {
		link.received.Store(0)
		interrupt()
		a.produce("t", 0, "next")
		if b.sync(); link.received.Load() > 1e6 {
			t.Errorf("after %s, the mirror has fetched %d of 3,000,000 bytes again", name, link.received.Load())
		}
	}
}

func TestRecreatedTopicWithoutID(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	link := &sourceLink{versions: map[api.Key]int16{api.Metadata: 8, api.Fetch: 11}}
	b.useLink(link)
	a.run("topic create unchanged compacted" + compacted)
	a.produce("unchanged", 0, "a=1")
	a.produce("compacted", 0, "a=1")
	newRecords := map[string]int{}
	for deleted := range 3 {
		for count := range 4 {
			topic := fmt.Sprint("deleted", deleted, "-new", count)
			a.run("topic create " + topic)
			a.produce(topic, 0, "old old")
			a.run(fmt.Sprint("topic delete-records -y ", topic, ":0 --before ", deleted))
			newRecords[topic] = count
		}
	}
	b.mirror(a, "--topic *")
	b.sync()
	b.awaitValues("deleted2-new3", "")
	b.services[1].Stop()
	for topic, count := range newRecords {
		a.run("topic delete " + topic)
		a.run("topic create " + topic)
		a.produce(topic, 0, strings.Repeat("new ", count))
	}
	a.run("topic delete compacted")
	a.run("topic create compacted" + compacted)
	a.produce("compacted", 0, "b=1 b=2")
	a.produce("unchanged", 0, "a=2")
	a.compact("compacted", "b=2")
	a.compact("unchanged", "a=2")
	b.useLink(link)
	for topic := range newRecords {
		b.awaitState(topic, "stopped", "rejoin")
	}
	b.awaitState("compacted", "stopped", "rejoin")
	b.run("mirror verify --topic unchanged --source " + a.file)
	b.rejoin(a)
	b.verify(a)
}

// With delete.retention.ms=0, every copy is too far behind to rule out a lost tombstone by its age.
func TestShortTombstoneRetention(t *testing.T) {
	t.Parallel()
	a, b := start(t, "a", 1), start(t, "b", 1)
	a.run("topic create superseded transient deleted -c delete.retention.ms=0" + compacted)
	for i := range 8 { // more than one fetch
		a.produce("superseded", 0, fmt.Sprintf("k%d=old k%[1]d=%s", i, strings.Repeat("x", 300_000)))
	}
	for _, topic := range []string{"superseded", "transient", "deleted"} {
		a.produce(topic, 0, "a=1 b=1")
		a.deleteKey(topic, "b")
	}
	b.mirror(a, "--topic *")
	b.verify(a)
	b.pause()
	a.produce("superseded", 0, "a=2 a=3")
	a.deleteKey("superseded", "b")
	a.produce("transient", 0, "c=1")
	a.deleteKey("transient", "c")
	a.deleteKey("deleted", "a")
	b.run("mirror resume m")
	b.run("mirror verify --topic superseded --topic transient --source " + a.file)
	b.awaitState("deleted", "stopped", "offset 0 of deleted-0")
	b.rejoin(a)
	b.verify(a)
}
