package oracle

import (
	"slices"

	"odradek/core/image"
	"odradek/core/record"
)

// epochSettings has the metadata records that change a topic property which can start a new leader epoch. Two images
// do not show a change that was reversed between them.
type epochSettings []epochSetting

type epochSetting struct {
	offset     record.Offset
	topic, key string
}

// note takes a batch that a controller appends as the leader. The batch may never be committed.
func (s *epochSettings) note(b *record.Batch) {
	for it := b.Records(nil, nil); !b.Control() && it.Next(); {
		parsed, _, _ := image.ParseRecord(it.Record.Value)
		c, ok := parsed.(*image.ConfigRecord)
		if ok && c.ResourceType == image.ResourceTopic &&
			(c.Name == FlushMessages || c.Name == "remote.storage.enable" || c.Name == "cleanup.policy") {
			*s = append(*s, epochSetting{b.BaseOffset + record.Offset(it.Record.OffsetDelta), c.ResourceName, c.Name})
		}
	}
}

// toggled reports whether one of a topic's properties was set more than once after one offset, and up to another.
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
