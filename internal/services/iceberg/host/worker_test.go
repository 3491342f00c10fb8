package host

import (
	"bytes"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"odradek/core/config"
	"odradek/disk/object/memstore"
	"odradek/disk/object/storetest"
	"odradek/internal/services/iceberg/manage"
	"odradek/internal/services/iceberg/writer"
)

func TestTablesBehindAHungOneAreFailing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hung := workerWithOneCore()
		queued, idle := &worker{service: hung.service, queued: true}, &worker{service: hung.service}
		hung.workers = map[string]*worker{"queued": queued, "idle": idle}
		for _, w := range hung.workers {
			w.turnEnded = make(chan struct{})
			w.publish(&writer.Status{State: writer.Running}, time.Now())
		}
		for _, want := range []string{manage.Running, manage.Failing} {
			hung.reportStall()
			if queued.status.State != want || idle.status.State != manage.Running {
				t.Errorf("the queued table is %s, want %s; the idle one is %s", queued.status.State, want,
					idle.status.State)
			}
			time.Sleep(slowFailure)
		}
	})
}

func TestBackoffGrowsWithAbandonedUploads(t *testing.T) {
	w := workerWithOneCore()
	w.Lake = &Lake{cfg: config.Iceberg{CommitIntervalMs: 60_000}}
	for size, want := range map[int64]time.Duration{1000: 10 * time.Second, 6 << 20: time.Minute} {
		store := yieldingStore{memstore.New(), w.newSession()}
		if err := store.Put(t.Context(), "file", bytes.NewReader(make([]byte, size)), size); err != nil {
			t.Fatal(err)
		}
		var backoff time.Duration
		for range 20 {
			backoff = w.nextBackoff(backoff, store.session.uploaded)
		}
		if backoff != want {
			t.Errorf("after uploads of %d bytes, the backoff is %v, want %v", size, backoff, want)
		}
	}
}

func TestStoreUsesTheConfiguredTimeout(t *testing.T) {
	storetest.UseCredentials(t.Setenv)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	l, err := Open(&config.Node{Tier: config.Tier{TimeoutMs: 20},
		Iceberg: config.Iceberg{URL: storetest.URL("http://"+silent.Addr().String(), "lake")}})
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(l.Check(t.Context())); !strings.Contains(got, "20ms (tier.request.timeout.ms)") {
		t.Errorf("got %s", got)
	}
}
