package local

import (
	"strings"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/sim/oracle"
)

// checkBatches checks the metadata batches that this node writes as the active controller.
func (c *Checker) checkBatches(s *oracle.Step) {
	for i := range s.Effects.Disk {
		op := &s.Effects.Disk[i]
		if op.Stream != stream.Metadata || op.Kind != contract.DiskAppend || op.Copied || op.Batch.Control() ||
			s.Image == nil {
			continue
		}
		var records []image.Record
		for it := op.Batch.Records(nil, nil); it.Next(); {
			r, _, err := image.ParseRecord(it.Record.Value)
			if err != nil {
				c.fail("records", "the controller wrote a record at offset %d that cannot be parsed: %v",
					op.Batch.BaseOffset, err)
			}
			records = append(records, r)
		}
		c.checkUnflushedMarks(s.Image, records)
	}
}

// checkUnflushedMarks verifies that a change of topic configs marks replicas as unflushed only in the topics that it
// makes durable, compacted or tiered. Each mark starts a new leader epoch, and prevents the replica from becoming
// leader after a power loss.
func (c *Checker) checkUnflushedMarks(img *image.Image, records []image.Record) {
	var durable map[string]bool
	for _, r := range records {
		switch r := r.(type) {
		case *image.ConfigRecord:
			if r.ResourceType != image.ResourceTopic {
				return // a broker's default can affect any topic
			}
			if durable == nil {
				durable = map[string]bool{}
			}
			if r.Name == oracle.FlushMessages && (r.Value == nil || *r.Value == "1") ||
				r.Name == "cleanup.policy" && (r.Value == nil || strings.Contains(*r.Value, "compact")) ||
				r.Name == "remote.storage.enable" && r.Value != nil && *r.Value == "true" {
				durable[r.ResourceName] = true
			}
		case *image.PartitionChangeRecord:
			if t, ok := img.TopicByID(r.TopicID); ok && durable != nil && len(r.Unflushed) > 0 && !durable[t.Name] {
				c.fail("records", "a config change marks the replicas %v of %s-%d as unflushed, but does not make "+
					"that topic durable, compacted or tiered", r.Unflushed, t.Name, r.PartitionID)
			}
		}
	}
}
