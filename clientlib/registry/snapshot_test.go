package registry_test

import (
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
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

func TestARestoredSnapshotSkipsIDsBeforeTheStoreIsClaimed(t *testing.T) {
	original, snapshot, store := t.TempDir(), t.TempDir(), t.TempDir()
	// run starts a node, waits until it owns the store or finds a conflict, and registers a schema.
	run := func(dir, subject string) string {
		before := ownerObject(store)
		n := testcluster.InProcess(t, testcluster.Config{Dir: dir,
			Settings: []string{"tier.url=file://" + store, "backup.enable=true"}}).Node(1)
		defer func() { must(t, n.Stop()) }()
		door, _ := n.OwnDoor()
		client, err := clientlib.New(clientlib.Config{Bootstrap: door.Address})
		must(t, err)
		defer client.Close()
		for deadline := time.Now().Add(time.Minute); ; time.Sleep(5 * time.Millisecond) {
			status, err := client.Admin().BrokerTierStatus(t.Context(), 1)
			if status.Conflict || dir == original && ownerObject(store) != before {
				break
			} else if time.Now().After(deadline) {
				t.Fatalf("%s: the store has the status %+v: %v", subject, status, err)
			}
		}
		log := slog.New(slog.DiscardHandler)
		endpoint, err := httpapi.New(httpapi.Options{Log: log}, n.Config(), nil)
		must(t, err)
		schemas := registry.NewTestStore(t, n.Node, door, log)
		defer schemas.Close()
		server := httptest.NewServer(endpoint.Guard(n.Node, registry.NewServer(schemas)))
		defer server.Close()
		return api{t, server.Client(), server.URL}.send(register(subject, 0))
	}
	run(original, "kept")
	must(t, os.CopyFS(snapshot, os.DirFS(original)))
	lost, got := run(original, "lost"), run(snapshot, "later")
	if !strings.HasPrefix(lost, `{"id":2,`) || !strings.HasPrefix(got, `{"id":`) || strings.HasPrefix(got, `{"id":2,`) {
		t.Errorf("the lost registration returned %s, and the one after the restore %s", lost, got)
	}
}
