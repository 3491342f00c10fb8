package console

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

// TestDeleteInUse checks the warning that a topic with an active consumer will be recreated after deletion.
func TestDeleteInUse(t *testing.T) {
	for _, auto := range []string{"true", "false"} {
		at := startNode(t, "auto.create.topics.enable="+auto)
		p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
		p.post(http.StatusOK, "/topics/create", "name", "emails", "partitions", "1")
		const warning = "still in use: a consumer group reads it. Because auto.create.topics.enable is true"
		if page := p.get("/topic", "name", "emails"); strings.Contains(visibleText(page), "still in use") {
			t.Errorf("an unused topic has the warning: %s", visibleText(page))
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
		// A console refreshes groups only every 15 seconds.
		fresh := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
		<-fresh.console.sharedSession.lags.Refresh()
		if page := visibleText(fresh.get("/topic", "name", "emails")); strings.Contains(page,
			warning) != (auto == "true") {
			t.Errorf("auto.create.topics.enable=%s: %s", auto, page)
		}
	}
}

// TestSize checks that a topic's size counts one replica of each partition, and that an unknown size is not shown as
// zero.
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
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	p.post(http.StatusOK, "/topics/create", "name", "orders", "partitions", "2")
	fill(t, at, "orders", 100, time.Now())
	p.wantText(p.get("/topic", "name", "orders"), " KiB Records in")
}
