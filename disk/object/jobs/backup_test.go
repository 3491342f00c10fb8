package jobs

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/object/points"
)

func imageOf(t reporter, logs []*testLog, more ...image.Record) *image.Image {
	draft := image.Empty().Draft()
	var records []image.Record
	for _, l := range logs {
		if l.id.Partition == 0 {
			records = append(records, &image.TopicRecord{Name: string(l.id.Topic[0]), ID: l.id.Topic})
		}
		records = append(records, &image.PartitionRecord{TopicID: l.id.Topic, PartitionID: l.id.Partition,
			Replicas: []record.NodeID{7, 8}, Isr: []record.NodeID{7}, Leader: 7, LeaderEpoch: l.epoch})
	}
	for _, r := range append(records, more...) {
		if err := draft.Replay(r); err != nil {
			t.Fatalf("%v", err)
		}
	}
	img, err := draft.Freeze(image.At{})
	if err != nil {
		t.Fatalf("%v", err)
	}
	return img
}

// cut returns a cut at the log end. It links to the previous pack if that pack still has offsets that are not in
// segment objects.
func (l *testLog) cut(pack tier.Pack) contract.Cut {
	c := contract.Cut{Stream: l.id, Pointer: l.pointer, Epoch: l.epoch, LogStart: l.pointer.LogStart,
		From: l.pointer.End, End: l.next, Since: pack.Point}
	if l.packed.End > c.From {
		c.From, c.Previous, c.Since = l.packed.End, l.pack, l.packed.Since
	}
	if l.packed = c; c.From < c.End {
		l.pack = pack
	}
	return c
}

// packAll starts a restore point and uploads its pack.
func (c *cluster) packAll(logs ...*testLog) {
	c.backup.Number++
	c.backup.Time = record.UnixMillis(c.backup.Number * 100)
	job := contract.TierJob{Kind: contract.TierPack, Pack: tier.Pack{Point: c.backup.Number, Broker: 1, Random: 9}}
	for _, l := range logs {
		job.Cuts = append(job.Cuts, l.cut(job.Pack))
	}
	c.do(job)
	c.backup.Packs = []tier.Pack{job.Pack}
}

// pointJob returns a TierWritePoint job. It also writes the owner object, because the job reads it.
func (c *cluster) pointJob(img *image.Image, logs ...*testLog) contract.TierJob {
	job := contract.TierJob{Kind: contract.TierWritePoint, Backup: &c.backup, Image: img, Tokens: []record.UUID{{1}}}
	for _, l := range logs {
		job.Streams = append(job.Streams, l.id)
	}
	owner, _ := object.Keyring{}.Marshal(&object.Owner{Token: job.Tokens[0]}, nil) // it cannot fail without a key
	c.store.Set(c.root.OwnerKey(), owner)
	return job
}

func (c *cluster) writePoint(img *image.Image, logs ...*testLog) tier.Stored {
	c.backup.Newest = c.do(c.pointJob(img, logs...)).Stored
	return c.backup.Newest
}

func (c *cluster) takePoint(logs ...*testLog) int64 {
	c.packAll(logs...)
	return c.writePoint(imageOf(c.t, logs), logs...).Number
}

// expirePoints deletes the restore points with numbers below keep.
func (c *cluster) expirePoints(keep int64) {
	c.backup.Oldest = c.do(contract.TierJob{Kind: contract.TierExpirePoints, Backup: &c.backup, Point: keep}).Point
}

func (c *cluster) reader() *points.Reader { return points.New(c.store, c.root.Prefix, c.runner.Keys) }

func (l *testLog) source(point int64, committed ...record.ProducerID) *tier.Restore {
	return &tier.Restore{Committed: committed,
		Source: tier.Source{Prefix: l.root.Prefix, Store: l.root.Store, Point: point, Topic: l.id.Topic}}
}

func describeBatch(b *record.Batch) string {
	return fmt.Sprintf("%d-%d %x", b.BaseOffset, b.LastOffset(), record.Checksum(b.Data[record.HeaderSize:]))
}

// expectedBatches returns the batches that a restore of the offsets from from to cut must return.
func (l *testLog) expectedBatches(from, cut record.Offset, committed []record.ProducerID) (batches []string) {
	for i, b := range l.batches {
		keep := b.Count > 0 && !b.Control() && b.LastOffset() >= from && b.BaseOffset < cut
		if keep && b.Attributes&record.AttrTransactional != 0 {
			keep = slices.Contains(committed, b.ProducerID)
			for _, later := range l.batches[i:] {
				if m, ok := later.Marker(); ok && later.ProducerID == b.ProducerID && later.BaseOffset < cut {
					keep = m.Commit
					break
				}
			}
		}
		if keep {
			batches = append(batches, describeBatch(&b))
		}
	}
	return batches
}

// restoreBatches runs TierRestore jobs up to the cut, validates the batches and returns them.
func (c *cluster) restoreBatches(restore *tier.Restore, partition int32, from, cut record.Offset) (batches []string) {
	c.t.Helper()
	for at := from; at < cut; {
		done := c.do(contract.TierJob{Kind: contract.TierRestore, Stream: stream.ID{Partition: partition}, Offset: at,
			Restore: restore})
		if len(done.Batches) == 0 {
			c.t.Fatalf("there are no batches at offset %d", at)
		}
		for it := record.Batches(done.Batches); it.Next(); at = it.Batch.NextOffset() {
			b := &it.Batch
			if b.BaseOffset != at && (at != from || b.BaseOffset > at) || b.NextOffset() > cut || b.CheckCRC() != nil ||
				b.Idempotent() || b.Attributes&(record.AttrTransactional|record.AttrControl) != 0 {
				c.t.Fatalf("at offset %d of %d follows the batch %s", at, cut, b.Append(nil))
			}
			if b.Count > 0 {
				batches = append(batches, describeBatch(b))
			}
		}
	}
	return batches
}

func (l *testLog) checkPoint(point int64, from, cut record.Offset, committed ...record.ProducerID) {
	l.t.Helper()
	got := l.restoreBatches(l.source(point, committed...), l.id.Partition, from, cut)
	if want := l.expectedBatches(from, cut, committed); !slices.Equal(got, want) {
		l.t.Fatalf("point %d restores\n%v, want\n%v", point, got, want)
	}
}

func TestRequestsOfPoints(t *testing.T) {
	c := newCluster(t, 0, nil)
	logs := []*testLog{c.newLog('a', 0), c.newLog('a', 1), c.newLog('b', 0)}
	for round := range int64(8) {
		for _, l := range logs {
			l.fill(1)
			l.upload()
			l.produce(record.NoProducer, 10)
			l.epoch++
		}
		taking := c.countRequests(func() { c.takePoint(logs...) })
		expiring := c.countRequests(func() { c.expirePoints(max(1, round-1)) })
		if round > 2 && (!maps.Equal(taking, map[string]int{"PUT": 2, "GET": 3, "LIST": 1}) ||
			!maps.Equal(expiring, map[string]int{"LIST": 1, "DELETE": 2})) {
			t.Fatalf("round %d makes the requests %v and %v", round, taking, expiring)
		}
	}
	for _, l := range logs {
		l.purge(c.backup.Oldest)
	}
	if requests := c.countRequests(func() { logs[0].purge(c.backup.Oldest) }); len(requests) > 0 {
		t.Errorf("a purge without work makes the requests %v", requests)
	}
	var list []tier.Stored
	requests := c.countRequests(func() { list, _ = c.reader().List(t.Context(), c.root.Store) })
	want := []tier.Stored{{Number: 6, Time: 600}, {Number: 7, Time: 700}, {Number: 8, Time: 800}}
	if !slices.Equal(list, want) || requests["GET"] > 2 {
		t.Errorf("listed %v with the requests %v", list, requests)
	}
	if ids, err := c.reader().Stores(t.Context()); !slices.Equal(ids, []record.UUID{c.root.Store}) {
		t.Errorf("found the stores %v, %v", ids, err)
	}
	if c.expirePoints(9); c.backup.Oldest != 0 || slices.ContainsFunc(c.store.Keys(), func(key string) bool {
		return strings.HasPrefix(key, c.root.PointsKey())
	}) {
		t.Errorf("without backup, these objects remain: %v", c.store.Keys())
	}
}

func TestPartialPointKeepsThePreviousCut(t *testing.T) {
	c := newCluster(t, 0, nil)
	a, b, late := c.newLog('a', 0), c.newLog('b', 0), c.newLog('c', 0)
	a.fill(1)
	b.fill(1)
	c.takePoint(a, b)
	a.upload()
	b.fill(1)
	c.packAll(a)
	if stored := c.writePoint(imageOf(t, []*testLog{a, b, late}), a, b, late); !stored.Partial {
		t.Fatalf("got %+v", stored)
	}
	c.store.stale = true
	c.expirePoints(2)
	c.store.stale = false
	c.expirePoints(2)
	b.checkPoint(2, 0, 10)
	p, err := c.reader().Open(t.Context(), c.root.Store, 2)
	if err != nil || c.backup.Oldest != 2 || len(c.keys("point")) != 1 {
		t.Fatalf("got %v, the oldest point %d and %v", err, c.backup.Oldest, c.keys("point"))
	}
	fresh, _ := p.Partition(a.id)
	carried, _ := p.Partition(b.id)
	if _, ok := p.Partition(late.id); ok || fresh.Carried || !carried.Carried || carried.Bytes != fresh.Bytes {
		t.Errorf("got %+v, %+v and %t", fresh, carried, ok)
	}
}

func TestSourceStaysWithThePointsThatBorrowFromIt(t *testing.T) {
	c := newCluster(t, 0, nil)
	a := c.newLog('a', 0)
	for _, sources := range [][]int64{nil, nil, nil, {2}, nil, {4}, nil} { // the points 1 to 7
		a.fill(1)
		c.backup.Sources = sources
		c.takePoint(a)
	}
	for _, step := range []struct{ keep, oldest, points int64 }{{4, 2, 5}, {6, 2, 4}, {7, 7, 1}} {
		c.expirePoints(step.keep)
		if keys := c.keys("point"); c.backup.Oldest != step.oldest || int64(len(keys)) != step.points {
			t.Fatalf("%+v: the oldest point is %d, and the store has %v", step, c.backup.Oldest, keys)
		}
		a.checkPoint(step.oldest, 0, record.Offset(10*step.oldest))
	}
}

func TestAbandonedPointNeverLimitsPurgesForAPartialOne(t *testing.T) {
	c := newCluster(t, 0, nil)
	a, b := c.newLog('a', 0), c.newLog('b', 0)
	a.fill(1)
	b.fill(1)
	c.takePoint(a, b)
	first := c.backup.Newest
	c.takePoint(a, b)
	c.backup.Newest = first // the controller has not learned of point 2
	c.packAll(a)
	c.writePoint(imageOf(t, []*testLog{a, b}), a, b)
	c.store.Remove(c.root.PointKey(1))
	if c.expirePoints(1); c.backup.Oldest != 1 {
		t.Fatalf("the oldest point is %d, and the store has %v", c.backup.Oldest, c.keys("point"))
	}
	b.checkPoint(3, 0, 10)
}

func TestCatalog(t *testing.T) {
	c := newCluster(t, 0, object.Keyring{{1}})
	a, excluded, value := c.newLog('a', 0), c.newLog('x', 0), "1"
	config := func(kind image.ResourceType, name string) image.Record {
		return &image.ConfigRecord{ResourceType: kind, ResourceName: name, Name: "k", Value: &value}
	}
	img := imageOf(t, []*testLog{a, excluded}, config(image.ResourceTopic, "a"), config(image.ResourceTopic, "x"),
		config(image.ResourceBroker, ""), config(image.ResourceBroker, "7"), config(image.ResourceGroup, "g"),
		&image.ProducerIDsRecord{NextProducerID: 2000}, &image.UserScramCredentialRecord{Name: "u", Mechanism: 1})
	for i, want := range []int{1, 1, 1, 2} {
		switch i {
		case 2:
			c.store.Remove(c.keys(".catalog")[0])
		case 3:
			c.runner.Keys = object.Keyring{{2}, {1}}
			c.restart()
		}
		c.packAll(a)
		if c.writePoint(img, a); len(c.keys(".catalog")) != want {
			t.Fatalf("point %d: the catalogs are %v", i+1, c.keys(".catalog"))
		}
	}
	p, err := points.New(c.store, c.root.Prefix, object.Keyring{{2}}).Open(t.Context(), c.root.Store, 4)
	if err != nil {
		t.Fatal(err)
	}
	got, err := p.Catalog(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	topic, _ := got.Topic("a")
	_, user := got.ScramCredential("u", 1)
	summary := fmt.Sprint(got.TopicCount(), topic.Partitions[0].Replicas, got.Configured(image.ResourceTopic),
		len(got.Configured(image.ResourceBroker)), got.Configured(image.ResourceGroup), got.NextProducerID(), user)
	if summary != "1 [0 1] [a] 1 [g] 2000 true" {
		t.Errorf("the catalog has %s", summary)
	}
}

func TestDamagedBackupNamesWhatItLacks(t *testing.T) {
	c := newCluster(t, 14, nil)
	l := c.newLog('a', 0)
	l.fill(3)
	l.upload()
	for range 2 {
		l.fill(1)
		c.takePoint(l)
	}
	unneeded := func(key string) bool { return key == c.root.PointKey(1) || key == c.root.OwnerKey() }
	for _, key := range slices.DeleteFunc(c.store.Keys(), unneeded) {
		intact, _ := c.store.Bytes(key)
		for _, truncates := range []bool{false, true} {
			if c.store.Remove(key); truncates {
				c.store.Set(key, intact[:len(intact)/2])
			}
			p, err := c.reader().Open(t.Context(), c.root.Store, 2)
			if err == nil {
				err = p.Verify(t.Context(), p.Streams())
			}
			if !object.IsMissing(err) || !strings.Contains(err.Error(), key) {
				t.Errorf("without %s, Verify returns %v", key, err)
			}
			if p == nil || strings.HasSuffix(key, ".catalog") || truncates {
				continue
			}
			err = nil
			for at := record.Offset(0); err == nil && at < l.next; {
				_, at, err = p.Read(t.Context(), l.id, at, nil)
			}
			if !object.IsMissing(err) {
				t.Errorf("without %s, Read returns %v", key, err)
			}
		}
		c.store.Set(key, intact)
	}
	p, err := c.reader().Open(t.Context(), c.root.Store, 2)
	if c.store.stale = true; err != nil || p.Verify(t.Context(), p.Streams()) != nil {
		t.Errorf("the intact point fails: %v", err)
	}
}

func TestTierEndBeyondTheCut(t *testing.T) {
	c := newCluster(t, 14, nil)
	l := c.newLog('a', 0)
	l.produce(1, 10)
	l.produce(2, 10)
	l.produce(3, 10)
	l.roll()
	l.endTransaction(1, true)
	l.produce(4, 10)
	cut := l.next
	for id := range record.ProducerID(3) {
		l.endTransaction(2+id, true)
	}
	l.roll()
	l.upload()
	c.backup = tier.Backup{Number: 1, Packs: []tier.Pack{{Point: 1}}}
	c.do(contract.TierJob{Kind: contract.TierPack, Pack: c.backup.Packs[0],
		Cuts: []contract.Cut{{Stream: l.id, Pointer: l.pointer, From: cut, End: cut}}})
	c.writePoint(imageOf(t, []*testLog{l}), l)
	l.checkPoint(1, 0, cut, 3)
}

// adoptFrom restores the tiered part of a point into a new cluster.
func adoptFrom(source *testLog, point int64, name byte) *testLog {
	root := object.Root{Prefix: string(name) + "/", Store: record.UUID{name}}
	c := clusterOn(source.t, source.store, root, source.runner.Limits, source.runner.Keys)
	c.faulty = source.faulty
	l := c.newLog(name, source.id.Partition)
	l.batches, l.aborted, l.epoch, l.pointer = source.batches, source.aborted, source.epoch+1, tier.Pointer{}
	job := l.job(contract.TierAdopt)
	job.Restore = source.source(point)
	l.commit(job)
	l.next = l.pointer.End
	return l
}

func TestBorrowedHistory(t *testing.T) {
	c := newCluster(t, 9, object.Keyring{{1}})
	source := c.newLog('a', 0)
	source.fill(9)
	source.produce(1, 10)
	source.produce(2, 10)
	source.roll()
	source.endTransaction(1, true)
	source.endTransaction(2, false)
	source.upload()
	source.pointer = source.pointer.Next().StartingAt(13)
	c.takePoint(source)
	before := c.keys("")
	var first *testLog
	requests := c.countRequests(func() { first = adoptFrom(source, 1, 'b') })
	if requests["PUT"] != 1 || requests["GET"] > 3 {
		t.Errorf("adopting makes the requests %v", requests)
	}
	if p := first.pointer; !p.Tiered || p.LogStart != 13 || p.End != 94 || p.Borrowed != p.Bytes || p.LastEpoch != 1 {
		t.Fatalf("got the pointer %+v", p)
	}
	first.faulty, first.runner.Limits = true, 14
	first.commit(first.job(contract.TierCopy))
	second := adoptFrom(first, first.takePoint(first), 'c')
	for _, l := range []*testLog{second, first} {
		l.consume(300)
		for l.pointer.Borrowed > 0 {
			l.commit(l.job(contract.TierCopy))
		}
		l.purge(0)
		if done := l.audit(false, 50); done.Lost != nil || done.Pointer.Sequence != 0 {
			t.Fatalf("the audit returns %+v", done)
		}
	}
	if !slices.Equal(before, c.keys("")) {
		t.Fatalf("the source has changed to %v", c.keys(""))
	}
	for _, key := range slices.Concat(before, first.keys("")) {
		c.store.Remove(key)
	}
	second.restart()
	second.consume(300)
	job := second.job(contract.TierLoadState)
	job.Offset = 93
	if state := second.do(job).State; len(state.Producers) > 0 || len(state.Epochs) != 1 {
		t.Errorf("a copied object has the state %+v", state)
	}
	got := second.restoreBatches(second.source(second.takePoint(second)), 0, 13, 94)
	if want := source.expectedBatches(13, source.next, nil); !slices.Equal(got, want) {
		t.Errorf("restored %v, want %v", got, want)
	}
}

func TestCopyOfALostObject(t *testing.T) {
	c := newCluster(t, 0, nil)
	source := c.newLog('a', 0)
	source.fill(2)
	source.upload()
	l := adoptFrom(source, c.takePoint(source), 'b')
	c.store.Remove(c.keys(".segment")[0])
	if done := l.try(l.job(contract.TierCopy)); done.Failure != contract.TierMissing || done.Lost[0].To != 10 {
		t.Fatalf("got %+v", done)
	}
	l.audit(false, record.NoOffset)
	if l.commit(l.job(contract.TierCopy)); l.pointer.Borrowed != 0 || l.pointer.Damaged != 10 {
		t.Errorf("got %+v", l.pointer)
	}
}

func TestEncryption(t *testing.T) {
	c := newCluster(t, 14, nil)
	l := c.newLog('a', 0)
	var plain []string
	for _, keys := range []object.Keyring{nil, {{1}}, {{2}, {1}}} {
		c.runner.Keys = keys
		c.restart()
		l.fill(1)
		l.upload()
		l.produce(record.NoProducer, 100)
		l.checkPoint(c.takePoint(l), 0, l.next)
		if l.consume(1000); keys == nil {
			plain = c.store.Keys()
		}
	}
	for _, key := range c.store.Keys() {
		data, _ := c.store.Bytes(key)
		if !slices.Contains(plain, key) && bytes.Count(data, []byte("s")) > len(data)/20+5 {
			t.Errorf("%s is not encrypted", key)
		}
	}
	c.runner.Keys = object.Keyring{{2}}
	c.restart()
	_, done := l.read(15)
	job := l.job(contract.TierAudit)
	job.Offset = 15
	for _, done := range []*contract.TierDone{done, l.try(job)} {
		if done.Failure != contract.TierUnavailable || !strings.Contains(done.Reason, "which is not configured") {
			t.Errorf("without the key: %+v", done)
		}
	}
}
