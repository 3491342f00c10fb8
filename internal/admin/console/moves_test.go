package console

import (
	"net/http"
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/internal/testkit/nodes"
)

func (p *browser) awaitText(path, text string) {
	p.t.Helper()
	nodes.Await(p.t, func() string {
		if visible := visibleText(p.get(path)); !strings.Contains(visible, text) {
			return path + " does not contain " + text + ": " + visible
		}
		return ""
	})
}

// The console asks for confirmation before a drain, shows its reassignments, can cancel them, and completes the drain.
func TestDrain(t *testing.T) {
	at := nodes.Start(t, 2)
	client := nodes.Client(t, at)
	nodes.Fill(t, client, "orders", 2)
	nodes.Fill(t, client, "both", 1, 2)
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.wantText(p.get("/drain", "broker", "2"), "This is a preview", "Partitions to reassign: 1", "orders-0 2 1",
		"both-0 every other broker already has a replica")
	p.wantText(p.get("/drain", "broker", "2", "undo", "1"), `"topic":"orders","partition":0,"replicas":[2]`)
	p.getStatus(http.StatusNotFound, "/drain", "broker", "7")
	p.wantText(p.post(http.StatusBadRequest, "/drain", "broker", "2", "typed", "1"), `"1", but the broker ID is 2`)
	p.wantText(p.post(http.StatusBadRequest, "/drain", "broker", "1", "typed", "1"),
		"none of the replicas can be moved")
	for _, text := range hostile {
		p.wantEscaped(p.post(http.StatusBadRequest, "/drain", "broker", "2", "typed", text, "throttle", text))
	}
	reader := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}, ReadOnly: true})
	for _, path := range []string{"/drain", "/undrain", "/moves/cancel", "/moves/throttle"} {
		reader.post(http.StatusForbidden, path, "broker", "2", "typed", "2")
	}
	if visible := visibleText(p.get("/moves")); !strings.Contains(visible, "No reassignments in progress") ||
		strings.Contains(visible, "is cordoned") {
		t.Fatalf("a rejected request changed the cluster: %s", visible)
	}

	if _, err := client.Admin().DeleteTopics(t.Context(), "both"); err != nil {
		t.Fatal(err)
	}
	for _, end := range []string{"/undrain", "/moves/throttle"} {
		p.wantText(p.post(http.StatusOK, "/drain", "broker", "2", "typed", " 2", "throttle", "20KB"),
			"The drain has started")
		p.awaitText("/moves", "Broker 2 is cordoned")
		p.awaitText("/moves", "the throttle of broker 1, 20 KiB/s")
		p.awaitText("/", "1 reassignment in progress")
		p.wantText(p.get("/"), "The cluster is healthy")
		p.post(http.StatusOK, end, "broker", "2", "throttle", "1GB")
		p.awaitText("/moves", "No reassignments in progress")
	}
	p.awaitText("/moves", "Broker 2 is drained")
	nodes.Await(t, func() string {
		_, left, _ := strings.Cut(visibleText(p.get("/moves")), "A throttle of")
		return left
	})
}
