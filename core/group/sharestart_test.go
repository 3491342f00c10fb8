package group

import (
	"slices"
	"testing"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/share/sharecoordinator"
)

// growAlpha adds a fifth partition to the topic alpha.
func (r *shareFixture) growAlpha() {
	added := &image.PartitionRecord{PartitionID: 4, TopicID: topicID("alpha"), Replicas: nodes(1), Isr: nodes(1),
		Leader: 1}
	img, err := r.in.Image.Replay([]image.Record{added}, image.At{Offset: r.in.Image.Offset() + 1, Epoch: 1})
	if err != nil {
		r.t.Fatal(err)
	}
	r.in.Image = img
}

func (r *shareFixture) joinAlpha() {
	r.beat("a", 0, "alpha")
	r.run(1000)
}

// joinAlphaAndFailOver leaves an initialization unfinished.
func (r *shareFixture) joinAlphaAndFailOver() {
	r.lose = always
	r.joinAlpha()
	r.commits, r.calls, r.lose = nil, nil, never
	r.in.Epoch++
	r.failover()
}

func TestShareStartOffsets(t *testing.T) {
	type step = func(*shareFixture)
	join, interrupted, grow := (*shareFixture).joinAlpha, (*shareFixture).joinAlphaAndFailOver,
		(*shareFixture).growAlpha
	leave := func(r *shareFixture) { r.beat("a", -1) }
	reset := func(r *shareFixture) { r.expect(alterShare(30), errcode.None) }
	deleteOffsets := func(r *shareFixture) { r.expect(deleteAlpha, errcode.None) }
	for _, c := range []struct {
		name  string
		steps []step
		want  []int64 // -1 means that share.auto.offset.reset determines the start offset
	}{
		{"added before the first subscription", []step{grow}, []int64{-1, -1, -1, -1, -1}},
		{"first subscription is retried", []step{interrupted}, []int64{-1, -1, -1, -1}},
		{"added", []step{join, grow}, []int64{-1, -1, -1, -1, 0}},
		{"added while the group is empty", []step{join, leave, grow}, []int64{-1, -1, -1, -1, 0}},
		{"added and retried", []step{join, grow, interrupted}, []int64{-1, -1, -1, -1, 0}},
		{"added during the first subscription", []step{interrupted, grow}, []int64{-1, -1, -1, -1, 0}},
		{"added, then deleted", []step{join, grow, interrupted, leave, deleteOffsets}, []int64{-1, -1, -1, -1, -1}},
		{"omitted from a reset", []step{reset}, []int64{30, 0, 0, 0}},
	} {
		r := newShareFixture(t)
		for _, do := range append(c.steps, join) {
			do(r)
		}
		var got []int64
		for p := range int32(5) {
			if state, ok := r.state.State(sharecoordinator.Key{Group: "g", Topic: topicID("alpha"), Partition: p}); ok {
				got = append(got, state.Start)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the start offsets are %v, want %v", c.name, got, c.want)
		}
	}
}
