package console

import (
	"net/http"
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/clientlib/internal/nodes"
)

func (p *person) awaits(path, text string) {
	p.t.Helper()
	nodes.Await(p.t, func() string {
		if said := words(p.get(path)); !strings.Contains(said, text) {
			return path + " does not say " + text + ": " + said
		}
		return ""
	})
}

// The console asks before it drains, shows the moves, takes them back, and sees a drain to its end.
func TestDrain(t *testing.T) {
	at := nodes.Start(t, 2)
	client := nodes.Client(t, at)
	nodes.Fill(t, client, "orders", 2)
	nodes.Fill(t, client, "both", 1, 2)
	p := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.wants(p.get("/drain", "broker", "2"), "This is a preview", "Partitions to reassign: 1", "orders-0 2 1",
		"both-0 every other broker already has a replica")
	p.wants(p.get("/drain", "broker", "2", "undo", "1"), `"topic":"orders","partition":0,"replicas":[2]`)
	p.gets(http.StatusNotFound, "/drain", "broker", "7")
	p.wants(p.post(http.StatusBadRequest, "/drain", "broker", "2", "typed", "1"), `"1", but the broker ID is 2`)
	p.wants(p.post(http.StatusBadRequest, "/drain", "broker", "1", "typed", "1"), "none of the replicas can be moved")
	for _, text := range hostile {
		p.harmless(p.post(http.StatusBadRequest, "/drain", "broker", "2", "typed", text, "throttle", text))
	}
	reader := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}, ReadOnly: true})
	for _, path := range []string{"/drain", "/undrain", "/moves/cancel", "/moves/throttle"} {
		reader.post(http.StatusForbidden, path, "broker", "2", "typed", "2")
	}
	if said := words(p.get("/moves")); !strings.Contains(said, "No reassignments in progress") ||
		strings.Contains(said, "is cordoned") {
		t.Fatalf("something was changed: %s", said)
	}

	if _, err := client.Admin().DeleteTopics(t.Context(), "both"); err != nil {
		t.Fatal(err)
	}
	for _, end := range []string{"/undrain", "/moves/throttle"} {
		p.wants(p.post(http.StatusOK, "/drain", "broker", "2", "typed", " 2", "throttle", "20KB"),
			"The drain has started")
		p.awaits("/moves", "Broker 2 is cordoned")
		p.awaits("/moves", "the throttle of broker 1, 20 KiB/s")
		p.awaits("/", "1 reassignment in progress")
		p.wants(p.get("/"), "The cluster is healthy")
		p.post(http.StatusOK, end, "broker", "2", "throttle", "1GB")
		p.awaits("/moves", "No reassignments in progress")
	}
	p.awaits("/moves", "Broker 2 is drained")
	nodes.Await(t, func() string {
		_, left, _ := strings.Cut(words(p.get("/moves")), "A throttle of")
		return left
	})
}
