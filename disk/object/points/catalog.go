package points

import (
	"context"
	"crypto/sha256"
	"fmt"

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
)

// Catalog returns the point's metadata: its topics, the configurations of these topics, of groups and of client
// metrics, the cluster-wide broker defaults, SCRAM users, ACLs, quotas and the next producer ID. A partition has only
// Replicas, which are placeholders whose number is the replication factor.
func (p *Point) Catalog(ctx context.Context) (*image.Image, error) {
	key := p.Root.CatalogKey(p.content.CatalogRef())
	catalog, err := object.Load[object.Catalog](ctx, p.reader.Bucket, key)
	if err == nil && sha256.Sum256(object.Encode(catalog)) != p.content.Catalog {
		err = &object.Missing{Key: key, Err: object.Corrupt("it is not the catalog that the point names")}
	}
	var img *image.Image
	if err == nil {
		img, err = replay(catalog)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the catalog of restore point %d: %w", p.Number, err)
	}
	return img, nil
}

func replay(catalog *object.Catalog) (*image.Image, error) {
	draft := image.Empty().Draft()
	for _, value := range catalog.Records {
		r, _, err := image.ParseRecord(value)
		if err == nil {
			err = draft.Replay(r)
		}
		if err != nil {
			return nil, err
		}
	}
	return draft.Freeze(image.Empty().At())
}

// NewCatalog returns the catalog of a metadata image, with the topics of the given partitions. It omits everything that
// changes with leaders and brokers.
func NewCatalog(img *image.Image, streams []stream.ID) (*object.Catalog, error) {
	included := map[record.UUID]bool{}
	for _, id := range streams {
		included[id.Topic] = true
	}
	catalog, level := new(object.Catalog), img.Feature(image.MetadataVersion)
	for r := range img.Records() {
		if r = catalogRecord(img, r, included); r == nil {
			continue
		}
		value, err := image.AppendRecord(nil, r, image.VersionFor(r, level))
		if err != nil {
			return nil, err
		}
		catalog.Records = append(catalog.Records, value)
	}
	return catalog, nil
}

// catalogRecord returns the form in which a catalog stores a metadata record, or nil if the catalog omits it.
func catalogRecord(img *image.Image, r image.Record, included map[record.UUID]bool) image.Record {
	keep := false
	switch r := r.(type) {
	case *image.TopicRecord:
		keep = included[r.ID]
	case *image.PartitionRecord:
		if included[r.TopicID] {
			return placeholder(r.TopicID, r.PartitionID, max(1, len(r.Replicas)-len(r.AddingReplicas)))
		}
	case *image.ConfigRecord:
		keep = r.ResourceType != image.ResourceBroker || r.ResourceName == ""
		if r.ResourceType == image.ResourceTopic {
			topic, ok := img.Topic(r.ResourceName)
			keep = ok && included[topic.ID]
		}
	case *image.ClientQuotaRecord, *image.ProducerIDsRecord, *image.AccessControlEntryRecord,
		*image.UserScramCredentialRecord:
		keep = true
	}
	if !keep {
		return nil
	}
	return r
}

// placeholder returns a partition that has only a replication factor.
func placeholder(topic record.UUID, partition int32, replicas int) *image.PartitionRecord {
	r := &image.PartitionRecord{TopicID: topic, PartitionID: partition, Leader: record.NoNode}
	for i := range replicas {
		r.Replicas = append(r.Replicas, record.NodeID(i))
	}
	return r
}
