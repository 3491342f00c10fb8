package tiercheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/disk/object/points"
	"odradek/internal/admin/restore/plan"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Points checks each restore point when it is stored (B1, B2), and that it stays intact until it expires (oracle O3).
type Points struct {
	*Objects
	retentionMs int64

	// Excluded is the topic that backup.exclude.topics matches, if any.
	Excluded string
	// Stored lists the restore points that the metadata has reported as stored, oldest first.
	Stored       []*Point
	atStart      startState // the state when the current restore point began
	transactions []*Transaction
	acknowledged int // transactions whose commit has been acknowledged
	deletions    int // objects deleted since the points were last verified
}

// startState records what was committed when the creation of a restore point began.
type startState struct {
	ends         map[stream.ID]record.Offset
	acknowledged int
	damages      int          // number of objects that the simulator had removed or corrupted
	image        *image.Image // the last metadata image before the restore point began
}

// Point is a stored restore point.
type Point struct {
	tier.Stored
	// Records holds the records that a restore yields for each checked partition. It is nil if the restore point could
	// not be read.
	Records map[stream.ID][]oracle.Record
	Expired bool

	storedAt record.UnixMillis // the true time at which it was stored
	decided  []decidedBatch
}

// decidedBatch is a batch that a restore point includes, although its transaction was still open at the restore point's
// end offset.
type decidedBatch struct {
	*oracle.Entry
	log *Log
}

// NewPoints returns the oracle of restore points.
func NewPoints(o *Objects, retainsMs int64) *Points {
	return &Points{Objects: o, retentionMs: retainsMs}
}

// Open reads a restore point with an empty cache.
func (o *Objects) Open(number int64) (*points.Point, error) {
	return points.New(o.store, o.prefix, o.bucket.Keys).Open(context.Background(), o.Root().Store, number)
}

// Published is called when new metadata has been committed. before is the previous metadata image.
func (p *Points) Published(before *image.Image, now record.UnixMillis) {
	was, is := before.Backup(), p.Image.Backup()
	if is.Newest != was.Newest && is.Newest.Number > 0 {
		point := &Point{Stored: is.Newest, storedAt: now}
		if p.run.Reach(mark.PointStored); point.Partial {
			p.run.Reach(mark.PointPartial)
		}
		p.Stored = append(p.Stored, point)
		p.checkPoint(point)
		p.VerifyRetained()
	} else if was.Phase != tier.Idle && (is.Phase == tier.Idle || is.Number != was.Number) {
		p.run.Reach(mark.PointAbandoned)
	}
	if is.Number != was.Number {
		p.atStart = startState{map[stream.ID]record.Offset{}, p.acknowledged, len(p.damages), before}
		for _, l := range p.logs {
			p.atStart.ends[l.ID] = l.End
		}
	} else if was.Phase.Cutting() && is.Phase.Cutting() {
		p.checkLeaders(before)
	}
}

// checkLeaders verifies that no leader changes while a restore point determines the end offsets of the partitions. A
// new transaction coordinator would not be paused. The check is direct because few runs commit a transaction in that
// short time.
func (p *Points) checkLeaders(before *image.Image) {
	for t := range before.Topics() {
		now, ok := p.Image.TopicByID(t.ID)
		for i, was := range t.Partitions {
			if ok && now.Partitions[i].Leader != was.Leader {
				p.run.Broken("B1", fmt.Sprintf("point %d continues although %s-%d changed its leader during the cuts",
					before.Backup().Number, t.Name, i))
			}
		}
	}
}

// VerifyRetained verifies that all objects of the oldest and of the newest retained restore point exist.
func (p *Points) VerifyRetained() {
	oldest := slices.IndexFunc(p.Stored, func(x *Point) bool { return !x.Expired })
	if oldest < 0 || p.deletions == 0 {
		return
	}
	p.deletions = 0
	for _, x := range slices.Compact([]*Point{p.Stored[oldest], p.Stored[len(p.Stored)-1]}) {
		point, err := p.Open(x.Number)
		if err == nil {
			err = point.Verify(context.Background(), point.Streams())
		}
		if err != nil && !p.explains(err) {
			p.run.Broken("O3", fmt.Sprintf("the retained point %d is incomplete: %v", x.Number, err))
		}
	}
}

// CheckRestorable verifies that every batch and every committed offset of the newest restore point can be read (oracle
// B3).
func (p *Points) CheckRestorable() {
	if err := p.ReadNewest(); err != nil {
		p.run.Broken("B3", fmt.Sprintf("point %d cannot be restored, but the cluster reports no damage after a "+
			"verification of all data: %v", p.Stored[len(p.Stored)-1].Number, err))
	}
	p.run.Reach(mark.PointRepaired)
}

// ReadNewest reads every batch and every committed offset of the newest restore point, and returns the first error.
func (p *Points) ReadNewest() error {
	point, err := p.Open(p.Stored[len(p.Stored)-1].Number)
	if err == nil {
		_, err = plan.Build(context.Background(), point, plan.Options{Codec: p.codec})
	}
	for i := 0; err == nil && i < len(point.Streams()); i++ {
		part, _ := point.Partition(point.Streams()[i])
		_, err = p.read(point, point.Streams()[i], &part, nil)
	}
	return err
}

// checkReadError checks the error from reading a restore point that has just been stored. An injected fault may have
// damaged one of its objects, but a complete restore point must not refer to a pack that was already missing or
// truncated when it began.
func (p *Points) checkReadError(x *Point, err error) {
	var m *object.Missing
	x.Records = nil
	if !p.explains(err) || !errors.As(err, &m) {
		p.run.Broken("B1", fmt.Sprintf("point %d cannot be restored: %v", x.Number, err))
		return
	}
	shortened := func(d damage) bool { return d.key == m.Key && d.shortened }
	if !x.Partial && isPack(m.Key) && slices.ContainsFunc(p.damages[:p.atStart.damages], shortened) {
		p.run.Broken("B3", fmt.Sprintf("point %d was stored as complete, but %v", x.Number, err))
	}
}

// packRecorder is a store that records which packs and pack parts are read from it.
type packRecorder struct {
	object.Store
	keys map[string]bool
}

func (r packRecorder) Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error) {
	if isPack(key) {
		r.keys[key] = true
	}
	return r.Store.Get(ctx, key, offset, length, dst)
}

func (p *Points) checkPoint(x *Point) {
	p.newestPacks = map[string]bool{}
	repository := points.New(packRecorder{p.store, p.newestPacks}, p.prefix, p.bucket.Keys)
	point, err := repository.Open(context.Background(), p.Root().Store, x.Number)
	var restorePlan *plan.Plan
	if err == nil {
		p.inPacks[x.Number] = rangesInPacks(point)
		restorePlan, err = plan.Build(context.Background(), point, plan.Options{Codec: p.codec})
	}
	if err != nil {
		p.checkReadError(x, err)
		return
	}
	p.checkSelection(x, restorePlan)
	x.Records = map[stream.ID][]oracle.Record{}
	consistent := !x.Partial
	for i := range restorePlan.Topics {
		t := &restorePlan.Topics[i]
		for _, id := range t.Streams {
			l := p.byID[id]
			if l == nil {
				continue
			}
			part, _ := point.Partition(id)
			if x.Records[id], err = p.read(point, id, &part, t.Restore.Committed); err != nil {
				p.checkReadError(x, err)
				return
			}
			consistent = consistent && l.Losses == 0
			p.checkPartition(x, l, &part, t.Restore.Committed)
		}
	}
	if consistent {
		p.checkOffsets(x, point, restorePlan)
		p.checkTransactions(x, point, restorePlan)
	}
}

// read returns the records that a restore of a partition yields.
func (p *Points) read(point *points.Point, id stream.ID, part *points.Partition,
	committed []record.ProducerID) (list []oracle.Record, err error) {
	for offset := part.LogStart; offset < part.End; {
		var data []byte
		if data, offset, err = point.Read(context.Background(), id, offset, committed); err != nil {
			return nil, err
		}
		for it := record.Batches(data); it.Next(); {
			list = append(list, oracle.Decode(&it.Batch, p.codec)...)
		}
	}
	return slices.DeleteFunc(list, func(r oracle.Record) bool { return r.Offset < part.LogStart }), nil
}

// checkPartition compares what a partition restores with its committed log.
func (p *Points) checkPartition(x *Point, l *Log, part *points.Partition, decided []record.ProducerID) {
	got := x.Records[l.ID]
	if l.Losses > 0 {
		p.checkTruncatedLog(x, l, part)
		return
	}
	if began := p.atStart.ends[l.ID]; part.End < began && !part.Carried || part.End > l.End ||
		part.LogStart > l.Start &&
			!l.Untiered {
		p.fail("B1", l, "point %d has offsets %d to %d, but the log had reached %d when the point began, and has "+
			"offsets %d to %d now", x.Number, part.LogStart, part.End, began, l.Start, l.End)
	}
	var want []oracle.Record
	for _, b := range l.Committed[l.IndexOf(part.LogStart):l.IndexOf(part.End)] {
		restored := b.Outcome == oracle.TxnCommitted
		if b.IsTransactional() && !b.Control() && (b.Outcome == oracle.TxnUndecided || b.EndedAt >= part.End) {
			if restored = slices.Contains(decided, b.ProducerID); restored && !x.Partial {
				x.decided = append(x.decided, decidedBatch{b, l})
				p.run.Reach(mark.PointDecidedOpen)
			}
		}
		for _, r := range b.Content {
			if restored && r.Offset >= part.LogStart {
				want = append(want, r)
			}
		}
	}
	switch {
	case l.compacted && !slices.Equal(oracle.LastValues(got), oracle.LastValues(want)):
		p.fail("B2", l, "point %d restores %v, expected %v as of offset %d", x.Number, oracle.LastValues(got),
			oracle.LastValues(want), part.End)
	case !l.compacted && !slices.Equal(got, want):
		p.fail("B1", l, "point %d restores %v, expected %v", x.Number, got, want)
	}
}

// checkTruncatedLog checks a restore point for a log that has lost committed batches. Each restored record must have
// been appended by some leader. The records before the first loss must be restored, unless compaction or the outcome of
// a transaction may have removed them.
func (p *Points) checkTruncatedLog(x *Point, l *Log, part *points.Partition) {
	p.run.Reach(mark.ExemptForkedLog)
	got, end := x.Records[l.ID], min(part.End, l.IntactBelow)
	for _, b := range l.Committed[:l.IndexOf(end)] {
		if !l.compacted && !b.IsTransactional() && b.BaseOffset >= part.LogStart &&
			!slices.Contains(got, b.Content[0]) {
			p.fail("B1", l, "point %d lacks offset %d, which every leader has had", x.Number, b.BaseOffset)
		}
	}
	for _, r := range got {
		if !slices.ContainsFunc(l.All, func(b *oracle.Entry) bool { return slices.Contains(b.Content, r) }) {
			p.fail("B1", l, "point %d restores %v, which no leader has appended", x.Number, r)
		}
	}
}

// AckedGroup is a consumer group that commits the offset after an acknowledged record, and repeats that offset in the
// commit's metadata.
const AckedGroup = "reader"

// checkOffsets verifies that no restored group offset exceeds the restored end of its log. This shows that the records
// written before an offset commit are restored too.
func (p *Points) checkOffsets(x *Point, point *points.Point, restorePlan *plan.Plan) {
	for _, g := range restorePlan.Groups {
		for _, o := range g.Offsets {
			at := slices.IndexFunc(restorePlan.Topics, func(t plan.Topic) bool { return t.Name == o.Topic })
			part, _ := point.Partition(restorePlan.Topics[at].Streams[o.Partition])
			if n, _ := strconv.ParseInt(o.Metadata, 10, 64); g.ID == AckedGroup &&
				(n > int64(part.End) || n != o.Offset) {
				p.run.Broken("B1", fmt.Sprintf("point %d restores offset %d (committed as %d) for %s-%d, whose log "+
					"ends at %d", x.Number, o.Offset, n, o.Topic, o.Partition, part.End))
			}
		}
	}
}

// CheckDecisions verifies that no restore point includes a transaction that was later aborted.
func (p *Points) CheckDecisions() {
	for _, x := range p.Stored {
		for _, b := range x.decided {
			if b.Outcome == oracle.TxnAborted && !p.exempt(b.log.Forked(), mark.ExemptForkedLog) {
				p.run.Broken("B1", fmt.Sprintf("point %d restores %v, whose transaction was aborted", x.Number,
					b.Content))
			}
		}
	}
}
