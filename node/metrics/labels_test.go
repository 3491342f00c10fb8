package metrics

import (
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/security/quota"
	"odradek/internal/base/label"
	"odradek/node/runtime"
)

// oddValues are label values that would merge into one series if invalid UTF-8 bytes were dropped or replaced with a
// fixed character.
var oddValues = []string{"K\xe4fka", "K\xf6fka", "K?fka", "K\uFFFDfka", "Kfka"}

// fixedLabels have values that are numbers or constants in the source.
var fixedLabels = []string{"area", "current_state", "gc", "goversion", "id", "kind", "lane", "le", "node", "partition",
	"protocol", "quantile", "request", "revision", "state", "version", "acktype", "cause", "result",
	"direction", "verb", "operation", "pool", "reason",
	"pool", "reason"}

// oddNamesNode is a fake node that uses each of oddValues for every kind of name, such as topics, paths and users.
type oddNamesNode struct{ *allFeaturesNode }

func mapOfOddValues[V any](value V) map[string]V {
	out := map[string]V{}
	for _, name := range oddValues {
		out[name] = value
	}
	return out
}

func (oddNamesNode) CertificateEnds() map[string]time.Time { return mapOfOddValues(time.Time{}) }
func (oddNamesNode) Connections() map[string]int           { return mapOfOddValues(1) }
func (oddNamesNode) OfflineDirs() []string                 { return oddValues }

func (oddNamesNode) Spaces() (out []runtime.Space) {
	for _, path := range oddValues {
		out = append(out, runtime.Space{Path: path})
	}
	return out
}

func (oddNamesNode) Throttled(int) (sums [quota.Kinds]int64, worst []quota.Wait) {
	for _, name := range oddValues {
		worst = append(worst, quota.Wait{Entity: quota.Entity{Who: quota.Who{User: name, ClientID: name}}})
	}
	return sums, worst
}

func newOddNamesNode(t *testing.T) oddNamesNode {
	var records []image.Record
	for i, name := range oddValues {
		id := record.UUID{2, byte(i)}
		records = append(records, &image.TopicRecord{Name: name, ID: id},
			&image.PartitionRecord{TopicID: id, Replicas: []record.NodeID{1}, Isr: []record.NodeID{1}, Leader: 1},
			&image.RegisterBrokerRecord{BrokerID: record.NodeID(2 + i), EndPoints: []image.Endpoint{{Host: name}}})
	}
	node := newAllFeaturesNode(t)
	img, err := node.img.Replay(records, image.At{Offset: 100})
	if err != nil {
		t.Fatal(err)
	}
	node.img = img
	for _, name := range oddValues {
		node.look.SharePartitions = append(node.look.SharePartitions, core.SharePartitionState{Group: name})
	}
	return oddNamesNode{node}
}

// TestEveryLabelTakesAnyValue fails for a label that is neither in fixedLabels nor tested with oddValues.
func TestEveryLabelTakesAnyValue(t *testing.T) {
	small, detail := Handlers(newOddNamesNode(t))
	for _, h := range []http.Handler{small, detail} {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
		if w.Code != http.StatusOK {
			t.Fatalf("status %d: %s", w.Code, w.Body)
		}
		page := w.Body.String()
		for _, name := range slices.Compact(slices.Sorted(slices.Values(submatches(labelName, page)))) {
			lacks := func(value string) bool { return !strings.Contains(page, name+`="`+label.Escape(value)) }
			if !slices.Contains(fixedLabels, name) && slices.ContainsFunc(oddValues, lacks) {
				t.Errorf("label %s lacks a series for an odd value: extend oddNamesNode, or fixedLabels", name)
			}
		}
	}
}

// TestCollectorsUsePackageLabel covers the collectors in other packages too.
func TestCollectorsUsePackageLabel(t *testing.T) {
	direct := regexp.MustCompile(`prometheus\.((Must)?NewConst\w+|New\w+Vec|Labels)\b|promauto\.`)
	err := filepath.WalkDir("../..", func(dir string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		if dir == filepath.FromSlash("../../internal/base/label") || d.Name() != ".." && d.Name()[0] == '.' {
			return fs.SkipDir
		}
		if call := direct.FindString(strings.Join(readSources(t, dir), "")); call != "" {
			t.Errorf("%s uses %s; create samples with package label, which escapes the values", dir, call)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// exporterMetrics are all metrics of github.com/danielqsj/kafka_exporter and their labels, except
// kafka_consumergroupzookeeper_lag_zookeeper (offsets in ZooKeeper) and kafka_exporter_build_info.
var exporterMetrics = map[string]string{
	"kafka_brokers":                                    "",
	"kafka_broker_info":                                "address id",
	"kafka_topic_partitions":                           "topic",
	"kafka_topic_partition_current_offset":             "partition topic",
	"kafka_topic_partition_oldest_offset":              "partition topic",
	"kafka_topic_partition_leader":                     "partition topic",
	"kafka_topic_partition_replicas":                   "partition topic",
	"kafka_topic_partition_in_sync_replica":            "partition topic",
	"kafka_topic_partition_leader_is_preferred":        "partition topic",
	"kafka_topic_partition_under_replicated_partition": "partition topic",
	"kafka_consumergroup_current_offset":               "consumergroup partition topic",
	"kafka_consumergroup_current_offset_sum":           "consumergroup topic",
	"kafka_consumergroup_lag":                          "consumergroup partition topic",
	"kafka_consumergroup_lag_sum":                      "consumergroup topic",
	"kafka_consumergroup_members":                      "consumergroup",
}

func TestEveryExporterMetricExists(t *testing.T) {
	_, detail := Handlers(newAllFeaturesNode(t))
	all := scrapeFamilies(detail)
	maps.Copy(all, declaredFamilies(sources(t, "../../clientlib/lag")))
	for name, want := range exporterMetrics {
		f, ok := all[name]
		if got := strings.Join(slices.Compact(slices.Sorted(slices.Values(f.labels))), " "); !ok || got != want {
			t.Errorf("%s: exists: %t, labels %q, want %q", name, ok, got, want)
		}
	}
}
