package image

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/coder"
	"odradek/core/record"
	"odradek/core/stream"
)

// The bounds of deletion are tagged fields, which Apache Kafka and earlier releases ignore (design record 143).

const (
	// DeletionMarker is the feature with which a node registers if it deletes only within committed bounds, and by the
	// cluster's retention defaults. It is never finalized.
	DeletionMarker = "odradek.deletion"
	// MaxBoundsPerRecord limits the partitions of one record, and of one request.
	MaxBoundsPerRecord = 1000

	// boundsTag is a field of AlterPartition that holds a NoOpRecord with proposals.
	boundsTag = 10_143
)

// PartitionBounds replaces the bounds of one partition.
type PartitionBounds struct {
	ID    stream.ID
	Epoch record.Epoch // the leader epoch of the proposal; 0 in a snapshot
	stream.Bounds
}

// boundsState is the part of a metadata image that limits deletion. It is empty unless CommitsBounds is true.
type boundsState struct {
	partitions table[partitionKey, stream.Bounds]
	// born holds the topics that were created with bounds. Their partitions have the zero value without an entry.
	born table[uuidKey, struct{}]
}

// CommitsBounds reports whether all registered nodes delete only within committed bounds. Otherwise each leader decides
// alone, as in Apache Kafka.
func (img *Image) CommitsBounds() bool {
	for b := range img.Brokers() {
		if !Offers(b.Features, DeletionMarker) {
			return false
		}
	}
	for c := range img.Controllers() {
		if !Offers(c.Features, DeletionMarker) {
			return false
		}
	}
	return img.controllers.n > 0 // with an early metadata.version, controllers do not register
}

// Bounds returns the committed bounds of a partition. Without any, found is false and Start is NoOffset.
func (img *Image) Bounds(id stream.ID) (b stream.Bounds, found bool) {
	if b, found = lookup(&img.bounds.partitions, partitionKey{uuidKey(id.Topic), id.Partition}); found {
		return b, true
	}
	if img.IsBornBounded(id.Topic) {
		return stream.Bounds{}, true
	}
	return stream.Bounds{Start: record.NoOffset}, false
}

// MayHaveBounds reports whether a partition may have the given bounds. A tiered partition has its log start in its
// pointer, so its bounds only list arrivals. A partition that is being restored has none.
func (img *Image) MayHaveBounds(id stream.ID, b stream.Bounds) bool {
	if img.TierPointer(id.Topic, id.Partition).Tiered {
		return b.Start == record.NoOffset && img.Restoring(id.Topic) == nil
	}
	return b.Start >= 0 && img.Restoring(id.Topic) == nil
}

// IsBornBounded reports whether no node without committed bounds has been registered since a topic was created.
func (img *Image) IsBornBounded(topic record.UUID) bool {
	_, ok := lookup(&img.bounds.born, uuidKey(topic))
	return ok
}

func (d *Draft) replayBounds(list []PartitionBounds) error {
	for _, p := range list {
		t, found := lookup(&d.img.topicIDs, uuidKey(p.ID.Topic))
		if !found || p.ID.Partition < 0 || int(p.ID.Partition) >= len(t.Partitions) {
			return inconsistent("no topic with ID %s and partition %d exists", p.ID.Topic, p.ID.Partition)
		}
		put(&d.img.bounds.partitions, &d.own.bounds, partitionKey{uuidKey(t.ID), p.ID.Partition}, p.Bounds)
	}
	return nil
}

// checkBoundsMarker forgets all bounds when a node registers that may delete beyond them.
func (d *Draft) checkBoundsMarker(features []FeatureRange) {
	if !Offers(features, DeletionMarker) {
		d.img.bounds, d.own.bounds, d.own.born = boundsState{}, owner{}, owner{}
	}
}

// suspendBounds lets tiered storage or a restore move the start of a partition's local logs.
func (d *Draft) suspendBounds(id stream.ID) {
	if b, _ := d.img.Bounds(id); b.Start != record.NoOffset {
		put(&d.img.bounds.partitions, &d.own.bounds, partitionKey{uuidKey(id.Topic), id.Partition}, b.OnlyArrivals())
	}
}

func (d *Draft) removeBounds(t *Topic) {
	remove(&d.img.bounds.born, &d.own.born, uuidKey(t.ID))
	for i := 0; i < len(t.Partitions) && d.img.bounds.partitions.n > 0; i++ {
		remove(&d.img.bounds.partitions, &d.own.bounds, partitionKey{uuidKey(t.ID), int32(i)})
	}
}

// boundsRecords yields the snapshot records of the partitions' bounds.
func (img *Image) boundsRecords(yield func(Record) bool) bool {
	r := &NoOpRecord{}
	for k, b := range entriesOf(&img.bounds.partitions) {
		id := stream.ID{Topic: record.UUID(k.topic), Partition: k.partition}
		r.Bounds = append(r.Bounds, PartitionBounds{ID: id, Bounds: b})
		if len(r.Bounds) == MaxBoundsPerRecord {
			if !yield(r) {
				return false
			}
			r = &NoOpRecord{}
		}
	}
	return len(r.Bounds) == 0 || yield(r)
}

func codeBounds(c *coder.Coder, p *PartitionBounds) {
	c.UUID(&p.ID.Topic)
	coder.Int32(c, &p.ID.Partition)
	coder.Int32(c, &p.Epoch)
	coder.Int64(c, &p.Start)
	coder.Int64(c, &p.Tombstones)
	coder.Int64(c, &p.Surveyed)
	coder.Array(c, &p.Late, 24, func(c *coder.Coder, a *stream.Arrival) {
		coder.Int64(c, &a.From)
		coder.Int64(c, &a.To)
		coder.Int64(c, &a.At)
	})
	c.End()
}

// ProposeBounds adds a leader's proposals to a request.
func ProposeBounds(req *kmsg.AlterPartitionRequest, list []PartitionBounds) {
	value, err := AppendRecord(nil, &NoOpRecord{Bounds: list}, 0)
	if err != nil {
		panic("invariant: cannot encode the bounds of deletion: " + err.Error())
	}
	req.UnknownTags.Set(boundsTag, value)
}

// ProposedBounds returns the proposals of a request, if it has any.
func ProposedBounds(req *kmsg.AlterPartitionRequest) (list []PartitionBounds, err error) {
	req.UnknownTags.Each(func(tag uint32, value []byte) {
		if tag != boundsTag {
			return
		}
		r, _, parsing := ParseRecord(value)
		if noOp, ok := r.(*NoOpRecord); ok && parsing == nil && len(noOp.Bounds) <= MaxBoundsPerRecord {
			list = noOp.Bounds
		} else {
			err = errors.Join(fmt.Errorf("the field %d is not a list of bounds", tag), parsing)
		}
	})
	return list, err
}
