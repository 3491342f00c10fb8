package image

import (
	"iter"
	"slices"

	"odradek/core/base/coder"
	"odradek/core/mirror"
	"odradek/core/record"
)

// These are the record types of cluster mirroring. Apache Kafka and earlier releases halt when they read one, so a
// controller writes them only while mirror.Feature is finalized.
const (
	TypeMirror Type = 10_100 + iota
	TypeMirrorPoint
	TypeMirrorTopic
)

// mirrorKinds describes the record types from TypeMirror on, in the same way as kinds.
var mirrorKinds = [...]kind{
	{"Mirror", 0, func() Record { return &MirrorRecord{} }},
	{"MirrorPoint", 0, func() Record { return &MirrorPointRecord{} }},
	{"MirrorTopic", 0, func() Record { return &MirrorTopicRecord{} }},
}

// MirrorRecord creates, replaces or removes a mirror. Removing a mirror changes its topics to the state Released.
type MirrorRecord struct {
	Mirror mirror.Mirror
	Remove bool
}

// Type returns TypeMirror.
func (*MirrorRecord) Type() Type { return TypeMirror }

func (r *MirrorRecord) code(c *coder.Coder, _ int16) {
	mirror.CodeMirror(c, &r.Mirror)
	c.Bool(&r.Remove)
	c.End()
}

// MirrorPointRecord replaces the recovery point of a mirror. It is separate from MirrorRecord and small, because one is
// written after every sync round.
type MirrorPointRecord struct {
	Name  string
	Point mirror.Point
}

// Type returns TypeMirrorPoint.
func (*MirrorPointRecord) Type() Type { return TypeMirrorPoint }

func (r *MirrorPointRecord) code(c *coder.Coder, _ int16) {
	c.String(&r.Name)
	mirror.CodePoint(c, &r.Point)
	c.End()
}

// MirrorTopicRecord replaces the mirror state of a topic.
type MirrorTopicRecord struct {
	TopicID record.UUID
	Topic   mirror.Topic
}

// Type returns TypeMirrorTopic.
func (*MirrorTopicRecord) Type() Type { return TypeMirrorTopic }

func (r *MirrorTopicRecord) code(c *coder.Coder, _ int16) {
	c.UUID(&r.TopicID)
	mirror.CodeTopic(c, &r.Topic)
	c.End()
}

// mirrorState is the part of a metadata image that describes mirrors. It is the zero value in a cluster that has never
// had a mirror.
type mirrorState struct {
	mirrors table[nameKey, *mirror.Mirror]
	topics  table[uuidKey, *mirror.Topic]
}

// Mirror returns a mirror, or nil. The caller must not modify it.
func (img *Image) Mirror(name string) *mirror.Mirror {
	m, _ := lookup(&img.mirror.mirrors, nameKey(name))
	return m
}

// Mirrors yields the mirrors, in a fixed order.
func (img *Image) Mirrors() iter.Seq[*mirror.Mirror] { return values(&img.mirror.mirrors) }

// MirrorCount returns the number of mirrors.
func (img *Image) MirrorCount() int { return img.mirror.mirrors.n }

// Mirrored returns the mirror state of a topic, or nil. The caller must not modify it.
func (img *Image) Mirrored(topic record.UUID) *mirror.Topic {
	if img.mirror.topics.n == 0 {
		return nil
	}
	t, _ := lookup(&img.mirror.topics, uuidKey(topic))
	return t
}

// MirroredTopics yields the topics of a mirror in a fixed order, or the released topics for an empty name.
func (img *Image) MirroredTopics(name string) iter.Seq2[*Topic, *mirror.Topic] {
	return func(yield func(*Topic, *mirror.Topic) bool) {
		for id, state := range entriesOf(&img.mirror.topics) {
			if t, _ := lookup(&img.topicIDs, id); state.Mirror == name && !yield(t, state) {
				return
			}
		}
	}
}

func (img *Image) mirrorRecords(yield func(Record) bool) bool {
	for m := range img.Mirrors() {
		if !yield(&MirrorRecord{Mirror: *m}) {
			return false
		}
	}
	for id, t := range entriesOf(&img.mirror.topics) {
		if !yield(&MirrorTopicRecord{record.UUID(id), *t}) {
			return false
		}
	}
	return true
}

// replayMirror applies a record of cluster mirroring, and passes any other record to replayTier.
func (d *Draft) replayMirror(r Record) error {
	s := &d.img.mirror
	switch r := r.(type) {
	case *MirrorRecord:
		if r.Remove {
			d.removeMirror(r.Mirror.Name)
		} else {
			put(&s.mirrors, &d.own.mirrors, nameKey(r.Mirror.Name), &r.Mirror)
		}
	case *MirrorPointRecord:
		old := d.img.Mirror(r.Name)
		if old == nil {
			return inconsistent("no mirror named %q exists", r.Name)
		}
		next := *old
		next.Point = r.Point
		put(&s.mirrors, &d.own.mirrors, nameKey(r.Name), &next)
	case *MirrorTopicRecord:
		if _, found := lookup(&d.img.topicIDs, uuidKey(r.TopicID)); !found {
			return inconsistent("no topic with ID %s exists", r.TopicID)
		}
		if r.Topic.Mirror != "" && d.img.Mirror(r.Topic.Mirror) == nil {
			return inconsistent("no mirror named %q exists", r.Topic.Mirror)
		}
		if d.img.Mirrored(r.TopicID).ReadOnly() != r.Topic.ReadOnly() {
			d.abandonRestorePoint() // restore points skip read-only topics
		}
		d.setMirrored(uuidKey(r.TopicID), &r.Topic)
	default:
		return d.replayTier(r)
	}
	return nil
}

// checkLowestProducerFeature clears KeepsLowestProducer of all mirrors if a broker registers without the feature. The
// controller cannot do that with a record, because it may run an earlier release too. Such a release omits the field
// from its snapshots, which has the same effect.
func (d *Draft) checkLowestProducerFeature(r *RegisterBrokerRecord) {
	if d.img.MirrorCount() == 0 || Offers(r.Features, mirror.LowestProducerFeature) {
		return
	}
	for _, m := range slices.Collect(d.img.Mirrors()) {
		next := *m
		next.KeepsLowestProducer = false
		put(&d.img.mirror.mirrors, &d.own.mirrors, nameKey(m.Name), &next)
	}
}

func (d *Draft) setMirrored(id uuidKey, t *mirror.Topic) {
	if t.State == mirror.Released && len(t.Partitions) == 0 {
		remove(&d.img.mirror.topics, &d.own.mirrored, id)
	} else {
		put(&d.img.mirror.topics, &d.own.mirrored, id, t)
	}
}

// removeMirrored removes the mirror state of a deleted topic. If the topic was promoted, the mirror retires its name.
// Otherwise the next round would create the topic again as a read-only copy of the source's outdated records.
func (d *Draft) removeMirrored(t *Topic) {
	state := d.img.Mirrored(t.ID)
	remove(&d.img.mirror.topics, &d.own.mirrored, uuidKey(t.ID))
	if state == nil || state.State != mirror.Promoted {
		return
	}
	m := *d.img.Mirror(state.Mirror)
	at, _ := slices.BinarySearch(m.Retired, t.Name)
	m.Retired = slices.Concat(m.Retired[:at], []string{t.Name}, m.Retired[at:])
	put(&d.img.mirror.mirrors, &d.own.mirrors, nameKey(m.Name), &m)
}

func (d *Draft) removeMirror(name string) {
	var released []pair[uuidKey, *mirror.Topic]
	for t, state := range d.img.MirroredTopics(name) {
		released = append(released, pair[uuidKey, *mirror.Topic]{uuidKey(t.ID), &mirror.Topic{
			PromotedAt: state.PromotedAt,
			Generation: state.Generation, Partitions: state.Partitions}})
	}
	for _, p := range released {
		d.setMirrored(p.key, p.value)
	}
	remove(&d.img.mirror.mirrors, &d.own.mirrors, nameKey(name))
}

// EndsOwnRecords reports whether a record disables tiered storage or mirroring by lowering the feature to 0. These are
// the features whose records only Odradek can read.
func EndsOwnRecords(r Record) bool {
	f, ok := r.(*FeatureLevelRecord)
	return EndsTier(r) || ok && f.Name == mirror.Feature && f.Level == 0
}
