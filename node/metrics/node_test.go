package metrics

import (
	"context"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"odradek/core"
	"odradek/core/api"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/fetch"
	"odradek/core/security/quota"
	"odradek/core/stream"
	"odradek/disk/store"
	"odradek/internal/base/trouble"
	"odradek/net/tcp"
	"odradek/node/runtime"
)

// fakeNode is a Source with fixed values.
type fakeNode struct {
	img  *image.Image
	look runtime.Look
	lost []string
}

func (s *fakeNode) Image() *image.Image                           { return s.img }
func (s *fakeNode) Inspect(context.Context) (runtime.Look, error) { return s.look, nil }
func (s *fakeNode) Traffic() runtime.Traffic                      { return runtime.Traffic{} }
func (s *fakeNode) TopicTraffic() (map[string]runtime.Traffic, runtime.Traffic) {
	return nil, runtime.Traffic{}
}
func (s *fakeNode) FetchSessions() fetch.SessionStats     { return fetch.SessionStats{} }
func (s *fakeNode) CertificateEnds() map[string]time.Time { return nil }

func (s *fakeNode) Throttled(entities int) (sums [quota.Kinds]int64, worst []quota.Wait) {
	for _, id := range []string{"\xff", "\xfe"}[:min(entities, 2)] {
		worst = append(worst, quota.Wait{Entity: quota.Entity{Who: quota.Who{ClientID: id}}, Ms: 1})
	}
	return sums, worst
}

func (s *fakeNode) Refusals() (int64, int64)                 { return 0, 0 }
func (s *fakeNode) Stats() store.Stats                       { return store.Stats{} }
func (s *fakeNode) Inodes() []trouble.Inodes                 { return nil }
func (s *fakeNode) Spaces() []runtime.Space                  { return nil }
func (s *fakeNode) OfflineDirs() []string                    { return s.lost }
func (s *fakeNode) Connections() map[string]int              { return nil }
func (s *fakeNode) Peers() []runtime.PeerState               { return nil }
func (s *fakeNode) Latencies() map[api.Key]tcp.LatencyCounts { return nil }
func (s *fakeNode) Busy() time.Duration                      { return 0 }
func (s *fakeNode) UncleanElections() int64                  { return 0 }

// metricValue returns the value of a series, or "" if it is missing.
func metricValue(t *testing.T, s Source, name string) string {
	t.Helper()
	_, detail := Handlers(s)
	w := httptest.NewRecorder()
	detail.ServeHTTP(w, httptest.NewRequest("GET", "/metrics/detail", nil))
	found := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(name) + ` (\S+)$`).FindStringSubmatch(w.Body.String())
	if found == nil {
		return ""
	}
	return found[1]
}

// alertMetrics are the metrics that published alerts use: Strimzi's examples, Grafana's Kafka library and the
// kafka_exporter chart.
var alertMetrics = []string{
	"kafka_server_replicamanager_underreplicatedpartitions", "kafka_server_replicamanager_underminisrpartitioncount",
	"kafka_log_logmanager_offlinelogdirectorycount",
	"kafka_controller_kafkacontroller_activecontrollercount", "kafka_controller_kafkacontroller_offlinepartitionscount",
	"kafka_controller_controllerstats_uncleanleaderelections_total",
	"kafka_server_replicamanager_isrshrinks_total", "kafka_server_replicamanager_isrexpands_total",
	"kafka_cluster_partition_underreplicated",
	"kafka_server_kafkaserver_brokerstate", "kafka_brokers",
}

// TestAlertMetricsExist checks that those metrics exist, because an alert on a missing metric never fires.
func TestAlertMetricsExist(t *testing.T) {
	for _, name := range alertMetrics {
		want := "0"
		if name == "kafka_server_kafkaserver_brokerstate" {
			want = "3"
		}
		if got := metricValue(t, &fakeNode{img: image.Empty()}, name); got != want {
			t.Errorf("%s of an empty node is %q", name, got)
		}
	}
	if got := metricValue(t, &fakeNode{img: image.Empty(), lost: []string{"/disk2"}},
		"kafka_log_logmanager_offlinelogdirectorycount"); got != "1" {
		t.Errorf("offline directories: %q", got)
	}
}

// TestOnlyLeadersReportPartitions uses a partition with three replicas, one of which is on a fenced broker. Summed over
// all nodes, the metrics must show one under-replicated partition and two live brokers.
func TestOnlyLeadersReportPartitions(t *testing.T) {
	id := record.UUID{1}
	img, err := image.Empty().Replay([]image.Record{
		&image.RegisterBrokerRecord{BrokerID: 1}, &image.RegisterBrokerRecord{BrokerID: 2},
		&image.RegisterBrokerRecord{BrokerID: 3, Fenced: true},
		&image.TopicRecord{Name: "orders", ID: id},
		&image.PartitionRecord{TopicID: id, Replicas: []record.NodeID{1, 2, 3}, Isr: []record.NodeID{1, 2},
			Leader: 1},
	}, image.At{Offset: 5})
	if err != nil {
		t.Fatal(err)
	}
	for _, leads := range []bool{true, false} {
		n := &fakeNode{img: img, look: runtime.Look{Partitions: []core.PartitionState{{Stream: stream.ID{Topic: id},
			Topic: "orders", Leading: leads, MinInsync: 3}}}}
		want := map[bool]string{true: "1", false: "0"}[leads]
		for _, name := range []string{"kafka_server_replicamanager_underreplicatedpartitions",
			"kafka_server_replicamanager_underminisrpartitioncount",
			`kafka_cluster_partition_underreplicated{partition="0",topic="orders"}`,
			`kafka_cluster_partition_underminisr{partition="0",topic="orders"}`} {
			if got := metricValue(t, n, name); got != want {
				t.Errorf("leader=%t: %s is %q", leads, name, got)
			}
		}
		if got := metricValue(t, n, "kafka_brokers"); got != "2" {
			t.Errorf("kafka_brokers is %s, want 2", got)
		}
	}
}
