package jobs

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/object/points"
)

// transactionsOverPoints writes segment objects, pages, and a chain of packs with and without parts. Producer 1 aborts
// and commits in turn, and each of its markers is one object later than its batches. It returns the last point.
func transactionsOverPoints(l *testLog) (point int64) {
	for round := range 12 {
		if round > 0 {
			l.endTransaction(1, round%2 == 0)
		}
		l.produce(record.NoProducer, 100)
		l.produce(1, 100)
		if round < 6 || round == 8 {
			l.produce(record.NoProducer, 400)
			l.produce(record.NoProducer, 400)
		}
		if round <= 6 {
			l.roll()
			l.upload()
		}
		if round >= 6 {
			point = l.takePoint(l)
		}
	}
	return point
}

// restoreAcceptingLosses returns a restore request that accepts the loss of all unreadable offsets.
func (l *testLog) restoreAcceptingLosses(point int64, committed ...record.ProducerID) *tier.Restore {
	l.t.Helper()
	r := l.source(point, committed...)
	p, err := l.reader().Open(context.Background(), l.root.Store, point)
	for at := record.Offset(0); err == nil && at < l.next; {
		var piece points.Piece
		piece, err = p.ForSalvage().ReadIntact(context.Background(), l.id, at, points.Salvage{Committed: committed})
		for _, lost := range piece.Lost {
			r.Lost = append(r.Lost, tier.LostRange{From: lost.From, To: lost.To})
		}
		at = piece.Next
	}
	if err != nil {
		l.t.Fatalf("%v", err)
	}
	r.Salvage, r.Lost = true, tier.MergeLost(r.Lost)
	return r
}

func isLost(r *tier.Restore, offset record.Offset) bool {
	return slices.ContainsFunc(r.Lost, func(l tier.LostRange) bool { return l.From <= offset && offset < l.To })
}

// offsetsIn returns the offsets whose batches an intact object holds.
func (l *testLog) offsetsIn(key string) object.Range {
	if strings.HasSuffix(key, ".segment") {
		o, _ := object.Probe[object.Footer](context.Background(), l.runner.bucket, key)
		return object.Range{From: o.Footer.Base, To: o.Footer.End}
	}
	if number, kind, _ := l.root.ParsePointKey(key); kind == object.KindPack || kind == object.KindPart {
		pack := tier.Pack{Point: number, Broker: 1, Random: 9}
		o, _ := l.runner.bucket.Pack(context.Background(), l.root.PackKey(pack))
		return object.Range{From: o.Footer.Cuts[0].From, To: o.Footer.Cuts[0].End}
	}
	return object.Range{}
}

// damagedVariants returns damaged versions of an object, by name. A nil value means that the object is missing.
func damagedVariants(intact []byte) map[string][]byte {
	all := map[string][]byte{"missing": nil, "empty": {}, "truncated": intact[:len(intact)/2]}
	for at := 0; at < len(intact); at += len(intact)/12 + 1 {
		changed := slices.Clone(intact)
		changed[at] ^= 1
		all[fmt.Sprint("byte ", at)] = changed
	}
	foreign, _ := object.Keyring{{9}}.NewEnvelope(object.Kind(intact[5]), (*object.Header)(intact).Tail(), zeros{})
	tail := foreign.Header.Tail()
	all["another key"] = foreign.AppendTail(slices.Concat(foreign.Header[:], intact[object.HeaderSize:])[:tail], nil)
	return all
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { return len(p), nil }

func TestSalvageLosesExactlyWhatItLists(t *testing.T) {
	for _, form := range []string{"plain", "encrypted", "without links"} {
		c := newCluster(t, 13, map[string]object.Keyring{"encrypted": {{1}}}[form])
		l := c.newLog('a', 0)
		point := transactionsOverPoints(l)
		if form == "without links" {
			c.removeLinks()
		}
		c.runner.Limits = 14
		for _, kind := range []string{".segment", ".manifest", ".page", ".pack", ".part"} {
			if len(c.keys(kind)) == 0 {
				t.Fatalf("the backup has no %s", kind)
			}
			for _, key := range c.keys(kind) {
				intact, _ := c.store.Bytes(key)
				held := l.offsetsIn(key)
				for how, data := range damagedVariants(intact) {
					if c.store.Remove(key); data != nil {
						c.store.Set(key, data)
					}
					c.t = namedReporter{t, fmt.Sprintf("%s, %s, %s: ", form, key, how)}
					l.checkSalvage(point, held)
				}
				c.store.Set(key, intact)
			}
		}
	}
}

// namedReporter adds the name of a test case to its failure message.
type namedReporter struct {
	reporter
	name string
}

func (n namedReporter) Fatalf(format string, args ...any) {
	n.Helper()
	n.reporter.Fatalf("%s%s", n.name, fmt.Sprintf(format, args...))
}

// checkSalvage restores a point in which only the object with the given offsets is damaged.
func (l *testLog) checkSalvage(point int64, held object.Range) {
	l.restart()
	r, all := l.restoreAcceptingLosses(point, 1), l.expectedBatches(0, l.next, []record.ProducerID{1})
	var want []string
	for _, b := range l.batches {
		// Apart from the object's own offsets, only a transaction whose marker it held may be lost.
		own := held.From <= b.BaseOffset && b.BaseOffset < held.To
		undecided := b.ProducerID == 1 && b.BaseOffset < held.From && held.From-b.BaseOffset <= 6
		if lost := isLost(r, b.BaseOffset); lost && !own && !undecided {
			l.t.Fatalf("offset %d is lost, but the object has %v: %v", b.BaseOffset, held, r.Lost)
		} else if !lost && slices.Contains(all, describeBatch(&b)) {
			want = append(want, describeBatch(&b))
		}
	}
	if got := l.restoreBatches(r, 0, 0, l.next); !slices.Equal(got, want) {
		l.t.Fatalf("without %v, restored\n%v, want\n%v", r.Lost, got, want)
	}
	l.checkBorrowed(r)
	for i, lost := range r.Lost {
		fewer := *r
		fewer.Lost = slices.Delete(slices.Clone(r.Lost), i, i+1)
		job := contract.TierJob{Kind: contract.TierRestore, Offset: lost.From, Restore: &fewer}
		if l.try(job).Failure == contract.TierOK {
			l.t.Fatalf("the broker skips %v, but the restore has not accepted that loss", lost)
		}
	}
}

// checkBorrowed adopts the segment objects of a damaged point, and consumes them.
func (l *testLog) checkBorrowed(r *tier.Restore) {
	c := clusterOn(l.t, l.store, object.Root{Prefix: "new/", Store: record.UUID{2}}, l.runner.Limits, l.runner.Keys)
	target := c.newLog('b', 0)
	target.epoch, target.pointer = l.epoch+1, tier.Pointer{}
	job := target.job(contract.TierAdopt)
	job.Restore = r
	if target.commit(job); target.pointer.End != l.pointer.End || target.pointer.Damaged != 0 ||
		target.pointer.Oldest.Time < 1000 {
		l.t.Fatalf("adopted %+v", target.pointer)
	}
	var got, want []string
	for at := record.Offset(0); at < l.pointer.End; {
		file, done := target.read(at)
		if done.Failure != contract.TierOK {
			l.t.Fatalf("reading the borrowed offset %d: %s", at, done.Reason)
		}
		found := target.locate(contract.LocatePartition{Stream: target.id, From: at, Limit: l.next, MaxBytes: 1 << 20,
			Committed: true, Cached: file})
		for it := record.StoredBatches(target.extent(found.Extents[0])); it.Next(); at = it.Batch.NextOffset() {
			b := &it.Batch
			if b.Count > 0 && !b.Control() && !slices.ContainsFunc(found.Aborted, func(a stream.AbortedTxn) bool {
				return a.Producer == b.ProducerID && a.First <= b.BaseOffset && b.BaseOffset < a.Last
			}) {
				got = append(got, describeBatch(b))
			}
		}
	}
	all := l.expectedBatches(0, l.next, nil)
	for _, b := range l.batches {
		if b.BaseOffset < l.pointer.End && !isLost(r, b.BaseOffset) && slices.Contains(all, describeBatch(&b)) {
			want = append(want, describeBatch(&b))
		}
	}
	if !slices.Equal(got, want) {
		l.t.Fatalf("without %v, borrowed\n%v, want\n%v", r.Lost, got, want)
	}
	for _, key := range c.keys("") {
		c.store.Remove(key)
	}
}

func TestVerifyFindsEveryObjectWithAnUnknownKey(t *testing.T) {
	c := newCluster(t, 13, object.Keyring{{1}})
	l := c.newLog('a', 0)
	point := transactionsOverPoints(l)
	l.purge(point)
	for _, key := range slices.Concat(c.keys(".segment"), c.keys(".page"), c.keys(".pack"), c.keys(".catalog")) {
		intact, _ := c.store.Bytes(key)
		foreign := damagedVariants(intact)["another key"]
		if (*object.Header)(intact).Tail() > 0 { // with the size that a listing expects
			foreign = append(foreign[:object.HeaderSize], intact[object.HeaderSize:]...)
		}
		c.store.Set(key, foreign)
		p, _ := c.reader().Open(context.Background(), c.root.Store, point)
		if err := p.Verify(t.Context(), p.Streams()); !object.IsUnknownKey(err) || !strings.Contains(err.Error(), key) {
			t.Errorf("%s: Verify returns %v", key, err)
		}
		c.store.Set(key, intact)
	}
}
