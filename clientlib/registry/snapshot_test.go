//go:build unix

package registry_test

import (
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/clientlib/registry"
	"odradek/internal/testcluster"
	"odradek/node/httpapi"
)

// ownerObject changes each time a broker starts.
func ownerObject(store string) string {
	paths, _ := filepath.Glob(filepath.Join(store, "*", "*owner*"))
	for _, path := range paths {
		if data, _ := os.ReadFile(path); !strings.HasPrefix(filepath.Base(path), ".") {
			return string(data)
		}
	}
	return ""
}

// delayOwnerCheck makes the next check of the store's owner take a second. An empty conflict object counts as none.
func delayOwnerCheck(t *testing.T, store string) {
	owners, _ := filepath.Glob(filepath.Join(store, "*", "owner"))
	path := filepath.Join(filepath.Dir(owners[0]), "conflict")
	must(t, syscall.Mkfifo(path, 0o600))
	time.AfterFunc(time.Second, func() {
		if pipe, err := os.OpenFile(path, os.O_RDWR, 0); err == nil {
			_, _ = os.Remove(path), pipe.Close()
		}
	})
}

func TestARestoredSnapshotSkipsIDsBeforeTheStoreIsClaimed(t *testing.T) {
	original, fast, slow, store := t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()
	// run starts a node and registers a schema. The original also waits until it has written the owner object.
	run := func(dir, subject string) string {
		before := ownerObject(store)
		n := testcluster.InProcess(t, testcluster.Config{Dir: dir,
			Settings: []string{"tier.url=file://" + store, "backup.enable=true"}}).Node(1)
		defer func() { must(t, n.Stop()) }()
		door, _ := n.BrokerEndpoint()
		log := slog.New(slog.DiscardHandler)
		schemas := registry.NewTestStore(t, n.Node, door, log)
		defer schemas.Close()
		deadline := time.Now().Add(time.Minute)
		for ; dir == original && ownerObject(store) == before; time.Sleep(5 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("%s: the node has not written the owner object", subject)
			}
		}
		endpoint, err := httpapi.New(httpapi.Options{Log: log}, n.Config(), nil)
		must(t, err)
		server := httptest.NewServer(endpoint.Guard(n.Node, registry.NewServer(schemas)))
		defer server.Close()
		return api{t, server.Client(), server.URL}.send(register(subject, 0))
	}
	run(original, "kept")
	must(t, os.CopyFS(fast, os.DirFS(original)))
	must(t, os.CopyFS(slow, os.DirFS(original)))
	if lost := run(original, "lost"); !strings.HasPrefix(lost, `{"id":2,`) {
		t.Fatalf("without a restore, the registration returned %s", lost)
	}
	delayOwnerCheck(t, store)
	for _, snapshot := range []string{slow, fast} {
		if got := run(snapshot, "later"); !strings.HasPrefix(got, `{"id":`) || strings.HasPrefix(got, `{"id":2,`) {
			t.Errorf("after the restore (slow store: %t), the registration returned %s", snapshot == slow, got)
		}
	}
}
