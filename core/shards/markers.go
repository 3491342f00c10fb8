package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/record"
)

// shardEvent is news for a coordinator: a write of its own is committed, or a call is answered. It
// comes in the slices of a Step, since anything may move a high watermark.
type shardEvent struct {
	of        *Shard
	committed uint64 // of Write.Notify; 0: a call is answered
	call      uint64
	answer    kmsg.Response
}

func (h *Host) DeliverShardEvents(n int) {
	if h.Stop != env.Serving { // nothing is appended any more: the next coordinator goes on
		h.events = nil
	}
	for ; n > 0 && len(h.events) > 0; n-- {
		news := h.events[0]
		if h.events = h.events[1:]; len(h.events) == 0 {
			h.events = nil
		}
		if news.of.ended {
			continue
		}
		h.callShard(news.of, func(in *coordinator.In, out *coordinator.Out) {
			if news.committed != 0 {
				news.of.Machine.Committed(in, news.committed, out)
			} else {
				news.of.Machine.Answered(in, news.call, news.answer, out)
			}
		})
	}
}

// markerOut is a marker on its way from a coordinator to the leader of a partition.
type markerOut struct {
	of     *Shard
	call   uint64
	marker kmsg.WriteTxnMarkersRequestMarker
}

// sendMarker sends what a coordinator of transactions has to say to a partition's leader. Without
// one there is no answer, and the coordinator tries again.
func (h *Host) sendMarker(s *Shard, call *coordinator.Call) {
	leader, ok := h.ReachableLeader(call.Topic, call.Partition)
	if !ok {
		h.events = append(h.events, shardEvent{of: s, call: call.ID})
		return
	}
	m := &markerOut{s, call.ID, call.Body.(*kmsg.WriteTxnMarkersRequest).Markers[0]}
	h.markersOut.Add(leader, m)
}

// SendMarkers sends the markers of this Step.
func (h *Host) SendMarkers() {
	if len(h.markersOut.Called) == 0 {
		return // most Steps: they allocate nothing for it
	}
	env.SendBundles(h.Env, &h.markersOut, h.howToMark())
}

func (h *Host) howToMark() *env.Bundled[*markerOut] {
	return &env.Bundled[*markerOut]{Kind: env.CallMarkers, Lane: contract.LaneMarkers, Pack: packMarkers,
		Done: h.markersSent, Recipient: h.markerRecipient,
		Together: func(a, b *markerOut) bool { return a.marker.ProducerID == b.marker.ProducerID }}
}

// RerouteMarkers sends pending markers to their partitions' current leaders.
func (h *Host) RerouteMarkers() { env.RerouteBundles(h.Env, &h.markersOut, h.howToMark()) }

// markerRecipient returns the leader of a marker's partition. A marker has no recipient once this
// node has stopped coordinating its transaction: the next coordinator sends its own.
func (h *Host) markerRecipient(m *markerOut) (record.NodeID, bool) {
	at := &m.marker.Topics[0]
	leader, ok := h.ReachableLeader(at.Topic, at.Partitions[0])
	return leader, ok && !m.of.ended
}

// OnMarkersSent takes the answer of partitions' leader to a bundle of markers.
func (h *Host) OnMarkersSent(bundle uint64, resp kmsg.Response) {
	env.EndBundle(h.Env, &h.markersOut, h.howToMark(), bundle, resp)
}

func packMarkers(items []*markerOut) (kmsg.Request, int) {
	req := &kmsg.WriteTxnMarkersRequest{Version: 2}
	for _, m := range items {
		req.Markers = append(req.Markers, m.marker)
	}
	return req, len(items)
}

// markersSent hands each coordinator its part of an answer. Apache Kafka answers all partitions of a
// producer together, and producers in any order.
func (h *Host) markersSent(items []*markerOut, resp kmsg.Response) {
	answers := map[markedPlace]*kmsg.WriteTxnMarkersResponse{}
	if r, ok := resp.(*kmsg.WriteTxnMarkersResponse); ok {
		for _, m := range r.Markers {
			for _, t := range m.Topics {
				for _, p := range t.Partitions {
					answers[markedPlace{m.ProducerID, t.Topic, p.Partition}] = markerAnswer(m.ProducerID, t.Topic, p)
				}
			}
		}
	}
	for _, m := range items {
		news := shardEvent{of: m.of, call: m.call}
		at := &m.marker.Topics[0]
		if answer := answers[markedPlace{m.marker.ProducerID, at.Topic, at.Partitions[0]}]; answer != nil {
			news.answer = answer
		}
		h.events = append(h.events, news)
	}
}

// markedPlace is where a marker of a producer goes.
type markedPlace struct {
	producer  int64
	topic     string
	partition int32
}

// markerAnswer is what a marker alone would be answered.
func markerAnswer(producer int64, topic string, p kmsg.WriteTxnMarkersResponseMarkerTopicPartition) *kmsg.WriteTxnMarkersResponse {
	return &kmsg.WriteTxnMarkersResponse{Markers: []kmsg.WriteTxnMarkersResponseMarker{{ProducerID: producer,
		Topics: []kmsg.WriteTxnMarkersResponseMarkerTopic{{Topic: topic,
			Partitions: []kmsg.WriteTxnMarkersResponseMarkerTopicPartition{p}}}}}}
}
