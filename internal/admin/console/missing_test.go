package console

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"odradek/clientlib"
)

// TestMissing checks that a page lists the partitions that it could not read, and the brokers responsible.
func TestMissing(t *testing.T) {
	topic := &clientlib.Topic{Name: "t", Partitions: []clientlib.Partition{{Partition: 0, Leader: -1, Replicas: []int32{3}}, {Partition: 1, Leader: 2, Replicas: []int32{2}},
		{Partition: 2, Leader: -1, Replicas: []int32{3}}, {Partition: 3, Leader: 1, Replicas: []int32{1}}}}
	parts, leaderless := withLeader(topic, partitionsOf(topic))
	if len(parts) != 2 || parts[0].Partition != 1 || parts[1].Partition != 3 {
		t.Fatalf("readable partitions: %v", parts)
	}
	hangs := unresponsive(topic, parts, map[int32]int64{1: 7})
	if rest := unresponsive(topic, parts, map[int32]int64{1: 7, 3: 0}); rest.Partitions != nil {
		t.Errorf("all leaders responded, but %v are missing", rest.Partitions)
	}
	p := openConsole(t, Options{Cluster: clientlib.Config{Bootstrap: "127.0.0.1:1"}})
	w := httptest.NewRecorder()
	page := &messagesPage{Topic: "t", From: "newest", Missing: []missingPartitions{leaderless, hangs}}
	p.console.render(w, httptest.NewRequest("GET", "/messages?topic=t", nil), nil, http.StatusOK, "messages", "t", page)
	p.wantText(w.Body.String(), "Partitions 0, 2 are not shown: no leader is available. The data is on broker 3.",
		"Partition 3 is not shown: its leader, broker 1, is not responding.")
}
