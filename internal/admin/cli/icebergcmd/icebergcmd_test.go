package icebergcmd_test

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/clientlib"
	"odradek/internal/admin/console"
	"odradek/internal/testkit/need"
)

func TestTableHasOnlyCommittedRecords(t *testing.T) {
	l := start(t, 1, "iceberg.commit.interval.ms=3600000") // only --wait causes commits
	l.run("topic create t -p 1" + raw)
	client, err := clientlib.New(l.clientConfig())
	l.check(err)
	defer client.Close()
	producer, err := client.NewProducer(clientlib.ProducerConfig{TransactionalID: "x"})
	l.check(err)
	for i, commits := range []bool{true, false, true, false} {
		txn, err := producer.Begin(t.Context())
		l.check(err)
		sent := make(chan error, 1)
		l.check(txn.Produce(t.Context(), &clientlib.Message{Topic: "t", Value: []byte("v")},
			func(_ clientlib.Sent, err error) { sent <- err }))
		l.check(<-sent)
		l.run("produce t -X compression.type=zstd", "plain")
		if i == 3 {
			l.await("iceberg status t --wait --timeout 1s", 10, "not complete after 1s")
		}
		if commits {
			l.check(txn.Commit(t.Context()))
		} else {
			l.check(txn.Abort(t.Context()))
		}
	}
	l.expectRows(6)
}

func TestFailingTableHoldsItsRecords(t *testing.T) {
	l := start(t, 1)
	unblock := l.block("t")
	l.run("topic create t other -p 1 -c retention.ms=1" + raw)
	l.run("produce t", "a", "b", "c")
	l.await("iceberg status t", 10, "failing")
	l.await("cluster health", 10, "the Iceberg table of topic t is failing")
	l.await("iceberg status other --wait", 0, "running")
	need.Eventually(t, "the metrics show the backlog", func() bool {
		return l.gauge("held_bytes") > 0 && l.gauge("lag_offsets") == 3 && l.gauge("failing") == 1
	})
	unblock()
	l.expectRows(3)
	l.awaitLocalStart(3)
}

func TestRecreatedTopicNeedsResume(t *testing.T) {
	l := start(t, 1)
	l.run("topic create t -p 1" + raw)
	l.run("produce t", "a", "b")
	l.expectRows(2)
	l.await("iceberg resume t", 0, "not stopped")
	l.run("topic delete t")
	l.run("topic create t -p 1" + raw)
	l.run("produce t", "c")
	l.await("iceberg status t --wait", 10, "stopped")
	l.await("iceberg resume t --dry-run", 0, "would continue with generation 1")
	l.await("iceberg resume t", 2, "--yes")
	l.await("cluster diagnose", 10, "iceberg resume")
	pages, err := console.New(console.Options{Cluster: l.clientConfig()})
	l.check(err)
	defer pages.Close()
	need.Eventually(t, "the console shows the state", func() bool {
		page := httptest.NewRecorder()
		pages.ServeHTTP(page, httptest.NewRequest("GET", "http://127.0.0.1/topic?name=t", nil))
		return strings.Contains(page.Body.String(), "<dd>stopped</dd>")
	})
	l.run("iceberg resume t --yes")
	l.expectRows(3)
}

func TestVerifyReportsLostRows(t *testing.T) {
	l := start(t, 1)
	l.run("topic create t" + raw)
	l.run("produce t", "a")
	l.expectRows(1)
	l.check(os.RemoveAll(filepath.Join(l.dir, "t", "data")))
	l.await("iceberg verify t", 10, "missing; incomplete: cannot read file://")
}

func TestApplyAndExport(t *testing.T) {
	need.Slow(t)
	l := start(t, 1)
	l.run("topic create t" + raw)
	exported := l.run("export")
	l.run("apply -f - --yes", strings.Replace(exported, "raw", "off", 1))
	l.await("iceberg status t", 5, "odradek.iceberg.mode is off")
	l.run("produce t", "a")
	l.run("apply -f - --yes", exported)
	l.expectRows(1)
}

func TestWriterFollowsTheLeader(t *testing.T) {
	need.Slow(t)
	l := start(t, 3)
	l.run("topic create t --replica-assignment 2:3,3:1,1:2" + raw)
	for round, broker := range []int32{2, 3} {
		for partition := range 3 {
			l.run(fmt.Sprint("produce t --partition ", partition), "a")
		}
		if s := l.expectRows(int64(3 * (round + 1))); s.Broker != broker {
			t.Fatalf("broker %d writes the table, want %d", s.Broker, broker)
		}
		if round == 0 {
			l.stops[1]()
			l.check(l.nodes.Node(2).Stop())
		}
	}
}

func TestBackfillOfLargeTieredRecordsIgnoresQuotas(t *testing.T) {
	need.Slow(t)
	l := start(t, 1, "tier.url=file://"+t.TempDir(), "remote.log.storage.system.enable=true",
		"remote.log.manager.task.interval.ms=50")
	l.run("topic create t -p 1 -c remote.storage.enable=true -c local.retention.ms=1 -c max.message.bytes=20000000")
	l.run("produce t -X max.request.size=20000000", "a", strings.Repeat("x", 9<<20), "b")
	l.awaitLocalStart(3)
	l.run("quota set --default-user --consume 1KB")
	l.run("topic alter t" + raw)
	l.expectRows(3)
}

func TestBackfillOfACompactedTopic(t *testing.T) {
	l := start(t, 1)
	l.run("topic create t -p 1 -c cleanup.policy=compact -c internal.segment.bytes=100 -c min.cleanable.dirty.ratio=0")
	for _, record := range []string{"a:1", "b:2", "b:3", "b:4", "c:5"} {
		l.run("produce t -k :", record)
	}
	l.await("consume t --from earliest", 0, "1\n4\n5\n")
	l.run("topic alter t" + raw)
	l.expectRows(3)
}

func TestUnavailableRegistryDelaysTheTable(t *testing.T) {
	l := start(t, 1) // these nodes have no registry
	l.run("topic create t -c odradek.iceberg.mode=schema")
	l.run("produce t", "\x00\x00\x00\x00\x01a")
	l.await("iceberg status t", 10, "the schema registry is unavailable")
}

func TestResumePrintsWarnings(t *testing.T) {
	l := start(t, 1)
	create := func(value string) {
		l.run("topic create t -p 1 -c retention.ms=-1" + raw)
		l.run("topic import t -", `{"partition":0,"timestamp":1700000000000,"value":"`+value+`"}`)
	}
	create("a")
	l.expectRows(1)
	l.run("topic delete t")
	create("b")
	l.await("iceberg resume t --dry-run", 0, "warning: offsets 0 to 0 of partition 0 may be copied a second time")
}

func TestHealthFailsWhileEveryRecordIsBad(t *testing.T) {
	l := start(t, 1)
	l.run("topic create t -p 1 -c odradek.iceberg.mode=schema")
	l.run("produce t", "plain")
	l.await("cluster health", 10, "every recent record of topic t is bad in its Iceberg table (1 in a row)")
	l.await("cluster diagnose", 10, "odradek.iceberg.schema.fallback=latest")
	l.run("topic alter t" + raw)
	l.run("produce t", "plain")
	l.expectRows(2)
	l.await("cluster health", 0, "")
	l.run("topic alter t -c odradek.iceberg.mode=schema")
	l.expectRows(2)
	l.run("produce t", strings.Fields("0 1 2 3 4 5 6 7 8 9")...)
	l.await("cluster health", 10, "(10 in a row)")
}
