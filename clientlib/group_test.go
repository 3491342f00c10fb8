package clientlib

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"odradek/clientlib/proto"
)

// TestGroupConfig checks that an invalid configuration is rejected at once, with a message that states the fix.
func TestGroupConfig(t *testing.T) {
	for want, cfg := range map[string]GroupConfig{
		"unknown Protocol 2":        {ID: "g", Topics: []string{"t"}, Protocol: 2},
		"the coordinator controls":  {ID: "g", Topics: []string{"t"}, Protocol: NextGen, SessionTimeout: time.Second},
		"requires Protocol NextGen": {ID: "g", Topics: []string{"t"}, ServerAssignor: "uniform"},
		"group.id":                  {Topics: []string{"t"}},
		"Topics and Pattern":        {ID: "g"},
		"exactly one of":            {ID: "g", Topics: []string{"t"}, Pattern: "t"},
		"missing closing":           {ID: "g", Pattern: "("},
		"must be shorter": {ID: "g", Topics: []string{"t"}, SessionTimeout: time.Second,
			HeartbeatInterval: time.Second},
		"unknown assignor": {ID: "g", Topics: []string{"t"}, Assignors: []proto.Assignor{9}},
	} { // any order: independent
		c, err := New(Config{Bootstrap: "127.0.0.1:1"})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Group(cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", cfg, err, want)
		}
		if _, err := c.NewConsumer(ConsumerConfig{}); err != nil {
			t.Errorf("creating a consumer after a rejected group: %v", err)
		}
		if _, err := c.Group(GroupConfig{ID: "g", Topics: []string{"t"}}); err == nil {
			t.Error("a client with a consumer also accepted a group")
		}
		c.Close()
	}
}

// TestGroupSilentBroker checks that every call returns when its context ends, and that the error names the unresponsive
// broker.
func TestGroupSilentBroker(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	at := silent.Addr().String()
	c, err := New(Config{Bootstrap: at})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	g, err := c.Group(GroupConfig{ID: "g", Topics: []string{"t"}})
	if err != nil {
		t.Fatal(err)
	}
	tp := TopicPartition{Topic: "t"}
	for name, call := range map[string]func(ctx context.Context) error{
		"Poll":         func(ctx context.Context) error { _, err := g.Poll(ctx); return err },
		"Committed":    func(ctx context.Context) error { _, err := g.Committed(ctx, tp); return err },
		"GroupOffsets": func(ctx context.Context) error { _, err := c.Admin().GroupOffsets(ctx, "g"); return err },
	} { // any order: independent
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		err := call(ctx)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), at) {
			t.Errorf("%s: %v, want an error that names %s", name, err, at)
		}
	}
	ended := make(chan error)
	go func() { _, err := g.Poll(t.Context()); ended <- err }()
	if err := errors.Join(g.Close(t.Context())); err != nil {
		t.Error(err)
	}
	if err := <-ended; !errors.Is(err, proto.ErrClosed) {
		t.Errorf("Poll on a closed group: %v", err)
	}
}
