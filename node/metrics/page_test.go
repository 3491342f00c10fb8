package metrics

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core"
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/replica/remote"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/disk/store"
	"odradek/internal/base/trouble"
	"odradek/internal/testkit/golden"
	"odradek/internal/testkit/pathcheck"
	"odradek/net/tcp"
	"odradek/node/runtime"
	"odradek/node/runtime/objects"
	"odradek/node/telemetry"
)

// allFeaturesNode is a fake node that uses every feature that has metrics.
type allFeaturesNode struct{ fakeNode }

func (*allFeaturesNode) CertificateEnds() map[string]time.Time {
	return map[string]time.Time{"SSL": {}}
}
func (*allFeaturesNode) Inodes() []trouble.Inodes    { return []trouble.Inodes{{Path: "/data"}} }
func (*allFeaturesNode) Spaces() []runtime.Space     { return []runtime.Space{{Path: "/data"}} }
func (*allFeaturesNode) Connections() map[string]int { return map[string]int{"SSL": 1} }
func (*allFeaturesNode) Peers() []runtime.PeerState {
	return []runtime.PeerState{{Node: 2, Lane: contract.LaneFetch}}
}
func (*allFeaturesNode) Latencies() map[api.Key]tcp.LatencyCounts {
	return map[api.Key]tcp.LatencyCounts{api.Produce: {}}
}
func (*allFeaturesNode) Telemetry() *telemetry.Receiver    { return new(telemetry.Receiver) }
func (*allFeaturesNode) MemoryLimit() int64                { return 1 << 30 }
func (*allFeaturesNode) NetworkUsage() tcp.Usage           { return tcp.Usage{} }
func (*allFeaturesNode) WriteBehindMemory() (int64, int64) { return 0, 0 }

func newAllFeaturesNode(t *testing.T) *allFeaturesNode {
	id := record.UUID{1}
	img, err := image.Empty().Replay([]image.Record{
		&image.RegisterBrokerRecord{BrokerID: 1, EndPoints: []image.Endpoint{{Host: "broker-1", Port: 9092}}},
		&image.TopicRecord{Name: "orders", ID: id},
		&image.PartitionRecord{TopicID: id, Replicas: []record.NodeID{1}, Isr: []record.NodeID{1}, Leader: 1},
	}, image.At{Offset: 3})
	if err != nil {
		t.Fatal(err)
	}
	return &allFeaturesNode{fakeNode{img: img, look: runtime.Look{
		Partitions: []core.PartitionState{{Stream: stream.ID{Topic: id}, Topic: "orders", Leading: true}},
		Groups:     core.GroupsState{Shards: []core.ShardState{{State: "active"}}},

		SharePartitions: []core.SharePartitionState{{Group: "workers", Topic: "orders"}},

		Demotion: &demotion.Status{Report: demotion.Report{Disks: []demotion.Disk{{Path: "/data"}},
			Links: []demotion.Link{{To: 2}}}},
		Healing:   &trouble.Healing{State: "idle"},
		SyncTimes: map[string]store.SyncTimes{"/data": {}},
		Journals:  map[string]segment.JournalStats{"/data": {}},

		Objects: new(objects.Traffic),
		Tier:    core.TierStats{BackupEnabled: true, Topics: []remote.TopicStats{{Topic: "orders"}}},
	}}}
}

// metricFamily describes one metric. It becomes one row of the metrics reference.
type metricFamily struct {
	kind, help string
	labels     []string
}

var (
	labelName            = regexp.MustCompile(`[{,](\w+)="`)
	quoted               = regexp.MustCompile(`"([^"]*)"`)
	literalConcatenation = regexp.MustCompile(`"\s*\+\s*"`)
	// descriptor matches a metric that another package declares: its name, its help and its labels.
	descriptor = regexp.MustCompile(`prometheus\.NewDesc\(\s*"(\w+)",\s*"([^"]*)",\s*([^\n]*?),\s*nil\)`)
	metricName = regexp.MustCompile(`"((?:kafka|odradek|jvm)_\w+)",`)
)

// scrapeFamilies returns the metrics that a handler serves, except the standard ones of the Go client library.
func scrapeFamilies(h http.Handler) map[string]metricFamily {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
	out := map[string]metricFamily{}
	for _, text := range strings.Split(w.Body.String(), "# HELP ")[1:] {
		lines := strings.SplitN(text, "\n", 3)
		name, help, _ := strings.Cut(lines[0], " ")
		if !strings.HasPrefix(name, "go_") && !strings.HasPrefix(name, "process_") {
			out[name] = metricFamily{strings.Fields(lines[1])[3], help, submatches(labelName, lines[2])}
		}
	}
	return out
}

func submatches(pattern *regexp.Regexp, text string) (out []string) {
	for _, m := range pattern.FindAllStringSubmatch(text, -1) {
		out = append(out, m[1])
	}
	return out
}

// sources returns the code of packages, without tests and with concatenated string literals joined.
func sources(t *testing.T, dirs ...string) string {
	for _, dir := range dirs {
		pathcheck.Paths(t, "the sources of metrics", "node/metrics/"+dir+"/*.go")
	}
	return literalConcatenation.ReplaceAllString(strings.Join(readSources(t, dirs...), ""), "")
}

func readSources(t *testing.T, dirs ...string) (all []string) {
	for _, dir := range dirs {
		files, _ := filepath.Glob(dir + "/*.go")
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasSuffix(file, "_test.go") {
				all = append(all, string(text))
			}
		}
	}
	return all
}

// declaredFamilies returns the metrics of the collectors that `odradek serve` passes to Handlers. This package must not
// import them, so it reads their source. TestMetricsPage in internal/e2e compares the result with a real node.
func declaredFamilies(source string) map[string]metricFamily {
	out := map[string]metricFamily{}
	for _, m := range descriptor.FindAllStringSubmatch(source, -1) {
		f := metricFamily{"gauge", m[2], submatches(quoted, m[3])}
		if variable, first := strings.CutSuffix(m[3], "[:1]"); f.labels == nil {
			f.labels = submatches(quoted, regexp.MustCompile(variable+` += .*`).FindString(source))
			if first {
				f.labels = f.labels[:1]
			}
		}
		if strings.HasSuffix(m[1], "_total") {
			f.kind = "counter"
		}
		out[m[1]] = f
	}
	return out
}

const introduction = `# Metrics reference

A node serves these Prometheus metrics on ´admin.listener´, at ´/metrics´ and ´/metrics/detail´. For a scrape
configuration and recommended alerts, see [Monitoring](../operations/monitoring.md).

- Counters start at 0 when the node starts.
- A metric with labels appears once the node has something to report. For example, the certificate expiry needs a TLS
  listener, and the peer metrics need another node.
- ´/metrics/detail´ has a series for each topic and partition. With more than %d partitions, ´/metrics´ sums the
  partition metrics by topic and omits the two partition leader metrics. With more than %d topics, it sums all but the
  busiest topics under ´topic="(others)"´.
- The ´kafka_server_brokertopicmetrics_´ metrics also have a series without a ´topic´ label: the broker's total.
- In a label value, each byte that is not valid UTF-8 appears as U+FFFD followed by two hexadecimal digits. The bytes of
  U+FFFD itself are escaped in the same way, so different names always have different series.
- The metrics of [tiered storage and backup](../operations/tiered-storage.md#monitoring) appear only on a broker with
  ´tier.url´.
- A broker that serves the schema registry has [more metrics](../operations/schema-registry.md#metrics), and so do
  [schema validation](../operations/schema-validation.md) and the [HTTP API](../develop/http-api.md).
- The node also exports the standard ´go_´ and ´process_´ metrics of the Prometheus Go client.

To update this page, run ´scripts/generate´.

| Metric | Type | Labels | Description |
|---|---|---|---|
`

func TestPage(t *testing.T) {
	if _, _, ok := diskBytes(); !ok {
		t.Skip("the disk I/O metrics need /proc/self/io")
	}
	small, detail := Handlers(newAllFeaturesNode(t))
	inSmall, all := scrapeFamilies(small), scrapeFamilies(detail)
	others := sources(t, "../../clientlib/lag", "../../internal/admin/commands")
	bounded := sources(t, "../cli", "../../internal/services/mirroring/metrics", "../../internal/services/iceberg/host")
	maps.Copy(inSmall, declaredFamilies(bounded))
	others += bounded
	maps.Copy(all, declaredFamilies(others))
	names := slices.Sorted(maps.Keys(all))
	for _, name := range submatches(metricName, sources(t, ".")+others) {
		if _, ok := all[name]; !ok {
			t.Errorf("%s is in the source, but the test's node does not report it", name)
		}
	}
	page := strings.ReplaceAll(fmt.Sprintf(introduction, PartitionsMax, TopicsMax), "´", "`")
	for _, name := range names {
		f, labels := all[name], ""
		if slices.Sort(f.labels); len(f.labels) > 0 {
			labels = "`" + strings.Join(slices.Compact(f.labels), "`, `") + "`"
		}
		if _, ok := inSmall[name]; !ok {
			f.help += " Only in /metrics/detail."
		}
		page += fmt.Sprintf("| `%s` | %s | %s | %s |\n", name, f.kind, labels, golden.Cell(f.help))
	}
	golden.Page(t, "../../docs/reference/metrics.md", page)
}
