package iceberg

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/clientlib/schema"
	"odradek/disk/object"
	"odradek/disk/object/connect"
	"odradek/disk/object/storetest"
	"odradek/internal/services/iceberg/rows/rowstest"
	"odradek/internal/testkit/need"
	"odradek/internal/testkit/testcluster"
)

// sql runs a statement in Spark, which may fail once.
func (l *lake) sql(t *testing.T, statement string) response {
	t.Helper()
	began := time.Now()
	resp, err := spark.call(t, l.request(statement, ""))
	if err != nil {
		t.Logf("retrying %s: %v", statement, err)
		resp, err = spark.call(t, l.request(statement, ""))
	}
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	t.Logf("%.1f s: %s: %.100s", time.Since(began).Seconds(), statement, fmt.Sprint(resp.Lines))
	return resp
}

func TestSparkReadsEveryType(t *testing.T) {
	need.Long(t)
	l := fileLake(t).withRESTCatalog(t)
	w := newWorkload(startCluster(t, 1, l))
	for _, f := range rowstest.All() {
		w.addSchema(f, nil)
	}
	w.transact(kgo.TryCommit, func() {})
	w.run("iceberg", "status", "--wait")
	for topic, want := range w.expectedRows() {
		if got := l.sql(t, "SELECT * FROM odradek."+topic).Lines; len(got) != len(want) {
			t.Errorf("%s has %d rows, want %d", topic, len(got), len(want))
		}
	}
}

func TestSparkReadsOneDayOfABackfill(t *testing.T) {
	need.Long(t)
	const days, rowsPerDay = 30, 10_000
	l := s3Lake(t).withRESTCatalog(t)
	c := startCluster(t, 1, l)
	c.run("topic", "create", "orders", "-p", "3", "-c", "retention.ms=-1")
	c.register("orders-value", schema.Source{Type: schema.Avro, Text: orderSchema})
	first := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -days)
	var records []*kgo.Record
	for i, value := range orders(0, days*rowsPerDay) { // every part of the log has every day
		at := first.AddDate(0, 0, i%days).Add(rand.N(24 * time.Hour))
		records = append(records, &kgo.Record{Topic: "orders", Partition: int32(i / days % 3), Value: value,
			Timestamp: at})
	}
	producer := c.client()
	check(t, producer.ProduceSync(t.Context(), records...).FirstErr())
	c.run("topic", "alter", "orders", "-c", "odradek.iceberg.mode=schema")
	c.run("iceberg", "status", "orders", "--wait")
	c.run("iceberg", "verify", "orders")

	const query = "SELECT count(DISTINCT id) FROM odradek.orders"
	all := l.sql(t, query)
	day := l.sql(t, fmt.Sprintf("%s WHERE _kafka_timestamp >= '%s' AND _kafka_timestamp < '%s'", query,
		first.AddDate(0, 0, 11).Format(time.DateOnly), first.AddDate(0, 0, 12).Format(time.DateOnly)))
	t.Logf("one day reads %d of %d bytes", day.Bytes, all.Bytes)
	if got, want := fmt.Sprint(all.Lines, day.Lines), fmt.Sprint([]int{len(records)}, []int{rowsPerDay}); got != want {
		t.Errorf("the table and the day have %s rows, want %s", got, want)
	}
	if day.Bytes == 0 || day.Bytes > all.Bytes/10 {
		t.Errorf("one day must read at most a tenth of the bytes")
	}
}

const (
	eventPartitions = 3
	// editedPartition is the only one whose rows Spark changes, so that verify must find the others equal.
	editedPartition = 2
	// commitInterval exceeds the time of two ALTER TABLE statements, which Iceberg fails after any concurrent commit.
	commitInterval = 2 * time.Second
	// snapshotRetention exceeds the time of a statement. A deleted row leaves the store within about four times that.
	snapshotRetention = 40 * time.Second
	eventSchema       = `{"type":"object","properties":{"id":{"type":"integer"},"status":{"type":"string"}%s}}`
)

// sharedTable is a table that brokers and Spark both write. The record with the ID n is plain JSON, and is at offset
// n / eventPartitions of partition n % eventPartitions.
type sharedTable struct {
	*cluster
	lake     *lake
	name     string
	store    object.Store
	produced atomic.Int64     // the number of acknowledged records
	edited   map[int64]string // the status by ID, or "" for a deleted row
}

func TestSparkSharesTheTable(t *testing.T) {
	need.Long(t)
	l := s3Lake(t).withRESTCatalog(t)
	l.sql(t, "SHOW NAMESPACES") // Spark starts slowly
	s := newSharedTable(t, l)
	stop := s.produce()
	call := func(procedure, arguments string) {
		l.sql(t, fmt.Sprintf("CALL system.%s(table => '%s'%s)", procedure, s.name, arguments))
	}
	alter := func(change string) { l.sql(t, "ALTER TABLE "+s.name+" "+change) }
	timestamp := func(at time.Time) string { return "TIMESTAMP '" + at.UTC().Format("2006-01-02 15:04:05.000") + "'" }
	round := func(n int64) {
		s.edit(n, "")
		s.whileWriterIsKilled(func() { s.edit(n+1, "updated") })
		call("rewrite_data_files", ", options => map('rewrite-all', 'true')")
		s.whileWriterIsKilled(func() {
			call("expire_snapshots", ", retain_last => 1, older_than => "+timestamp(time.Now()))
		})
		s.edit(n+2, "")
	}
	s.awaitRows()
	orphan := s.plantOrphan()
	round(0)
	settled := time.Now() // no commit of an older file is in flight after the next wait
	s.awaitRows()

	alter("RENAME TO odradek.renamed")
	s.name = "odradek.renamed"
	s.register("events-value", schema.Source{Type: schema.JSON, Text: fmt.Sprintf(eventSchema, `,"more":{}`)})
	s.whileWriterIsKilled(func() { alter("ADD COLUMN note string") })
	alter("ADD PARTITION FIELD _kafka_partition")
	alter("SET TBLPROPERTIES ('write.delete.mode' = 'merge-on-read', 'write.update.mode' = 'merge-on-read')")
	round(3)
	call("remove_orphan_files", ", prefix_listing => true, older_than => "+timestamp(settled))
	if _, err := s.store.Get(t.Context(), orphan, 0, 1, nil); !errors.Is(err, object.ErrNotFound) {
		t.Errorf("the orphan file remains: %v", err)
	}

	s.awaitErasure()
	stop()
	s.awaitRows()
	s.compareRows()
	s.checkVerify()
}

func newSharedTable(t *testing.T, l *lake) *sharedTable {
	s := &sharedTable{lake: l, name: "odradek.events", edited: map[int64]string{},
		cluster: startCluster(t, 3, l, fmt.Sprint("iceberg.snapshot.retention.ms=", snapshotRetention.Milliseconds()),
			fmt.Sprint("iceberg.commit.interval.ms=", commitInterval.Milliseconds()))}
	var err error
	s.store, _, err = connect.Open(strings.TrimPrefix(l.settings[0], "iceberg.url="), 0)
	check(t, err)
	s.register("events-key", schema.Source{Type: schema.JSON, Text: `{"type":"integer"}`})
	s.register("events-value", schema.Source{Type: schema.JSON, Text: fmt.Sprintf(eventSchema, "")})
	s.run("topic", "create", "events", "-p", fmt.Sprint(eventPartitions), "-r", "3",
		"-c", "odradek.iceberg.mode=schema", "-c", "odradek.iceberg.key.mode=schema",
		"-c", "odradek.iceberg.schema.fallback=latest")
	return s
}

// produce sends records until the result is called. It returns after the first ones.
func (s *sharedTable) produce() (stop func()) {
	const batch = 10 * eventPartitions
	producer := s.client()
	ctx, cancel := context.WithCancel(s.t.Context())
	var done sync.WaitGroup
	done.Go(func() {
		for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-tick {
			var records []*kgo.Record
			for id := s.produced.Load(); len(records) < batch; id++ {
				records = append(records, &kgo.Record{Topic: "events", Partition: int32(id % eventPartitions),
					Key: fmt.Append(nil, id), Value: fmt.Appendf(nil, `{"id":%d,"status":"new"}`, id)})
			}
			if err := producer.ProduceSync(s.t.Context(), records...).FirstErr(); err != nil {
				s.t.Errorf("cannot produce: %v", err)
				return
			}
			s.produced.Add(batch)
		}
	})
	stop = func() {
		cancel()
		done.Wait()
	}
	s.t.Cleanup(stop)
	need.Eventually(s.t, "records are produced", func() bool { return s.produced.Load() > 0 })
	return stop
}

// awaitRows returns a number of records that the table has.
func (s *sharedTable) awaitRows() int64 {
	count := s.produced.Load()
	s.run("iceberg", "status", "events", "--wait")
	return count
}

// whileWriterIsKilled kills and restarts the writer's broker during a statement.
func (s *sharedTable) whileWriterIsKilled(statement func()) {
	victim := s.writerOf("events")
	restarted := make(chan error, 1)
	go func() {
		time.Sleep(rand.N(time.Second)) // any moment must be safe
		restarted <- errors.Join(victim.Kill(), testcluster.Cluster{victim}.Start(s.t.Context(), hangTimeout))
	}()
	defer func() { check(s.t, <-restarted) }()
	statement()
}

// edit updates or deletes every seventh row of editedPartition, up to the newest ones.
func (s *sharedTable) edit(remainder int64, status string) {
	last := s.lake.sql(s.t, fmt.Sprintf("SELECT max(id) FROM %s WHERE _kafka_partition = %d", s.name, editedPartition))
	var through int64
	_, err := fmt.Sscan(last.Lines[0], &through)
	check(s.t, err)
	statement := "DELETE FROM " + s.name
	if status != "" {
		statement = fmt.Sprintf("UPDATE %s SET status = '%s'", s.name, status)
	}
	s.lake.sql(s.t, fmt.Sprintf("%s WHERE _kafka_partition = %d AND id %% 7 = %d AND id <= %d", statement,
		editedPartition, remainder, through))
	for id := int64(editedPartition); id <= through; id += eventPartitions {
		if id%7 == remainder {
			s.edited[id] = status
		}
	}
}

func (s *sharedTable) plantOrphan() (key string) {
	uri := s.lake.sql(s.t, "SELECT file_path FROM "+s.name+".files LIMIT 1").Lines[0]
	key = path.Dir(strings.TrimPrefix(uri, "s3://"+storetest.Bucket+"/")) + "/orphan.txt"
	check(s.t, s.store.Put(s.t.Context(), key, strings.NewReader("orphan"), int64(len("orphan"))))
	return key
}

// awaitErasure waits until no Parquet file in the store has a deleted row.
func (s *sharedTable) awaitErasure() {
	isDeleted := func(id int64) bool {
		status, edited := s.edited[id]
		return edited && status == ""
	}
	for began := time.Now(); ; time.Sleep(snapshotRetention / 2) {
		stored, err := pyIceberg.call(s.t, request{Action: "stored", Location: s.lake.location,
			Properties: s.lake.properties})
		check(s.t, err)
		i := slices.IndexFunc(stored.IDs, isDeleted)
		if i < 0 && len(stored.IDs) > 0 {
			s.t.Logf("the deleted rows have left the store after %.0f s", time.Since(began).Seconds())
			return
		}
		if time.Since(began) > 4*snapshotRetention+hangTimeout {
			s.t.Fatalf("the store still has deleted rows: %.100s", fmt.Sprint(stored.IDs[max(i, 0):]))
		}
	}
}

// compareRows checks that Spark finds each record once, with the edits.
func (s *sharedTable) compareRows() {
	var want []string
	for id := range s.produced.Load() {
		status, edited := s.edited[id]
		if !edited {
			status = "new"
		}
		if status != "" {
			want = append(want, fmt.Sprint(id, id, " ", status))
		}
	}
	got := s.lake.sql(s.t, "SELECT id, _kafka_decoded_key, status FROM "+s.name+" ORDER BY id").Lines
	for i := range max(len(got), len(want)) {
		if i >= min(len(got), len(want)) || got[i] != want[i] {
			s.t.Fatalf("%d rows, want %d; from row %d: %.60s, want %.60s", len(got), len(want), i,
				fmt.Sprint(got[i:]), fmt.Sprint(want[i:]))
		}
	}
	if tables := s.lake.sql(s.t, "SHOW TABLES IN odradek").Lines; len(tables) != 1 {
		s.t.Errorf("the catalog has the tables %v", tables)
	}
}

// checkVerify expects exactly the edited rows, and none after their records have left the topic.
func (s *sharedTable) checkVerify() {
	first, last := s.produced.Load(), int64(0)
	for id := range s.edited {
		first, last = min(first, id), max(last, id)
	}
	edits := fmt.Sprintf("equal; edited rows: %d, the first at %d\n", len(s.edited), first/eventPartitions)
	if _, err := s.command("iceberg", "verify", "events"); err == nil {
		s.t.Error("verify passes without --edited")
	}
	out := s.run("iceberg", "verify", "events", "--edited", fmt.Sprint(len(s.edited)))
	if strings.Count(out, "\tequal\n") != eventPartitions-1 || !strings.Contains(out, edits) {
		s.t.Errorf("verify does not print %q and two equal partitions:\n%s", edits, out)
	}
	s.run("topic", "delete-records", fmt.Sprint("events:", editedPartition), "--yes", "--before",
		fmt.Sprint(last/eventPartitions+1))
	if out, _ := s.command("iceberg", "verify", "events"); strings.Count(out, "\tequal\n") != eventPartitions {
		s.t.Errorf("verify does not print three equal partitions:\n%s", out)
	}
}
