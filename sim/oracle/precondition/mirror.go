package precondition

import (
	"slices"

	"odradek/core/image"
	"odradek/core/mirror"
)

func setMirror(d *decision, r *image.MirrorRecord) {
	d.requireLevel(mirror.Feature, 1)
	old := d.before.Mirror(r.Mirror.Name)
	switch {
	case r.Remove:
		d.require(old != nil, "the mirror exists")
	case old == nil:
		d.require(d.before.MirrorCount() < mirror.MaxMirrors, "the number of mirrors is limited")
		d.require(r.Mirror.Point == mirror.Point{}, "a new mirror has no recovery point")
	default:
		d.require(old.Generation == r.Mirror.Generation && old.Source == r.Mirror.Source,
			"a mirror keeps its generation and its source")
	}
}

func setMirrorPoint(d *decision, r *image.MirrorPointRecord) {
	if m := d.before.Mirror(r.Name); d.require(m != nil, "the mirror exists") {
		d.require(r.Point.Sequence == m.Point.Sequence+1, "recovery points are numbered in order")
		d.require(r.Point.Covers <= d.offset, "a recovery point covers no later topic")
	}
}

// nextStates lists the states to which a mirrored topic can change. A topic without a state is Released.
var nextStates = map[mirror.State][]mirror.State{
	mirror.Released:  {mirror.Copying, mirror.Conflict},
	mirror.Conflict:  {mirror.Released, mirror.Stopped},
	mirror.Copying:   {mirror.Stopped, mirror.Promoting},
	mirror.Stopped:   {mirror.Copying, mirror.Promoting},
	mirror.Promoting: {mirror.Promoted},
}

func setMirrorTopic(d *decision, r *image.MirrorTopicRecord) {
	d.requireLevel(mirror.Feature, 1)
	was, is := d.before.Mirrored(r.TopicID), &r.Topic
	if was == nil {
		was = &mirror.Topic{}
	}
	d.require((is.Mirror == "") == (is.State == mirror.Released), "exactly a released topic has no mirror")
	d.require(is.Generation >= was.Generation, "generations do not decrease")
	if is.State == was.State {
		return
	}
	d.require(slices.Contains(nextStates[was.State], is.State), "a %s topic cannot become %s", was.State, is.State)
	d.require(is.Generation > was.Generation || is.State == mirror.Released, "a new state starts a generation")
	_, existed := d.start.TopicByID(r.TopicID)
	d.require(was.State != mirror.Released || existed == (is.State == mirror.Conflict),
		"a mirror copies only into a topic that it creates")
	t, _ := d.before.TopicByID(r.TopicID)
	for i := range int32(len(t.Partitions)) {
		d.require(is.State != mirror.Promoted || is.Partition(i).Seal != mirror.Seal{},
			"the leader of partition %d has sealed it before clients can write", i)
	}
}
