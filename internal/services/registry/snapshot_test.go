package registry_test

import (
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"testing"

	"odradek/internal/services/registry"
	"odradek/internal/testkit/testcluster"
	"odradek/node/httpapi"
)

// registerAfterStart starts a node on a directory, and returns the IDs of two new schemas.
func registerAfterStart(t *testing.T, dir, name string) (ids [2]int) {
	n := testcluster.InProcess(t, testcluster.Config{Dir: dir}).Node(1)
	defer func() { must(t, n.Stop()) }()
	local, _ := n.BrokerEndpoint()
	log := slog.New(slog.DiscardHandler)
	schemas := registry.NewTestStore(t, n.Node, local, log)
	defer schemas.Close()
	endpoint, err := httpapi.New(httpapi.Options{Log: log}, n.Config(), nil)
	must(t, err)
	server := httptest.NewServer(endpoint.Guard(n.Node, registry.NewServer(schemas)))
	defer server.Close()
	for i := range ids {
		response := api{t, server.Client(), server.URL}.send(register(fmt.Sprint(name, i), 0))
		_, err = fmt.Sscanf(response, `{"id":%d,`, &ids[i])
		must(t, err)
	}
	if ids[1] != ids[0]+1 {
		t.Errorf("%s: the IDs %d are not consecutive", name, ids)
	}
	return ids
}

func TestARestoredSnapshotReusesNoID(t *testing.T) {
	original, snapshot := t.TempDir(), t.TempDir()
	if ids := registerAfterStart(t, original, "kept"); ids[0] != 1 {
		t.Errorf("a new cluster begins with the IDs %d", ids)
	}
	must(t, os.CopyFS(snapshot, os.DirFS(original)))
	lost, later := registerAfterStart(t, original, "lost"), registerAfterStart(t, snapshot, "later")
	if later[0] <= lost[1] && lost[0] <= later[1] {
		t.Errorf("got the IDs %d before the restore, and %d after it", lost, later)
	}
}
