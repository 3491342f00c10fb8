package oracle

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
)

// epochSettings lists the metadata records that change a topic property which can start a new leader epoch. The oracle
// needs the records, because comparing two metadata images does not reveal a change that was reverted between them.
type epochSettings []epochSetting

type epochSetting struct {
	offset     record.Offset
	topic, key string
}

// recordBatch adds the relevant records of a batch that the active controller appends. The batch may never be
// committed.
func (s *epochSettings) recordBatch(b *record.Batch) {
	for it := b.Records(nil, nil); !b.Control() && it.Next(); {
		parsed, _, _ := image.ParseRecord(it.Record.Value)
		c, ok := parsed.(*image.ConfigRecord)
		if ok && c.ResourceType == image.ResourceTopic &&
			(c.Name == FlushMessages || c.Name == "remote.storage.enable" || c.Name == "cleanup.policy") {
			*s = append(*s, epochSetting{b.BaseOffset + record.Offset(it.Record.OffsetDelta), c.ResourceName, c.Name})
		}
	}
}

// toggled reports whether one of a topic's properties was set more than once in the offset range (after, last].
func (s epochSettings) toggled(topic string, after, last record.Offset) bool {
	var keys []string
	for _, x := range s {
		if x.topic != topic || x.offset <= after || x.offset > last {
			continue
		}
		if slices.Contains(keys, x.key) {
			return true
		}
		keys = append(keys, x.key)
	}
	return false
}
