package runtime

import (
	"errors"
	"flag"
	"io"
	"sync"
	"syscall"
	"testing"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/internal/testkit/strange"
)

var randomRequestCount = flag.Int("strange", 300, "strange requests on each of six connections")

// TestStrangeRequests has several clients concurrently send random, well-formed requests of every API to a running
// node. Each request must get a response or have its connection closed. The node must keep serving, also after a
// restart with the resulting state.
func TestStrangeRequests(t *testing.T) {
	log := new(logLines)
	n, disk := running(t, setup{log: log, set: []string{"group.initial.rebalance.delay.ms=0"}})
	var all sync.WaitGroup
	for seed := range uint64(6) {
		all.Go(func() { sendRandomRequests(t, n, seed) })
	}
	all.Wait()
	if faults := log.with("msg=fault"); len(faults) > 0 {
		t.Fatalf("%d internal errors, the first: %s", len(faults), faults[0])
	}
	stop(t, n)
	again, err := setup{fs: disk.mount(), log: log}.start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(again.Kill)
	c := mustDial(t, again)
	if err := c.createTopic("afterwards", 1); err != nil {
		t.Fatal(err)
	}
	resp, err := c.ask(produceOf("afterwards", 0, -1, batchOf("a")))
	if err != nil {
		t.Fatal(err)
	}
	if _, code := producedAt(resp); code != errcode.None {
		t.Errorf("Produce after the restart returned %v", code)
	}
}

func sendRandomRequests(t *testing.T, n *Node, seed uint64) {
	d := strange.New(seed, api.Served)
	var c *client
	for range *randomRequestCount {
		if c == nil {
			var err error
			if c, err = dial(n); err != nil {
				t.Error(err)
				return
			}
		}
		req := d.Request()
		resp, err := c.ask(req)
		switch {
		case err == nil:
			d.Learn(resp)
		// The node rejected the request.
		case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
			c.nc.Close()
			c = nil
		default:
			t.Errorf("%T %+v: %v", req, req, err)
			return
		}
	}
	if c != nil {
		c.nc.Close()
	}
}
