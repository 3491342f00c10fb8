package iceberg

import (
	"encoding/json"
	"errors"
	"os/exec"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/services/iceberg/rows/rowstest"
	"odradek/internal/testkit/testcluster"
)

func TestExactlyOnceOnFiles(t *testing.T) {
	t.Parallel()
	l := fileLake(t)
	w := produceWithFaults(t, l)
	w.compare(l, w.topics()...)
}

func TestExactlyOnceOnS3(t *testing.T) {
	t.Parallel()
	l := s3Lake(t)
	w := produceWithFaults(t, l)
	w.compare(l, w.topics()...)
}

func TestExactlyOnceWithRESTCatalog(t *testing.T) {
	t.Parallel()
	l := s3Lake(t).withRESTCatalog(t)
	w := produceWithFaults(t, l)

	// The writer continues after another engine has rewritten all files, and verify reads those files.
	w.retry("PyIceberg rewrites the table", func() error {
		_, err := pyIceberg.call(t, l.request("rewrite", "json"))
		return err
	})
	w.transact(kgo.TryCommit, func() {})
	w.compare(l, w.topics()...)
}

// produceWithFaults changes the schemas and kills the writers' brokers during transactions.
func produceWithFaults(t *testing.T, l *lake) *workload {
	w := newWorkload(startCluster(t, 3, l))
	// The next schemas change the type of f0, add the other fields, and widen Avro's f3 and Protobuf's f4.
	integer := func(declaration string) rowstest.Case {
		return rowstest.Case{Declaration: declaration, Input: "-7", Stored: "-7"}
	}
	avro, proto := rowstest.Avro.Cases, rowstest.Protobuf.Cases
	w.addSchema(rowstest.Avro.With(integer(`"int"`), avro[1], avro[2], integer(`"int"`)), nil)
	w.addSchema(rowstest.Protobuf.With(integer("int32 #"), proto[1], proto[2], proto[3], integer("int32 #")), nil)
	w.addSchema(rowstest.JSON.With(integer(`{"type":"integer"}`)), nil)
	w.transact(kgo.TryCommit, func() {})
	w.run("iceberg", "status", "--wait")
	for _, f := range rowstest.All() {
		w.addSchema(f, map[string]string{"f0": "f0__" + f.Cases[0].Column})
	}
	for i, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		victim := w.writerOf(w.topics()[i])
		w.transact(kgo.TryCommit, func() {})
		w.transact(end, sync.OnceFunc(func() { check(t, victim.Kill()) }))
		w.transact(kgo.TryAbort, func() {})
		w.transact(kgo.TryCommit, func() {})
		w.run("iceberg", "status", "--wait")
		check(t, testcluster.Cluster{victim}.Start(t.Context(), hangTimeout))
	}
	w.transact(kgo.TryCommit, func() {})
	w.run("iceberg", "status", "--wait")
	return w
}

// writerOf waits until all replicas are in sync, and returns the leader of a topic's partition 0.
func (c *cluster) writerOf(topic string) (leader *testcluster.Node) {
	client := c.client()
	c.retry("all replicas are in sync", func() error {
		metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(c.t.Context(), client)
		if err != nil {
			return err
		}
		for _, described := range metadata.Topics {
			for _, p := range described.Partitions {
				if len(p.ISR) < len(p.Replicas) || p.Leader < 0 {
					return errors.New("a partition is under-replicated")
				}
				if *described.Topic == topic && p.Partition == 0 {
					leader = c.nodes[p.Leader-1]
				}
			}
		}
		return nil
	})
	return leader
}

// compare checks that both readers, and the command verify, find exactly the committed records. It ends the brokers.
func (w *workload) compare(l *lake, topics ...string) {
	w.run("iceberg", "status", "--wait")
	expected := w.expectedRows()
	for _, topic := range topics {
		w.retry("verify completes", func() error {
			_, err := w.command("iceberg", "verify", topic)
			if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 10 {
				w.t.Fatal(err)
			}
			return err
		})
	}
	w.nodes.Kill()
	for _, topic := range topics {
		for _, r := range readers {
			compareRows(w.t, r.name+", table "+topic, r.read(w.t, l, topic), expected[topic])
		}
	}
}

func compareRows(t *testing.T, what string, got, want []row) {
	t.Helper()
	surplus := map[string]int{}
	for sign, rows := range map[int][]row{1: got, -1: want} {
		for _, r := range rows {
			text, err := json.Marshal(r)
			check(t, err)
			surplus[string(text)] += sign
		}
	}
	var extra, missing string
	for text, count := range surplus {
		if count > 0 {
			extra = max(extra, text)
		} else if count < 0 {
			missing = max(missing, text)
		}
	}
	if extra+missing != "" || len(want) == 0 {
		t.Errorf("%s: %d rows, want %d\nan extra row:  %s\na missing row: %s",
			what, len(got), len(want), extra, missing)
	}
}
