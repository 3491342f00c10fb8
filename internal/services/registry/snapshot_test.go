//go:build unix

package registry_test

import (
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"odradek/internal/base/system"
	"odradek/internal/services/registry"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
	"odradek/node/httpapi"
)

// ownerObject returns the content of the object store's owner object, which changes each time a broker starts.
func ownerObject(store string) string {
	paths, _ := filepath.Glob(filepath.Join(store, "*", "*owner*"))
	for _, path := range paths {
		if data, _ := os.ReadFile(path); !strings.HasPrefix(filepath.Base(path), ".") {
			return string(data)
		}
	}
	return ""
}

// blockOwnerCheck blocks the next check of the store's owner until release. It replaces the conflict object with a
// named pipe that yields no data, which the broker treats as no conflict.
func blockOwnerCheck(t *testing.T, store string) (release func()) {
	owners, _ := filepath.Glob(filepath.Join(store, "*", "owner"))
	path := filepath.Join(filepath.Dir(owners[0]), "conflict")
	must(t, syscall.Mkfifo(path, 0o600))
	return func() {
		if pipe, err := os.OpenFile(path, os.O_RDWR, 0); err == nil {
			_, _ = os.Remove(path), pipe.Close()
		}
	}
}

func TestARestoredSnapshotSkipsIDsBeforeTheStoreIsClaimed(t *testing.T) {
	original, fast, slow, store := t.TempDir(), t.TempDir(), t.TempDir(), t.TempDir()
	// run starts a node and registers a schema. In the original directory, it first waits until the node has written
	// the owner object.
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
	time.AfterFunc(time.Second, blockOwnerCheck(t, store))
	for _, snapshot := range []string{slow, fast} {
		if got := run(snapshot, "later"); !strings.HasPrefix(got, `{"id":`) || strings.HasPrefix(got, `{"id":2,`) {
			t.Errorf("after the restore (slow store: %t), the registration returned %s", snapshot == slow, got)
		}
	}
}

// Without its object store, a broker cannot distinguish a restart from the restore of a snapshot.
func TestIDsSkipOnceIfTheStoreIsUnavailableSinceTheStart(t *testing.T) {
	for _, outage := range []string{"unmounted", "hung"} {
		t.Run(outage, func(t *testing.T) {
			store := t.TempDir()
			cluster := testcluster.Config{Dir: t.TempDir(),
				Settings: []string{"tier.url=file://" + store, "backup.enable=true", "tier.request.timeout.ms=600000"}}
			n := testcluster.InProcess(t, cluster).Node(1)
			need.Eventually(t, "the cluster owns the store", func() bool { return n.Image().TierStore().Claimed })
			must(t, n.Stop())
			if outage == "hung" {
				defer blockOwnerCheck(t, store)()
			} else {
				must(t, os.Rename(store, filepath.Join(t.TempDir(), "unmounted")))
				must(t, os.Mkdir(store, 0o700))
			}
			n = testcluster.InProcess(t, cluster).Node(1)
			local, _ := n.BrokerEndpoint()
			log := slog.New(slog.DiscardHandler)
			schemas := registry.NewTestStore(t, n.Node, local, log)
			if outage == "hung" {
				schemas.SetOwnerCheckTimeout(0)
				need.Eventually(t, "the broker reads the store", func() bool { return n.FirstStoreCheckAge() > 0 })
			}
			endpoint, err := httpapi.New(httpapi.Options{Log: log}, n.Config(), nil)
			must(t, err)
			server := httptest.NewServer(endpoint.Guard(n.Node, registry.NewServer(schemas)))
			defer server.Close()
			var ids [2]int
			for i := range ids {
				response := api{t, server.Client(), server.URL}.send(register(fmt.Sprint("s", i), 0))
				_, err := fmt.Sscanf(response, `{"id":%d,`, &ids[i])
				must(t, err)
			}
			if ids[0] < 1_000_000 || ids[1] != ids[0]+1 {
				t.Errorf("got the IDs %d, want two consecutive ones above a million", ids)
			}
		})
	}
}

func TestRestoredFilesSkipIDsWithoutAnObjectStore(t *testing.T) {
	original, restored := t.TempDir(), t.TempDir()
	if _, _, ok := system.FileTimes(restored); !ok {
		t.Skip("the file system does not report creation times")
	}
	var logged testcluster.Output
	run := func(dir, subject string) (id int) {
		n := testcluster.InProcess(t, testcluster.Config{Dir: dir}).Node(1)
		defer func() { must(t, n.Stop()) }()
		local, _ := n.BrokerEndpoint()
		log := slog.New(slog.NewTextHandler(&logged, nil))
		schemas := registry.NewTestStore(t, n.Node, local, log)
		defer schemas.Close()
		endpoint, err := httpapi.New(httpapi.Options{Log: log}, n.Config(), nil)
		must(t, err)
		server := httptest.NewServer(endpoint.Guard(n.Node, registry.NewServer(schemas)))
		defer server.Close()
		_, err = fmt.Sscanf(api{t, server.Client(), server.URL}.send(register(subject, 0)), `{"id":%d,`, &id)
		must(t, err)
		return id
	}
	run(original, "kept")
	// Like tar, create new files with the modification times of a backup.
	must(t, os.CopyFS(restored, os.DirFS(original)))
	must(t, filepath.WalkDir(restored, func(path string, _ os.DirEntry, _ error) error {
		return os.Chtimes(path, time.Time{}, time.Now().Add(-time.Hour))
	}))
	lost, first, second := run(original, "lost"), run(restored, "first"), run(restored, "second")
	if lost != 2 || first < 1_000_000 || second != first+1 {
		t.Errorf("got ID %d after a restart, %d after the restore, and %d after another restart", lost, first, second)
	}
	if text := logged.String(); strings.Count(text, "schema-ids-skipped") != 1 ||
		!strings.Contains(text, fmt.Sprint("next=", first)) {
		t.Errorf("want one event for the skipped IDs, but the log is:\n%s", text)
	}
}
