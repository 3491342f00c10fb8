package rig

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"odradek/clientlib/odradektest/internal/faults"
	"odradek/clientlib/registry/validation"
	"odradek/disk/vfs"
	"odradek/node/recorder"
	"odradek/node/runtime"
)

// clusterID is that of every cluster in a test.
const clusterID = "b2RyYWRlay10ZXN0LWtpdA"

// node is what outlives the starts of a node: its disk and its port.
type node struct {
	c      *Cluster
	id     int32
	disk   *disk
	public string       // where clients reach it
	door   net.Listener // nil: it has no socket

	busy   chan struct{}                // taken by who starts, ends or pauses it
	runs   atomic.Pointer[runtime.Node] // nil: it does not
	paused atomic.Pointer[pause]        // nil: it is not

	registry atomic.Pointer[nodeRegistry] // nil while the node serves no schema registry
}

// pause is a time in which a node does nothing.
type pause struct {
	over chan struct{}
	end  func() // may be called again
}

// openDoor takes the node's port. It is kept while the node is down: another test could else get
// it.
func (n *node) openDoor() (err error) {
	o := &n.c.options
	if o.InMemory {
		return nil
	}
	port := o.Port
	if port != 0 {
		port += int(n.id) - 1
	}
	if n.door, err = net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)); err != nil {
		return err
	}
	n.public = n.door.Addr().String()
	n.c.running.Go(n.accept)
	return nil
}

func (n *node) accept() {
	for {
		client, err := n.door.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			n.c.log.add("node %d  cannot accept connections: %v", n.id, err)
			time.Sleep(lookEvery)
			continue
		}
		n.c.running.Go(func() {
			inner, err := n.c.network.dial(n.c.ctx, outside, address(n.id, clientsPort))
			if err != nil {
				_ = client.(*net.TCPConn).SetLinger(0) // a reset is the nearest thing to a refusal
				_ = client.Close()
				return
			}
			n.relay(client, inner)
		})
	}
}

func (n *node) relay(client, inner net.Conn) {
	r := faults.Relay{Rules: &n.c.Rules, Node: n.id, Names: n.topicName, Awake: n.awake}
	r.Run(n.c.ctx, client, inner)
}

func (n *node) topicName(id [16]byte) string {
	if r := n.runs.Load(); r != nil {
		if t, ok := r.Image().TopicByID(id); ok {
			return t.Name
		}
	}
	return ""
}

func (n *node) awake(ctx context.Context) {
	if p := n.paused.Load(); p != nil {
		select {
		case <-p.over:
		case <-ctx.Done():
		}
	}
}

func (n *node) start(ctx context.Context) error {
	c := n.c
	c.network.plug(n.id, true)
	validator := new(validation.Validator)
	r, err := runtime.Start(ctx, runtime.Options{ClusterID: clusterID, Config: c.settings(n), Schemas: validator,
		FS: []vfs.FS{n.disk.mount()}, Paths: []string{fmt.Sprintf("/odradektest/node-%d", n.id)},
		Log: slog.New(nodeLog{n}), Recorder: n.recorder(), Surroundings: runtime.Surroundings{
			Bind:  func(at string) (net.Listener, error) { return c.network.listen(n.id, at) },
			Dial:  func(ctx context.Context, to string) (net.Conn, error) { return c.network.dial(ctx, n.id, to) },
			Ahead: time.Duration(c.ahead.Load()),
		}})
	if err != nil {
		n.disk.crash(true)
		return fmt.Errorf("node %d failed to start: %w", n.id, err)
	}
	n.runs.Store(r)
	return n.startRegistry(r, validator)
}

// kill ends the node, if it runs. Network and disk go first: nothing of its end reaches anybody.
func (n *node) kill(power bool) {
	r := n.runs.Swap(nil)
	n.c.network.plug(n.id, false)
	n.disk.crash(power)
	n.resume()
	n.stopRegistry()
	if r != nil {
		r.Discard()
	}
}

func (n *node) stop(ctx context.Context) error {
	n.resume()
	n.stopRegistry()
	err := n.runs.Swap(nil).Stop(ctx)
	n.kill(true)
	return err
}

func (n *node) pause(d time.Duration) {
	n.resume()
	r := n.runs.Load()
	p, goOn := &pause{over: make(chan struct{})}, r.Pause()
	p.end = sync.OnceFunc(func() {
		goOn()
		r.SetAhead(time.Duration(n.c.ahead.Load()))
		n.paused.Store(nil)
		close(p.over)
	})
	n.paused.Store(p)
	n.c.running.Go(func() {
		select {
		case <-time.After(d):
			p.end()
		case <-p.over:
		}
	})
}

func (n *node) resume() {
	if p := n.paused.Load(); p != nil {
		p.end()
	}
}

// serving returns the node if it runs, is awake, and hears of the metadata; else nil.
func (n *node) serving() *runtime.Node {
	if n.paused.Load() != nil || n.c.network.isCut(n.id, Controller) {
		return nil
	}
	return n.runs.Load()
}

// ringBytes is how much of a node's recording is kept.
const ringBytes = 32 << 20

func (n *node) recorder() (o recorder.Options) {
	if dir := n.c.options.Record; dir != "" {
		o = recorder.In(filepath.Join(dir, fmt.Sprintf("node-%d", n.id)))
		o.MaxBytes = ringBytes
	}
	return o
}
