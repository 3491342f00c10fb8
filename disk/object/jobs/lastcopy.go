package jobs

import (
	"fmt"
	"slices"

	"odradek/core/stream"
	"odradek/disk/object"
)

// The packs of a point have records that later points have only in segment objects. If such an object is lost after
// the replicas have deleted their segments, the earlier point is the last place from which the records can be restored.

// successorTries bounds the search for the next point. Without a successor, the check only covers more offsets.
const successorTries = 4

// keptPoint explains why an expired point stays.
type keptPoint struct {
	point   int64
	stream  stream.ID
	topic   string
	offsets object.Range
	cause   error
}

func (k *keptPoint) Error() string {
	return fmt.Sprintf("restore point %d does not expire, because it may have the last readable copy of offsets %d "+
		"to %d of %s-%d (%v): run odradek tier verify --read-data; if the offsets stay lost, restore the topic from "+
		"that point, and then add --delete-unknown", k.point, k.offsets.From, k.offsets.To-1, k.topic,
		k.stream.Partition, k.cause)
}

// expiryCheck is one execution of TierCheckExpiry. Its position is in the result.
type expiryCheck struct {
	*task
	objects int // number of objects read
}

// checkExpiry keeps its progress if a request fails. The next job then repeats that request.
func (t *task) checkExpiry() (err error) {
	x := expiryCheck{task: t}
	t.done.Point, t.done.Count = t.job.Point, t.job.Excess
	for err == nil && t.done.Point < t.job.Purged && !x.enough() {
		err = x.checkCuts()
	}
	if t.done.Point > t.job.Point || t.done.Count > t.job.Excess {
		return nil
	}
	return err
}

func (x *expiryCheck) enough() bool {
	return x.objects >= objectsPerJob || x.done.Bytes >= x.Limits.Bytes(bytesPerJob)
}

// readsContent reports whether the check reads whole objects at its position. It always does in its first cut, because
// the previous job may have found corrupt content there, and reported only its progress.
func (x *expiryCheck) readsContent() bool {
	return x.job.All || x.done.Point == x.job.Point && x.done.Count == x.job.Excess
}

// checkCuts advances the position within one point, or to the next point.
func (x *expiryCheck) checkCuts() error {
	p, err := x.fetchPoint(x.done.Point)
	if object.IsUnknownKey(err) && x.keepsKeyless() {
		return fmt.Errorf("restore point %d does not expire, because it may have the last copy of tiered records, and "+
			"cannot be checked (%w); if the key is lost, run odradek tier verify --delete-unknown", x.done.Point, err)
	}
	if err = ignoreUnreadable(err); err != nil {
		return err
	}
	successor := new(object.Point)
	if len(p.Cuts) > 0 {
		successor, err = x.successorOf(p.Number)
	}
	for first := true; err == nil && x.done.Count < int64(len(p.Cuts)); first = false {
		if !first && x.enough() {
			return nil
		}
		c := &p.Cuts[x.done.Count]
		if p.Number != x.job.Point || !slices.Contains(x.job.Streams, c.Stream) {
			err = x.checkUploaded(p.Number, c, leavesPacks(c, successor.Cut(c.Stream)))
		}
		if err == nil {
			x.done.Count++
		}
	}
	if err == nil {
		x.done.Point, x.done.Count = x.done.Point+1, 0
	}
	return err
}

// keepsKeyless reports whether a point must stay if its key is not configured. The point may be intact, and only its
// cuts would tell which segment objects replace its packs.
func (x *expiryCheck) keepsKeyless() bool {
	if slices.Contains(x.job.Streams, stream.ID{}) {
		return false
	}
	for topic := range x.job.Image.Topics() {
		for i := range topic.Partitions {
			if pointer := x.job.Image.TierPointer(topic.ID, int32(i)); pointer.Tiered && !pointer.Empty() {
				return true
			}
		}
	}
	return false
}

// fetchPoint avoids the cache, which would hide that a point is lost. A point that cannot be read has no cuts.
func (x *expiryCheck) fetchPoint(number int64) (*object.Point, error) {
	x.objects++
	p, _, err := object.Fetch[object.Point](x.ctx, x.bucket, x.root.PointKey(number))
	if err != nil {
		return new(object.Point), err
	}
	return p, nil
}

func (x *expiryCheck) successorOf(number int64) (p *object.Point, err error) {
	p, last := new(object.Point), min(number+successorTries, x.job.Backup.Newest.Number)
	for n := number + 1; err == nil && p.Number == 0 && n <= last; n++ {
		p, err = x.fetchPoint(n)
		err = ignoreUnreadable(err)
	}
	return p, err
}

// leavesPacks returns the offsets that a cut has in packs, and that the next cut does not have in the same packs.
func leavesPacks(c, next *object.PointCut) object.Range {
	r := object.Range{From: max(c.LogStart, c.Pointer.End), To: c.End}
	if next != nil && next.Epoch == c.Epoch && next.Pack.Broker == c.Pack.Broker &&
		earliestPack(next, next.Pack.Point+1) <= c.Pack.Point {
		r.To = min(r.To, max(next.LogStart, next.Pointer.End))
	}
	return r
}

// checkUploaded checks the segment objects of those offsets of a range that the partition still has, and that replicas
// may have deleted.
func (x *expiryCheck) checkUploaded(point int64, c *object.PointCut, r object.Range) error {
	topic, exists := x.job.Image.TopicByID(c.Stream.Topic)
	pointer := x.job.Image.TierPointer(c.Stream.Topic, c.Stream.Partition)
	r.From, r.To = max(r.From, pointer.LogStart), min(r.To, pointer.End)
	if !exists || !pointer.Tiered || r.From >= r.To {
		return nil
	}
	part := x.root.Partition(c.Stream)
	index, err := x.bucket.Index(x.ctx, part, &pointer)
	for err == nil && r.From < r.To {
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
			x.done.Bytes += e.Size
		}
	}
	if err != nil {
		return &keptPoint{point, c.Stream, topic.Name, r, err}
	}
	return nil
}
