package jobs

import (
	"context"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/segment/formats"
)

// model runs random jobs on one partition, with backup.
type model struct {
	*testLog
	points []contract.Cut // Since is the point's number
}

func (m *model) write(t *rapid.T) {
	for range rapid.IntRange(1, 12).Draw(t, "batches") {
		id := record.ProducerID(rapid.SampledFrom([]int{-1, 1, 2, 20}).Draw(t, "producer"))
		switch rapid.IntRange(0, 9).Draw(t, "action") {
		case 0:
			m.endTransaction(1, rapid.Bool().Draw(t, "commit"))
			m.endTransaction(2, rapid.Bool().Draw(t, "commit"))
		case 1:
			m.endTransaction(1, rapid.Bool().Draw(t, "commit"))
		case 2:
			m.roll()
		case 3: // as compaction leaves it
			m.next += 3
			m.roll()
		case 4:
			m.epoch++
			m.append(record.Gap(0, 2, 0))
		default:
			m.produce(id, rapid.SampledFrom([]int{4, 100, 900}).Draw(t, "size"))
		}
	}
}

func (m *model) expire(t *rapid.T) {
	job := m.job(contract.TierExpire)
	job.Before = record.UnixMillis(1000 + rapid.Int64Range(0, int64(m.next)).Draw(t, "before"))
	job.Excess = rapid.Int64Range(0, m.pointer.Bytes/2).Draw(t, "excess")
	if m.commit(job); m.pointer.Oldest.End != 0 && m.pointer.Oldest.Time < job.Before {
		t.Fatalf("the pointer %+v has expired objects", m.pointer)
	}
}

func (m *model) deleteRecords(t *rapid.T) {
	m.pointer = m.pointer.Next().StartingAt(record.Offset(rapid.Int64Range(0, int64(m.lastStableOffset())).Draw(t,
		"start")))
}

// trim must leave no batch below the log start in the manifest's objects.
func (m *model) trim(t *rapid.T) {
	m.commit(m.job(contract.TierTrim))
	for _, e := range m.entries() {
		if e.Base < m.pointer.LogStart && e.End > m.pointer.LogStart {
			t.Fatalf("the object %+v begins below the log start %d", e, m.pointer.LogStart)
		}
	}
}

func (m *model) replace(*rapid.T) {
	job := m.job(contract.TierUpload)
	if job.All, job.Ranges = true, m.uploadableRanges(m.pointer.LogStart); len(job.Ranges) > 0 {
		m.commit(job)
	}
}

func (m *model) point(t *rapid.T) {
	if rapid.IntRange(0, 3).Draw(t, "abandoned") == 0 {
		m.packAll(m.testLog)
		return
	}
	m.points = append(m.points, contract.Cut{Since: m.takePoint(m.testLog), LogStart: m.pointer.LogStart, End: m.next})
}

func (m *model) cleanUp(t *rapid.T) {
	if len(m.points) > 0 {
		m.store.stale = rapid.Bool().Draw(t, "stale")
		m.points = m.points[rapid.IntRange(0, len(m.points)-1).Draw(t, "expired"):]
		if m.expirePoints(m.points[0].Since); m.backup.Oldest != m.points[0].Since {
			t.Fatalf("the oldest point is %d, want %d", m.backup.Oldest, m.points[0].Since)
		}
	}
	m.purge(m.backup.Oldest)
	if done := m.audit(false, m.pointer.LogStart); done.Lost != nil || done.Pointer != (tier.Pointer{}) {
		t.Fatalf("the audit of intact objects returns %+v", done)
	}
	m.store.stale = false
}

func (m *model) entries() (entries []object.Entry) {
	bucket := object.NewBucket(m.store, m.runner.Keys)
	index, err := bucket.Index(context.Background(), m.root.Partition(m.id), &m.pointer)
	for at := record.Offset(0); err == nil; at = entries[len(entries)-1].End {
		var more []object.Entry
		if more, err = index.From(context.Background(), at); len(more) == 0 && err == nil {
			return entries
		}
		entries = append(entries, more...)
	}
	m.t.Fatalf("%v", err)
	return nil
}

func (m *model) check(t *rapid.T) {
	m.consume(rapid.SampledFrom([]int32{1, 400, 1 << 20}).Draw(t, "fetch"))
	if entries := m.entries(); len(entries) > 0 {
		s, p := object.Summarize(entries), &m.pointer
		if s.Bytes != p.Bytes || s.MaxTimestamp != p.MaxTimestamp || s.Oldest != p.Oldest || p.Damaged != 0 {
			t.Fatalf("the pointer %+v does not match %+v", p, s)
		}
	}
	for _, p := range m.points {
		m.checkPoint(p.Since, p.LogStart, p.End, 2)
	}
	if m.pointer.Empty() {
		return
	}
	m.checkState(record.Offset(rapid.Int64Range(int64(m.pointer.LogStart), int64(m.pointer.End-1)).Draw(t, "at")))
}

// checkState loads the state at an offset, and searches for that offset's timestamp.
func (m *model) checkState(offset record.Offset) {
	job := m.job(contract.TierLoadState)
	job.Offset = offset
	done, producers, epochs := m.do(job), formats.ProducerWindows{}, stream.NewEpochs(m.epochs.Entries())
	found := record.NoOffset
	for _, b := range slices.Backward(m.batches) {
		if b.Count > 0 && b.LastOffset() >= offset && b.BaseOffset < m.pointer.End {
			found = max(b.BaseOffset, offset)
		}
	}
	for _, b := range m.batches {
		if b.Idempotent() && b.BaseOffset < done.Offset {
			producers.Enter(&b)
		}
	}
	epochs.TruncateTo(done.Offset)
	epochs.StartAt(m.pointer.LogStart)
	if !reflect.DeepEqual(done.State.Producers, producers.Entries()) {
		m.t.Fatalf("at %d the producers are %v, want %v", done.Offset, done.State.Producers, producers.Entries())
	}
	if !slices.Equal(done.State.Epochs, epochs.Entries()) || m.pointer.LastEpoch != m.epochs.At(m.pointer.End-1) {
		m.t.Fatalf("at %d the epochs of %+v are %v, want %v", done.Offset, m.pointer, done.State.Epochs, epochs)
	}
	job.Kind, job.Before, job.Offset = contract.TierFindTime, record.UnixMillis(1000+offset), m.next
	if got := m.do(job).Found; got.Offset != found {
		m.t.Fatalf("the search for offset %d finds %+v, want %d", offset, got, found)
	}
}

func TestJobsAgreeWithTheModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCluster(t, rapid.SampledFrom([]limit.Scale{0, 9, 13, 20}).Draw(t, "scale"),
			rapid.SampledFrom([]object.Keyring{nil, {{1}}}).Draw(t, "keys"))
		c.store.PageSize = 7
		m := &model{testLog: c.newLog('a', 0)}
		faulty := rapid.Bool().Draw(t, "faulty")
		upload := func(*rapid.T) { m.upload() }
		steps := []func(*rapid.T){m.write, m.write, m.write, upload, upload, m.point, m.point, m.cleanUp, m.expire,
			m.deleteRecords, m.trim, m.replace, m.check, func(*rapid.T) { m.restart() }}
		for range rapid.IntRange(5, 40).Draw(t, "steps") {
			c.faulty = faulty
			steps[rapid.IntRange(0, len(steps)-1).Draw(t, "step")](t)
		}
		c.faulty = false
		m.check(t)
		m.expirePoints(c.backup.Number + 1)
		job := m.job(contract.TierExpire)
		job.All = true
		m.commit(job)
		m.purge(0)
		if done := m.audit(false, record.NoOffset); len(c.keys("")) > 2 || !faulty && done.Count > 0 {
			t.Fatalf("the audit deletes %d objects, and leaves %v", done.Count, c.keys(""))
		}
	})
}

// TestAuditRepairsAnyLoss removes or corrupts random objects while the local log has everything.
func TestAuditRepairsAnyLoss(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newCluster(t, 20, nil)
		m := &model{testLog: c.newLog('a', 0)}
		for range rapid.IntRange(1, 8).Draw(t, "uploads") {
			m.write(t)
			m.upload()
		}
		m.deleteRecords(t)
		for _, key := range c.keys("") {
			switch data, _ := c.store.Bytes(key); rapid.IntRange(0, 6).Draw(t, "fate") {
			case 0:
				c.store.Remove(key)
			case 1:
				c.store.Set(key, data[:len(data)-1])
			}
		}
		if rapid.Bool().Draw(t, "restart") {
			c.restart()
		}
		c.faulty = rapid.Bool().Draw(t, "faulty")
		if rapid.Bool().Draw(t, "first without the local log") {
			m.audit(false, record.NoOffset)
		}
		if done := m.audit(true, record.NoOffset); done.Lost != nil {
			t.Fatalf("the audit leaves %v", done.Lost)
		}
		c.faulty = false
		m.cleanUp(t)
		c.restart()
		m.check(t)
	})
}
