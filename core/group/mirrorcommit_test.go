package group

import (
	"encoding/binary"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
)

func (b *broker) copyOffset(expected, offset int64) errcode.Code {
	return b.code(b.send(with(commit("g", "", -1, "alpha", 0, offset), func(q *kmsg.OffsetCommitRequest) {
		q.UnknownTags.Set(api.TagMirrorCommit, nil)
		q.UnknownTags.Set(mirror.TagOrigin, nil)
		tags := &q.Topics[0].Partitions[0].UnknownTags
		tags.Set(api.TagMirrorCommit, binary.AppendVarint(nil, expected))
		mirror.Copied.AddTo(tags)
	})))
}

// mirroredImage returns the broker's image with a mirror of the topic alpha and the given groups.
func (b *broker) mirroredImage(t *testing.T, groups ...string) *image.Image {
	img, err := b.in.Image.Replay([]image.Record{
		&image.MirrorRecord{Mirror: mirror.Mirror{Name: "m", Spec: mirror.Spec{Groups: groups}}},
		&image.MirrorTopicRecord{TopicID: topicID("alpha"), Topic: mirror.Topic{Mirror: "m", State: mirror.Copying}},
	}, image.At{Offset: 99, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	return img
}

func TestOffsetOfAMovedGroupOutlivesItsRetention(t *testing.T) {
	b := newBroker(t, Defaults())
	b.in.Image = b.mirroredImage(t, "g")
	b.send(commit("g", "", -1, "alpha", 0, 9))
	b.send(commit("unselected", "", -1, "alpha", 0, 9))
	b.advance(2 * week)
	if moved, other := b.committed("g", "alpha", 0), b.committed("unselected", "alpha", 0); moved != 9 || other != -1 {
		t.Errorf("the moved group has offset %d, and the unselected one %d", moved, other)
	}
	promoted, err := b.in.Image.Replay([]image.Record{
		&image.MirrorTopicRecord{TopicID: topicID("alpha"), Topic: mirror.Topic{Mirror: "m", State: mirror.Promoted,
			PromotedAt: b.in.Wall, Partitions: make([]mirror.Partition, 1)}},
	}, image.At{Offset: 100, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	b.in.Image = promoted
	b.advance(week - 1000)
	if got := b.committed("g", "alpha", 0); got != 9 {
		t.Errorf("the offset is %d before the retention time has passed since the promotion", got)
	}
	b.advance(week / 7)
	if got := b.committed("g", "alpha", 0); got != -1 {
		t.Errorf("the offset is still %d after the promotion", got)
	}
}

func TestRetentionOfACopiedOffsetStartsAtThePromotion(t *testing.T) {
	for _, hadMembers := range []bool{false, true} {
		b := newBroker(t, Defaults())
		if hadMembers {
			b.send(leave("g", b.stableGroup("g", 1)[0]))
		}
		writable, readOnly := b.in.Image, b.mirroredImage(t)
		b.copyOffset(-1, 5)
		for i, step := range []struct {
			image    *image.Image
			ms, want int64
		}{{readOnly, 2 * week, 5}, {writable, week - 1000, 5}, {writable, week / 7, -1}} {
			b.in.Image = step.image
			b.failover()
			b.advance(step.ms)
			if got := b.committed("g", "alpha", 0); got != step.want {
				t.Errorf("members %t, step %d: the offset is %d, want %d", hadMembers, i, got, step.want)
			}
		}
	}
}

func TestMirrorDeletesOnlyItsCopies(t *testing.T) {
	b := newBroker(t, Defaults())
	b.copyOffset(-1, 5)
	if code := b.copyOffset(5, -1); code != errcode.None || b.shard.groups["g"] != nil {
		t.Errorf("deleting a copy returned %v, and left %+v", code, b.shard.groups["g"])
	}
	b.copyOffset(-1, 5)
	b.send(commit("g", "", -1, "alpha", 0, 5))
	if code := b.copyOffset(5, -1); code != errcode.FencedStateEpoch || b.committed("g", "alpha", 0) != 5 {
		t.Errorf("deleting a client's offset returned %v", code)
	}
}
