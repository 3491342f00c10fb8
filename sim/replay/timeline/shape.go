package timeline

import (
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
)

// Shape describes the recorded cluster and its workload, so that a simulation can resemble it.
type Shape struct {
	Image     *image.Image // the newest metadata
	Voters    []record.NodeID
	Producers map[string]*Producers // keyed by topic
}

// Producers summarizes the writes to a topic.
type Producers struct {
	Batches    int
	Durable    bool
	MinInsync  int32
	Acks       map[int16]bool
	Idempotent bool
	Plain      bool // some batches were not idempotent
	Codec      record.CodecID
}

func newShape() Shape { return Shape{Image: image.Empty(), Producers: map[string]*Producers{}} }

func (s *Shape) published(img *image.Image) {
	if img.Offset() > s.Image.Offset() {
		s.Image = img
	}
}

func (s *Shape) watch(r *reader) {
	c, ev := r.player.Core, r.player.Step.Event
	if r.player.Effects.Publish != nil {
		s.Voters = c.VoterIDs()
	}
	if ev.Kind != contract.EvRequest || ev.Request.Produce == nil {
		return
	}
	for i := range ev.Request.Produce.Partitions {
		given := &ev.Request.Produce.Partitions[i]
		state, ok := c.Look(stream.ID{Topic: given.TopicID, Partition: given.Partition})
		if !ok || given.Err != 0 {
			continue
		}
		p := s.Producers[given.Topic]
		if p == nil {
			p = &Producers{Acks: map[int16]bool{}}
			s.Producers[given.Topic] = p
		}
		p.Batches, p.Durable, p.MinInsync = p.Batches+1, state.Syncs, state.MinInsync
		p.Acks[ev.Request.Produce.Acks], p.Codec = true, given.Batch.Attributes.Codec()
		p.Idempotent, p.Plain = p.Idempotent || given.Batch.Idempotent(), p.Plain || !given.Batch.Idempotent()
	}
}
