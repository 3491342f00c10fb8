package iceberg

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"odradek/internal/base/freeport"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// An idle task reads the sink's control topic only once per offset.flush.interval.ms.
const workerProperties = `bootstrap.servers=%s
listeners=http://127.0.0.1:%d
plugin.discovery=service_load
offset.storage.file.filename=offsets
offset.flush.interval.ms=1000
consumer.max.poll.records=10000
consumer.enable.metrics.push=false
key.converter=org.apache.kafka.connect.converters.ByteArrayConverter
value.converter=AvroConverter
value.converter.schema=%s
`

// RawLocalFileSystem writes no checksum files.
const sinkProperties = `name=orders
connector.class=org.apache.iceberg.connect.IcebergSinkConnector
tasks.max=1
topics=orders
iceberg.tables=odradek.orders
iceberg.tables.auto-create-enabled=true
iceberg.control.commit.interval-ms=5000
iceberg.kafka.bootstrap.servers=%s
iceberg.kafka.enable.metrics.push=false
iceberg.catalog.type=hadoop
iceberg.catalog.warehouse=%s
iceberg.hadoop.fs.file.impl=org.apache.hadoop.fs.RawLocalFileSystem
`

// startSink starts a Kafka Connect worker whose Iceberg sink copies the topic orders to the lake.
func startSink(t *testing.T, c *cluster, l *lake) *testcluster.Broker {
	jars, err := os.ReadFile(tool(t, "kafka-jars", "-iceberg-sink"))
	check(t, err)
	dir, bootstrap := t.TempDir(), c.addresses()[0]
	classPath := strings.TrimSpace(string(jars)) + ":" + dir
	compile := exec.Command(need.Tool(t, "javac"), "-proc:none", "-cp", classPath, "-d", dir, "sink/AvroConverter.java")
	if out, err := compile.CombinedOutput(); err != nil {
		t.Fatalf("javac: %v\n%s", err, out)
	}
	ports, err := freeport.Ports(1)
	check(t, err)
	check(t, os.MkdirAll(filepath.Join(dir, "META-INF/services"), 0o700))
	for name, text := range map[string]string{
		"worker.properties": fmt.Sprintf(workerProperties, bootstrap, ports[0], orderSchema),
		"sink.properties":   fmt.Sprintf(sinkProperties, bootstrap, l.location),

		"META-INF/services/org.apache.kafka.connect.storage.Converter": "AvroConverter\n",
	} {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	c.run("topic", "create", "control-iceberg", "-p", "1")
	// The serial collector spends no CPU time on concurrent work.
	cmd := exec.Command("java", "-Xms2g", "-Xmx2g", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Djava.io.tmpdir="+dir,
		"-cp", classPath, "org.apache.kafka.connect.cli.ConnectStandalone", "worker.properties", "sink.properties")
	cmd.Dir, cmd.Env = dir, isolatedEnvironment()
	worker := &testcluster.Broker{}
	check(t, worker.Run(cmd))
	t.Cleanup(func() {
		if err := worker.Kill(); err != nil || t.Failed() {
			t.Logf("Kafka Connect (%v):\n%s", err, worker.Said())
		}
	})
	return worker
}
