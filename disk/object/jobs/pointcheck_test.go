package jobs

import (
	"math"
	"path"
	"slices"
	"strings"
	"testing"

	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/disk/object"
)

// newBackedUpLog returns a log with pages, segment objects, and a chain of packs with and without parts.
func newBackedUpLog(t *testing.T) *testLog {
	l := newCluster(t, 13, object.Keyring{{1}}).newLog('a', 0)
	l.fill(4)
	l.upload()
	for _, size := range []int{4, 2000, 4} {
		l.produce(record.NoProducer, size)
		l.takePoint(l)
	}
	l.expirePoints(3)
	return l
}

// detectsDamage reports whether the check of the newest restore point finds damage. If reads is set, the check reads
// all data, and a scrub runs too.
func (l *testLog) detectsDamage(reads bool) bool {
	jobs := []contract.TierJob{{Kind: contract.TierCheckPoint, Point: l.backup.Newest.Number, All: reads}}
	if reads {
		jobs = append(jobs, l.job(contract.TierScrub))
	}
	for _, job := range jobs {
		for more := true; more; {
			done := l.try(job)
			if done.Failure != contract.TierOK {
				return done.Failure == contract.TierMissing
			}
			job.Purged, job.Offset = done.Purged, done.Offset
			more = done.Purged != 0 || job.Kind == contract.TierScrub && done.Offset < l.pointer.End
		}
	}
	return false
}

// TestEveryDamageIsFound damages each object of a backup in each way.
func TestEveryDamageIsFound(t *testing.T) {
	keys, kinds := newBackedUpLog(t).keys(""), map[string]bool{}
	for _, key := range slices.DeleteFunc(keys, func(key string) bool { return strings.HasSuffix(key, "owner") }) {
		kind := key[strings.LastIndexAny(key, "./")+1:]
		kinds[kind] = true
		for _, damage := range []string{"lost", "truncated", "corrupt"} {
			l := newBackedUpLog(t)
			data, _ := l.store.Bytes(key)
			switch l.restart(); damage {
			case "lost":
				l.store.Remove(key)
			case "truncated":
				l.store.Set(key, data[:len(data)-1])
			default:
				at := 70 // in the first batch, if the object has any
				if parts := l.keys(".part"); kind == "pack" && path.Dir(parts[0]) == path.Dir(key) {
					at = len(data) - 10 // corrupt the footer, because the links only duplicate it
				}
				l.store.Set(key, slices.Concat(data[:at], []byte{^data[at]}, data[at+1:]))
			}
			if !l.detectsDamage(true) {
				t.Errorf("%s is %s, but a scrub does not find that", key, damage)
			}
			// The next restore point depends on neither the old point object nor the catalog.
			if damage == "corrupt" || kind == "point" || kind == "catalog" {
				continue
			}
			l.produce(record.NoProducer, 4)
			l.packAll(l)
			if done := l.try(l.pointJob(imageOf(t, []*testLog{l}), l)); done.Failure != contract.TierMissing {
				t.Errorf("%s is %s, but the next point returns %+v", key, damage, done)
			}
		}
	}
	if l := newBackedUpLog(t); l.detectsDamage(true) || l.detectsDamage(false) || len(kinds) != 7 {
		t.Errorf("an intact backup counts as damaged, or it has only these kinds of objects: %v", kinds)
	}
}

func TestPointsTakeTurnsWithManyPartitions(t *testing.T) {
	c := newCluster(t, 13, nil)
	var logs []*testLog
	for i := range int32(5) {
		l := c.newLog('a', i)
		l.fill(1)
		l.upload()
		logs = append(logs, l)
	}
	c.store.Remove(c.keys(".segment")[4])
	c.packAll(logs...)
	job, turns := c.pointJob(imageOf(t, logs), logs...), 0
	for done := c.try(job); done.Failure != contract.TierMissing; done = c.try(job) {
		if job.Cursor, turns = done.Cursor, turns+1; done.Cursor == "" {
			t.Fatalf("the checks have passed the lost object after %d points", turns)
		}
	}
	if job.All, job.Cursor = true, ""; turns == 0 || c.try(job).Failure != contract.TierMissing {
		t.Errorf("the loss was found after %d points, and not by one that checks everything", turns)
	}
}

func TestPointsGrowLinearly(t *testing.T) {
	c := newCluster(t, 0, nil)
	l := c.newLog('a', 0)
	sizeAfter := func(points int64) (size int) {
		for c.backup.Number < points {
			if c.backup.Number%7 == 3 {
				c.backup.Number++ // abandoned
			}
			c.takePoint(l)
		}
		for _, key := range c.keys("point") {
			data, _ := c.store.Bytes(key)
			size += len(data)
		}
		return size
	}
	small, large := sizeAfter(300), sizeAfter(1200)
	t.Logf("300 points have %d bytes, and 1200 have %d", small, large)
	if float64(large) > 4.2*float64(small) {
		t.Error("four times as many points have more than 4.2 times the size")
	}
	var list []tier.Stored
	requests := c.countRequests(func() { list, _ = c.reader().List(t.Context(), c.root.Store) })
	if len(list) != len(c.keys("point")) || requests["GET"] > 40 {
		t.Errorf("listed %d points with the requests %v", len(list), requests)
	}
	c.restart()
	if requests = c.countRequests(func() { c.expirePoints(2) }); requests["GET"] > 40 {
		t.Errorf("an expiry makes the requests %v", requests)
	}
}

func TestForkedPoints(t *testing.T) {
	c := newCluster(t, 0, nil)
	l := c.newLog('a', 0)
	c.backup.Oldest = 1
	var copies []tier.Backup
	take := func(n int) {
		for range n {
			c.takePoint(l)
			copies = append(copies, c.backup)
		}
	}
	restore := func(point int) {
		c.backup = copies[point-1]
		last := c.do(contract.TierJob{Kind: contract.TierCheck, All: true, Point: c.backup.Number}).Point
		c.backup.Number, c.backup.Fork = last, last
	}
	abandoned := func(want ...int64) {
		t.Helper()
		h, err := c.reader().History(t.Context(), c.root.Store)
		if err != nil {
			t.Fatal(err)
		}
		list, err := h.Describe(t.Context(), math.MaxInt64, nil)
		got := slices.DeleteFunc(slices.Clone(h.Numbers), func(n int64) bool { return !h.Abandoned(n) })
		if err != nil || len(list) != len(copies) || !slices.Equal(got, want) {
			t.Fatalf("of %v, %v are abandoned, want %v; %v", list, got, want, err)
		}
	}
	take(5)
	restore(2)
	take(2)
	abandoned(3, 4, 5)
	c.store.Remove(c.keys("fork")[0])
	abandoned()
	take(1) // replaces the marker
	abandoned(3, 4, 5)
	restore(4) // back to the first history
	take(1)
	abandoned(5, 6, 7, 8)
	c.store.Remove(c.keys("fork")[1])
	take(20)
	abandoned(5, 6, 7, 8)
	if c.expirePoints(c.backup.Number); len(c.keys("fork")) > 0 || len(c.keys("point")) != 1 {
		t.Errorf("the store has %v", c.keys(""))
	}
}

func TestPointIsNotWrittenAfterAnotherClusterHasTakenOver(t *testing.T) {
	c := newCluster(t, 0, nil)
	l := c.newLog('a', 0)
	c.packAll(l)
	job := c.pointJob(imageOf(t, []*testLog{l}), l)
	c.do(contract.TierJob{Kind: contract.TierOwn, Token: record.UUID{9}})
	if done := c.try(job); done.Failure != contract.TierUnavailable || len(c.keys("point")) > 0 {
		t.Errorf("got %+v", done)
	}
}
