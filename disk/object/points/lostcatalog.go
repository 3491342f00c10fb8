package points

import (
	"cmp"
	"context"
	"slices"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/disk/object"
)

// RecoveredPrefix begins the name of a topic that no catalog describes. The topic's ID follows it.
const RecoveredPrefix = "recovered-"

// RecoverCatalog replaces a damaged catalog. It takes each topic's name and configuration from the nearest catalog that
// has the topic, and prefers earlier ones. The other topics get a name with RecoveredPrefix and unlimited retention.
// The result has no users, ACLs, quotas or defaults: another catalog may have some that were deleted on purpose.
func (p *Point) RecoverCatalog(ctx context.Context) (*image.Image, error) {
	l, err := p.listing(ctx)
	if err != nil {
		return nil, err
	}
	at, _ := slices.BinarySearch(l.catalogs, p.Root.PointKey(p.Number))
	keys := slices.Clone(l.catalogs)
	slices.Reverse(keys[:at])
	r := recovery{partitions: map[record.UUID]int{}}
	for _, id := range p.Streams() {
		if r.partitions[id.Topic] == 0 {
			r.unnamed = append(r.unnamed, id.Topic)
		}
		r.partitions[id.Topic] = int(id.Partition) + 1
	}
	for ; len(keys) > 0 && len(r.unnamed) > 0; keys = keys[1:] {
		var img *image.Image
		catalog, _, err := object.Fetch[object.Catalog](ctx, p.reader.Bucket, keys[0])
		if err == nil {
			img, err = replay(catalog)
		}
		if err == nil {
			r.addTopicsFrom(img)
		} else if !IsDamaged(err) {
			return nil, err
		}
	}
	unlimited := "-1"
	for _, id := range r.unnamed {
		name := RecoveredPrefix + id.String()
		r.addTopic(name, id, defaultReplicas)
		for _, key := range []string{"retention.ms", "retention.bytes"} {
			r.records = append(r.records, &image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: name,
				Name: key, Value: &unlimited})
		}
	}
	return image.Empty().Replay(append(r.records, &image.ProducerIDsRecord{NextProducerID: r.nextProducerID}),
		image.Empty().At())
}

// defaultReplicas is the replication factor of a topic that no catalog describes.
const defaultReplicas = 3

type recovery struct {
	partitions     map[record.UUID]int // partition count of each topic in the restore point
	unnamed        []record.UUID
	records        []image.Record
	nextProducerID record.ProducerID
}

// addTopicsFrom adds the topics in r.unnamed that the catalog img describes.
func (r *recovery) addTopicsFrom(img *image.Image) {
	names := map[string]bool{}
	r.nextProducerID = max(r.nextProducerID, img.NextProducerID())
	r.unnamed = slices.DeleteFunc(r.unnamed, func(id record.UUID) bool {
		t, ok := img.TopicByID(id)
		if ok = ok && len(t.Partitions) > 0; ok {
			names[t.Name] = true
			r.addTopic(t.Name, id, cmp.Or(len(t.Partitions[0].Replicas), 1))
		}
		return ok
	})
	for x := range img.Records() {
		if c, ok := x.(*image.ConfigRecord); ok && c.ResourceType == image.ResourceTopic && names[c.ResourceName] {
			r.records = append(r.records, c)
		}
	}
}

func (r *recovery) addTopic(name string, id record.UUID, replicas int) {
	r.records = append(r.records, &image.TopicRecord{Name: name, ID: id})
	for i := range r.partitions[id] {
		r.records = append(r.records, placeholder(id, int32(i), replicas))
	}
}
