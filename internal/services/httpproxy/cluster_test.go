package httpproxy

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/clientlib"
	"odradek/internal/testkit/testcluster"
)

func TestBatchesFitTheTopic(t *testing.T) {
	f := start(t, "message.max.bytes=3000")
	var records []string
	for i := range 300 {
		value := make([]byte, 1+i%100)
		_, _ = rand.Read(value) // compression makes it larger
		records = append(records, fmt.Sprintf(`{"value":%q}`, base64.StdEncoding.EncodeToString(value)))
	}
	body := `{"records":[` + strings.Join(records, ",") + `]}`
	f.expect("/topics/automatic", "binary", body, 200, `"offset":299`)
	for i, configs := range []string{"max.message.bytes=200", "max.message.bytes=1001", "max.message.bytes=16384",
		"max.message.bytes=1000 compression.type=gzip", "max.message.bytes=1000 compression.type=snappy",
		"max.message.bytes=1000 compression.type=lz4", "max.message.bytes=1000 compression.type=zstd"} {
		f.create(fmt.Sprint("t", i), 1, strings.Fields(configs)...)
		f.expect(fmt.Sprint("/topics/t", i), "binary", body, 200, `"offset":299`)
	}
	must(t, f.kafka.Admin().AlterConfigs(t.Context(), clientlib.EveryBroker(), false,
		clientlib.ConfigChange{Name: "message.max.bytes", Value: "500"}))
	f.expect("/topics/automatic", "binary", body, 200, `"offset":599`)
}

// samples returns the value of each counter and gauge by its name and label values, and checks that the manual
// describes the metrics.
func (f fixture) samples() map[string]float64 {
	registry, out := prometheus.NewPedanticRegistry(), map[string]float64{}
	registry.MustRegister(f.proxy.Metrics(), f.validator.Metrics())
	families, err := registry.Gather()
	must(f.t, err)
	for _, family := range families {
		page := "develop/http-api.md"
		if !strings.HasPrefix(family.GetName(), metricPrefix) {
			page = "operations/schema-validation.md"
		}
		manual, _ := os.ReadFile("../../../docs/" + page)
		row := fmt.Sprintf("| `%s` | %s |", family.GetName(), family.GetHelp())
		if !strings.Contains(string(manual), row) {
			f.t.Errorf("%s lacks the row %s", page, row)
		}
		for _, m := range family.Metric {
			name := strings.TrimPrefix(family.GetName(), "odradek_")
			for _, label := range m.Label {
				name += " " + label.GetValue()
			}
			out[name] = m.Counter.GetValue() + m.Gauge.GetValue()
		}
	}
	return out
}

func TestMetrics(t *testing.T) {
	f := start(t)
	f.create("t", 1, "confluent.value.schema.validation=true")
	f.expect("/topics/t", "avro", privateRecord, 200)
	f.expect("/topics/t", "json", oneRecord, 400)
	f.expect("/topics/t", "binary", `{"records":[{"value":"AAAAAAkC"}]}`, 400, "not registered")
	f.expect(from("t", "0"), "avro", "", 200)
	f.expect(from("missing", "0"), "avro", "", 404)
	got := f.samples()
	for name, want := range map[string]float64{
		"http_proxy_requests_total 200 Produce": 1, "http_proxy_requests_total 40002 Produce": 2,
		"http_proxy_requests_total 200 Read": 1, "http_proxy_requests_total 40401 Read": 1,
		"http_proxy_records_total produced": 1, "http_proxy_records_total failed": 2,
		"http_proxy_records_total read": 1, "schema_validation_batches_total accepted": 1,
		"schema_validation_batches_total rejected": 2, "schema_validation_rejected_batches_total t": 2,
	} { // any order: independent
		if got[name] != want {
			t.Errorf("%s is %v, want %v", name, got[name], want)
		}
	}
}

// The test kills the broker that leads both the topic and the schemas topic, while the other brokers have open sessions
// to it.
func TestFailover(t *testing.T) {
	nodes, cluster := startCluster(t, 3, "broker.session.timeout.ms=1500", "broker.heartbeat.interval.ms=250",
		"default.replication.factor=3", "min.insync.replicas=2", "schema.registry.yield.group=")
	nodes[0].create("t", 3, "confluent.value.schema.validation=true", "schema.validation.payload=true")
	sent := 0
	produce := func(f fixture, schema string) {
		for partition := range 3 {
			path := fmt.Sprint("/topics/t/partitions/", partition)
			f.expect(path, "avro", fmt.Sprintf(`{"value_schema":%q,"records":[{"value":%d}]}`, schema, sent), 200)
			f.expect(path, "json", oneRecord, 400, "schema validation")
		}
		sent++
	}
	for _, f := range nodes {
		produce(f, `"int"`)
	}
	schemas, _ := nodes[0].node.Image().Topic("_schemas")
	dead := int(schemas.Partitions[0].Leader)
	kill := func(n *testcluster.LocalNode) {
		if n.Node != nil {
			n.Kill()
			n.Node = nil // a graceful shutdown would wait for a quorum
		}
	}
	kill(cluster.Node(dead))
	t.Cleanup(func() {
		for _, n := range cluster {
			kill(n)
		}
	})
	survivors := append(nodes[:dead-1:dead-1], nodes[dead:]...)
	for partition := range 3 { // one of them has no leader yet, and the request must wait for the next one
		survivors[0].expect(fmt.Sprint("/topics/t/partitions/", partition), "avro",
			fmt.Sprintf(`{"value_schema_id":1,"records":[{"value":%d}]}`, sent), 200)
	}
	sent++
	for _, f := range survivors {
		produce(f, `"long"`)
	}
	for partition := range 3 {
		var records []struct{ Value, Offset int }
		path := fmt.Sprintf("/topics/t/partitions/%d/records?offset=0", partition)
		must(t, json.Unmarshal([]byte(survivors[1].expect(path, "avro", "", 200)), &records))
		for i, r := range records {
			if r.Value != i || r.Offset != i {
				t.Errorf("partition %d has %v", partition, records)
			}
		}
		if len(records) != sent {
			t.Errorf("partition %d has %d of %d records", partition, len(records), sent)
		}
	}
}
