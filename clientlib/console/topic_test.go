package console

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// TestDeleteInUse: who deletes a topic that somebody reads learns that it will come back.
func TestDeleteInUse(t *testing.T) {
	for _, auto := range []string{"true", "false"} {
		at := startNode(t, "auto.create.topics.enable="+auto)
		p := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
		p.post(http.StatusOK, "/topics/create", "name", "emails", "partitions", "1")
		const warning = "still in use: a consumer group reads it. Because auto.create.topics.enable is true"
		if page := p.get("/topic", "name", "emails"); strings.Contains(words(page), "still in use") {
			t.Errorf("nobody uses it: %s", words(page))
		}
		client, err := clientlib.New(clientlib.Config{Bootstrap: at})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		group, err := client.Group(clientlib.GroupConfig{ID: "mailer", Topics: []string{"emails"},
			Fetch: clientlib.ConsumerConfig{Reset: proto.ResetEarliest}})
		if err != nil {
			t.Fatal(err)
		}
		p.post(http.StatusOK, "/produce", "topic", "emails", "value", "hello")
		if _, err := group.Poll(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := group.Commit(t.Context()); err != nil {
			t.Fatal(err)
		}
		fresh := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}}) // groups are looked at every quarter of a minute
		<-fresh.console.everyone.lags.Look()
		if page := words(fresh.get("/topic", "name", "emails")); strings.Contains(page, warning) != (auto == "true") {
			t.Errorf("auto.create.topics.enable=%s: %s", auto, page)
		}
	}
}

// TestSize: a topic is as large as one copy of it, and what is not known is not shown as nothing.
func TestSize(t *testing.T) {
	for _, c := range []struct {
		row  topicRow
		want string
	}{{topicRow{Partitions: 3, Sized: 3, Bytes: 2048}, "2.0 KiB"}, {topicRow{Partitions: 3, Sized: 2, Bytes: 2048}, "over 2.0 KiB"}, {topicRow{Partitions: 3}, "–"}} {
		if got := c.row.Size(); got != c.want {
			t.Errorf("%+v: %s, want %s", c.row, got, c.want)
		}
	}
	at := startNode(t)
	p := open(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "2")
	fill(t, at, "orders", 100, time.Now())
	p.wants(p.get("/topic", "name", "orders"), " KiB Records in")
}
