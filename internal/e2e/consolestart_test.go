package e2e

import (
	"context"
	"net"
	"testing"
	"time"

	"odradek/internal/e2e/browser"
	"odradek/internal/testkit/testcluster"
)

// TestConsoleWhileNodesStart checks that the console of the first of three nodes shows that it is waiting for a quorum,
// and then loads by itself.
func TestConsoleWhileNodesStart(t *testing.T) {
	t.Parallel()
	needBrowser(t)
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	nodes, err := testcluster.Processes(path, testcluster.Config{Nodes: 3, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nodes.Kill)
	run := func(i int) {
		if err := nodes[i].Start(); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	run(0)
	for ctx.Err() == nil {
		if c, err := net.Dial("tcp", nodes[0].Admin); err == nil {
			_ = c.Close()
			break
		}
		time.Sleep(20 * time.Millisecond)
	}
	p, err := browser.Open(ctx, browser.Find())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	h := &keyboardBrowser{t, ctx, p}
	h.must(p.Visit(ctx, "http://"+nodes[0].Admin))
	h.must(p.Until(ctx, `document.title.startsWith("(!)")`))
	h.awaitText("waiting for a majority of the controllers")
	run(1)
	run(2)
	h.awaitText("Brokers")
	h.must(p.Until(ctx, "document.querySelectorAll('main table a').length == 3")) // all brokers
}
