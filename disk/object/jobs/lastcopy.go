package jobs

import (
	"fmt"
	"slices"

	"odradek/core/stream"
	"odradek/disk/object"
)

// The packs of a point have records that later points have only in segment objects. If such an object is lost after
// the replicas have deleted their segments, the earlier point is the last place from which the records can be restored.

// keptPoint is why an expired point stays.
type keptPoint struct {
	point   int64
	stream  stream.ID
	topic   string
	offsets object.Range
	cause   error
}

func (k *keptPoint) Error() string {
	return fmt.Sprintf("restore point %d does not expire, because it may have the last copy of offsets %d to %d of "+
		"%s-%d (%v): run odradek tier verify --read-data; if the offsets stay lost, restore the topic from that "+
		"point, and then add --delete-unknown", k.point, k.offsets.From, k.offsets.To-1, k.topic, k.stream.Partition,
		k.cause)
}

// checkSuccessor returns a keptPoint if a point has records of a tiered topic that neither the next point's packs nor
// intact segment objects have. It therefore reads the footer of each segment object about once. next may be 0.
func (t *task) checkSuccessor(number, next int64) error {
	p, err := t.fetchPoint(number)
	if p == nil {
		return err
	}
	successor, err := t.fetchPoint(next)
	if successor == nil {
		successor = new(object.Point)
	}
	for i := 0; err == nil && i < len(p.Cuts); i++ {
		c := &p.Cuts[i]
		if !slices.Contains(t.job.Streams, c.Stream) {
			err = t.checkUploaded(number, c, leavesPacks(c, successor.Cut(c.Stream)))
		}
	}
	return err
}

// fetchPoint is loadPoint without the cache, which would hide that a point is lost.
func (t *task) fetchPoint(number int64) (*object.Point, error) {
	t.bucket.Cache.Forget(t.root.PointKey(number))
	return t.loadPoint(number)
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
func (t *task) checkUploaded(point int64, c *object.PointCut, r object.Range) error {
	topic, exists := t.job.Image.TopicByID(c.Stream.Topic)
	pointer := t.job.Image.TierPointer(c.Stream.Topic, c.Stream.Partition)
	r.From, r.To = max(r.From, pointer.LogStart), min(r.To, pointer.End)
	if !exists || !pointer.Tiered || r.From >= r.To {
		return nil
	}
	part := t.root.Partition(c.Stream)
	index, err := t.bucket.Index(t.ctx, part, &pointer)
	for err == nil && r.From < r.To {
		var e *object.Entry
		if e, err = index.Find(t.ctx, r.From); err == nil {
			err = index.Intact(object.Range{From: r.From, To: min(e.End, r.To)})
		}
		if err == nil {
			err = t.bucket.Check(t.ctx, part, e, false)
		}
		if err == nil {
			r.From = e.End
		}
	}
	if unreadable(err) {
		return &keptPoint{point, c.Stream, topic.Name, r, err}
	}
	return err
}
