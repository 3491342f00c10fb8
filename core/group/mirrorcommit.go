package group

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
)

// checkMirrorCommit rejects a mirror's commit if an offset of the group has changed since the mirror read it. The
// mirror's periodic rounds and a promotion copy offsets concurrently, and the older copy must not win.
func (s *Shard) checkMirrorCommit(q *kmsg.OffsetCommitRequest, topics []*image.Topic) errcode.Code {
	if _, copied := api.Tagged(&q.UnknownTags, api.TagMirrorCommit); !copied {
		return errcode.None
	}
	for i, t := range topics {
		for j := 0; t != nil && j < len(q.Topics[i].Partitions); j++ {
			p, current := &q.Topics[i].Partitions[j], int64(-1)
			if o := s.groups[q.Group].offset(t.Name, p.Partition); o != nil && o.isCommitted(t.ID) {
				current = max(o.offset.offset, -1)
			}
			value, _ := api.Tagged(&p.UnknownTags, api.TagMirrorCommit)
			if expected, n := binary.Varint(value); n <= 0 || expected != current {
				return errcode.FencedStateEpoch
			}
		}
	}
	return errcode.None
}
