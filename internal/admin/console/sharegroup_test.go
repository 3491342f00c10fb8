package console

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/odradektest"
	"odradek/internal/admin/queues"
)

func TestShareGroupPages(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	check := func(errs ...error) {
		if t.Helper(); errors.Join(errs...) != nil {
			t.Fatal(errs)
		}
	}
	broker := odradektest.Start(t, odradektest.Topic("jobs", 1), odradektest.Topic("dlq.jobs", 1))
	p, id := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: broker.Addr()}}), hostile[0]
	client, err := clientlib.New(clientlib.Config{Bootstrap: broker.Addr(), ClientID: "worker-7"})
	check(err)
	defer client.Close()
	set := func(of clientlib.Resource, key, value string) error {
		return client.Admin().AlterConfigs(ctx, of, false,
			clientlib.ConfigChange{Name: key, Op: clientlib.ConfigSet, Value: value})
	}
	check(set(clientlib.TopicResource("dlq.jobs"), "errors.deadletterqueue.group.enable", "true"),
		set(clientlib.GroupResource(id), "errors.deadletterqueue.topic.name", "dlq.jobs"),
		set(clientlib.GroupResource(id), "share.auto.offset.reset", "earliest"))
	p.post(http.StatusOK, "/produce", "topic", "jobs", "value", "first job")
	queue, err := client.Share(clientlib.ShareConfig{ID: id, Topics: []string{"jobs"}})
	check(err)
	held, err := queue.Poll(ctx)
	check(err)
	group := p.get("/group", "id", id)
	p.wantText(group, "Share group", "Held by jobs 0 0 1 1 0", "worker-7", "go to dlq.jobs")
	p.wantText(p.get("/groups"), "share group")

	queue.Reject(held...)
	check(queue.Close(ctx))
	for !strings.Contains(visibleText(p.get("/group", "id", id)), "Held by jobs 0 1 0") {
		check(ctx.Err())
	}
	letter := p.get("/record", "topic", "dlq.jobs", "partition", "0", "offset", "0")
	preview := p.get("/redrive", "id", id)
	p.wantText(letter, "record 0 of jobs")
	p.wantText(preview, "To republish 1", "All groups")
	p.wantEscaped(group + letter + preview)
	p.wantText(p.get("/group", "id", id), "Awaiting redrive 1 In the topic 1 Not written yet 0 Dropped 0")
	if list := visibleText(p.get("/groups")); !strings.Contains(list, "Dead letters") ||
		!strings.Contains(list, " 1 Equiv") {
		t.Errorf("the list does not count the dead letter: %s", list)
	}
	p.wantText(p.post(http.StatusOK, "/redrive", "id", id), "Republished 1")
	p.wantText(p.get("/group", "id", id), "Awaiting redrive 0 In the topic 1")
	p.wantText(p.get("/record", "topic", "jobs", "partition", "0", "offset", "1"), "first job")
	p.wantText(p.get("/reset", "id", id, "to", "earliest"), "rereads 1 record")
	p.wantText(p.post(http.StatusOK, "/reset", "id", id, "set", "0:1:0:jobs"), "Held by jobs 0 0 2")
}

// A leader reports no age until it has served a fetch of the group, for example after a restart.
func TestShareGroupWithoutWorkersHasAnAge(t *testing.T) {
	at := odradektest.Start(t, odradektest.Topic("jobs", 2)).Addr()
	fill(t, at, "jobs", 2, time.Now().Add(-5*time.Hour))
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: at}})
	s := p.console.sharedSession
	must(t, queues.Offsets{Admin: s.admin(), Group: "workers", Share: true}.Alter(t.Context(),
		clientlib.CommitOffset{TopicPartition: clientlib.TopicPartition{Topic: "jobs"}, LeaderEpoch: -1}))
	<-s.lags.Refresh()
	for _, path := range []string{"/group", "/groups", "/"} {
		p.wantText(p.get(path, "id", "workers"), " "+formatSeconds(5*3600)+" ")
	}
}
