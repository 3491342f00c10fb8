package jobs

import (
	"fmt"
	"slices"

	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
)

// A restore point stores the end offset of each partition (its cut), and objects with the records that were not yet
// uploaded as segments (its packs). Later restore points have those records only in segment objects. If such an object
// is lost after the replicas have deleted their local segments, or if the only replica becomes corrupt before the
// upload, the earlier restore point holds the last copy of the records. The check in this file prevents it from
// expiring.

// maxSuccessorLookups limits the search for the next restore point. If none is found, the check covers more offsets
// than necessary, which is safe.
const maxSuccessorLookups = 4

// lastCopyError explains why an expired restore point is not deleted.
type lastCopyError struct {
	point   int64
	stream  stream.ID
	topic   string
	offsets object.Range
	cause   error
}

func (k *lastCopyError) Error() string {
	return fmt.Sprintf("restore point %d does not expire, because it may have the last readable copy of offsets %d "+
		"to %d of %s-%d (%v): run odradek tier verify --read-data; if the offsets stay lost, restore the topic from "+
		"that point, and then run odradek tier release-point %[4]s", k.point, k.offsets.From, k.offsets.To-1, k.topic,
		k.stream.Partition, k.cause)
}

// expiryCheck is one execution of TierCheckExpiry. It keeps its position in the job's result: Point is the restore
// point and Count is the index of the cut.
type expiryCheck struct {
	*task
	objects int // number of objects read
}

// checkExpiry executes TierCheckExpiry. If a request fails after some progress, the job reports the progress instead of
// the error, and the next job repeats the request.
func (t *task) checkExpiry() (err error) {
	x := expiryCheck{task: t}
	t.result.Point, t.result.Count = t.job.Point, t.job.Excess
	for err == nil && t.result.Point < t.job.Purged && !x.reachedJobLimit() {
		err = x.checkCuts()
	}
	if t.result.Point > t.job.Point || t.result.Count > t.job.Excess {
		return nil
	}
	return err
}

func (x *expiryCheck) reachedJobLimit() bool {
	return x.objects >= objectsPerJob || x.result.Bytes >= x.Limits.Bytes(bytesPerJob)
}

// readsContent reports whether the check reads whole objects at its current position. It always does so for the job's
// first cut, because the previous job may have found corrupt content there and reported only its progress.
func (x *expiryCheck) readsContent() bool {
	return x.job.All || x.result.Point == x.job.Point && x.result.Count == x.job.Excess
}

// checkCuts checks the cuts of one restore point, and advances the position.
func (x *expiryCheck) checkCuts() error {
	p, err := x.fetchPoint(x.result.Point)
	if object.IsUnknownKey(err) && x.keepsUndecryptablePoint() {
		return fmt.Errorf("restore point %d does not expire, because it may have the last copy of some records, and "+
			"cannot be checked (%w); if the key is lost, run odradek tier release-lost-key", x.result.Point, err)
	}
	if err = ignoreUnreadable(err); err != nil {
		return err
	}
	successor := new(object.Point)
	if len(p.Cuts) > 0 {
		successor, err = x.successorOf(p.Number)
	}
	for first := true; err == nil && x.result.Count < int64(len(p.Cuts)); first = false {
		if !first && x.reachedJobLimit() {
			return nil
		}
		c := &p.Cuts[x.result.Count]
		if p.Number != x.job.Point || !slices.Contains(x.job.Streams, c.Stream) {
			err = x.checkUploaded(p.Number, c, offsetsLeavingPacks(c, successor.Cut(c.Stream)))
		}
		if err == nil {
			x.result.Count++
		}
	}
	if err == nil {
		x.result.Point, x.result.Count = x.result.Point+1, 0
	}
	return err
}

// keepsUndecryptablePoint reports whether a restore point must be kept if its encryption key is not configured. The
// restore point may be intact, and without its cuts the check cannot determine which segment objects replace its packs.
func (x *expiryCheck) keepsUndecryptablePoint() bool {
	if slices.Contains(x.job.Streams, stream.ID{}) {
		return false
	}
	for topic := range x.job.Image.Topics() {
		for i := range topic.Partitions {
			if pointer := x.job.Image.TierPointer(topic.ID, int32(i)); mayLackLocalCopy(&pointer) {
				return true
			}
		}
	}
	return false
}

// mayLackLocalCopy reports whether the replicas may lack some offsets of a pointer. The replicas of a partition that is
// not tiered keep all records, and repair the backup from them, so they can lack only the offsets that stay damaged.
func mayLackLocalCopy(p *tier.Pointer) bool { return (p.Tiered || p.Damaged > 0) && !p.Empty() }

// fetchPoint bypasses the cache, which would hide the loss of a restore point. If the restore point cannot be read, the
// result has no cuts.
func (x *expiryCheck) fetchPoint(number int64) (*object.Point, error) {
	x.objects++
	p, _, err := object.Fetch[object.Point](x.ctx, x.bucket, x.root.PointKey(number))
	if err != nil {
		return new(object.Point), err
	}
	return p, nil
}

func (x *expiryCheck) successorOf(number int64) (p *object.Point, err error) {
	p, last := new(object.Point), min(number+maxSuccessorLookups, x.job.Backup.Newest.Number)
	for n := number + 1; err == nil && p.Number == 0 && n <= last; n++ {
		p, err = x.fetchPoint(n)
		err = ignoreUnreadable(err)
	}
	return p, err
}

// offsetsLeavingPacks returns the offsets that cut c stores in packs and that the next cut no longer reads from those
// packs.
func offsetsLeavingPacks(c, next *object.PointCut) object.Range {
	r := object.Range{From: max(c.LogStart, c.Pointer.End), To: c.End}
	if next != nil && next.Epoch == c.Epoch && next.Pack.Broker == c.Pack.Broker &&
		earliestPack(next, next.Pack.Point+1) <= c.Pack.Point {
		r.To = min(r.To, max(next.LogStart, next.Pointer.End))
	}
	return r
}

// checkUploaded verifies the segment objects for a range. It checks only the offsets that the partition still retains
// and that the replicas may lack.
func (x *expiryCheck) checkUploaded(point int64, c *object.PointCut, r object.Range) error {
	topic, exists := x.job.Image.TopicByID(c.Stream.Topic)
	pointer := x.job.Image.TierPointer(c.Stream.Topic, c.Stream.Partition)
	r.From, r.To = max(r.From, pointer.LogStart), min(r.To, pointer.End)
	if !exists || !mayLackLocalCopy(&pointer) || r.From >= r.To {
		return nil
	}
	part := x.root.Partition(c.Stream)
	index, err := x.bucket.Index(x.ctx, part, &pointer)
	if err == nil && !pointer.Tiered {
		err, x.objects = index.Intact(r), x.objects+1
	}
	for err == nil && pointer.Tiered && r.From < r.To {
		var e *object.Entry
		if e, err = index.Find(x.ctx, r.From); err == nil {
			err = index.Intact(object.Range{From: r.From, To: min(e.End, r.To)})
		}
		if err == nil {
			err = x.bucket.Check(x.ctx, part, e, x.readsContent())
		}
		if err != nil {
			break
		}
		if r.From, x.objects = e.End, x.objects+1; x.job.All {
			x.result.Bytes += e.Size
		}
	}
	if err != nil {
		return &lastCopyError{point, c.Stream, topic.Name, r, err}
	}
	return nil
}
