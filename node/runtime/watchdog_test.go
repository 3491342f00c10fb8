package runtime_test

import (
	"bytes"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
	"odradek/net/wire"
	"odradek/node/runtime"
)

// hangingLog blocks the core when it logs a new topic, as a log file on a hung disk would.
type hangingLog chan struct{}

func (l hangingLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("topic-created")) {
		<-l
	}
	return len(line), nil
}

func TestBlockedNodeResetsItsClients(t *testing.T) {
	need.Slow(t)
	log := make(hangingLog)
	resume := sync.OnceFunc(func() { close(log) })
	defer resume()
	c := testcluster.InProcess(t, testcluster.Config{Nodes: 2, Voters: []int{1}}, func(id int, o *runtime.Options) {
		if id == 2 {
			o.Log = slog.New(slog.NewTextHandler(log, nil))
		}
	})
	sick := c.Node(2)
	need.Eventually(t, "the node has a peer", func() bool {
		look, err := sick.Inspect(t.Context())
		return err == nil && look.Demotion.FencedAfterMs > 0
	})
	connected, err := net.Dial("tcp", sick.Address())
	if err != nil {
		t.Fatal(err)
	}
	defer connected.Close()
	admin, err := net.Dial("tcp", c.Node(1).Address())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	create := &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 60_000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "t", NumPartitions: 1, ReplicationFactor: 1}}}
	if _, err := admin.Write(wire.AppendRequest(nil, 0, "test", create)); err != nil {
		t.Fatal(err)
	}
	_ = connected.SetDeadline(time.Now().Add(3 * time.Minute))
	if _, err := connected.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Fatalf("the client's connection ends with %v, want a reset", err)
	}
	need.Eventually(t, "readiness names the cause", func() bool {
		return strings.Contains(strings.Join(sick.Troubles(), ""), "event loop is blocked")
	})
	resume()
	need.Eventually(t, "the node is ready again", func() bool { return len(sick.Troubles()) == 0 })
}
