package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/record"
)

// shardEvent notifies a coordinator of a committed write or a completed request. Events are queued and delivered later
// in the Step, because any code may advance a high watermark.
type shardEvent struct {
	of        *Shard
	committed uint64 // the value of Write.Notify, or 0 for a completed request
	call      uint64
	response  kmsg.Response
}

func (h *Host) DeliverShardEvents(n int) {
	if h.Stop != env.Serving { // nothing can be appended; the next coordinator takes over
		h.events = nil
	}
	for ; n > 0 && len(h.events) > 0; n-- {
		event := h.events[0]
		if h.events = h.events[1:]; len(h.events) == 0 {
			h.events = nil
		}
		if event.of.ended {
			continue
		}
		h.callShard(event.of, func(in *coordinator.In, out *coordinator.Out) {
			if event.committed != 0 {
				event.of.Machine.Committed(in, event.committed, out)
			} else {
				event.of.Machine.Answered(in, event.call, event.response, out)
			}
		})
	}
}

// outgoingMarker is a marker that a coordinator is sending to the leader of a partition.
type outgoingMarker struct {
	of     *Shard
	call   uint64
	marker kmsg.WriteTxnMarkersRequestMarker
}

// sendMarker queues a marker for the leader of its partition. If there is no leader, the request fails and the
// coordinator retries.
func (h *Host) sendMarker(s *Shard, call *coordinator.Call) {
	leader, ok := h.ReachableLeader(call.Topic, call.Partition)
	if !ok {
		h.events = append(h.events, shardEvent{of: s, call: call.ID})
		return
	}
	m := &outgoingMarker{s, call.ID, call.Body.(*kmsg.WriteTxnMarkersRequest).Markers[0]}
	h.markersOut.Add(leader, m)
}

// SendMarkers sends the markers of this Step.
func (h *Host) SendMarkers() {
	if len(h.markersOut.Called) == 0 {
		return // the common case, which must not allocate
	}
	env.SendBundles(h.Env, &h.markersOut, h.markerBundling())
}

func (h *Host) markerBundling() *env.Bundled[*outgoingMarker] {
	return &env.Bundled[*outgoingMarker]{Kind: env.CallMarkers, Lane: contract.LaneMarkers, Pack: packMarkers,
		Done: h.markersSent, Recipient: h.markerRecipient,
		Together: func(a, b *outgoingMarker) bool { return a.marker.ProducerID == b.marker.ProducerID }}
}

// RerouteMarkers sends pending markers to their partitions' current leaders.
func (h *Host) RerouteMarkers() { env.RerouteBundles(h.Env, &h.markersOut, h.markerBundling()) }

// markerRecipient returns the leader of a marker's partition. A marker has no recipient once this
// node has stopped coordinating its transaction: the next coordinator sends its own.
func (h *Host) markerRecipient(m *outgoingMarker) (record.NodeID, bool) {
	at := &m.marker.Topics[0]
	leader, ok := h.ReachableLeader(at.Topic, at.Partitions[0])
	return leader, ok && !m.of.ended
}

// OnMarkersSent handles a leader's response to a bundle of markers.
func (h *Host) OnMarkersSent(bundle uint64, resp kmsg.Response) {
	env.EndBundle(h.Env, &h.markersOut, h.markerBundling(), bundle, resp)
}

func packMarkers(items []*outgoingMarker) (kmsg.Request, int) {
	req := &kmsg.WriteTxnMarkersRequest{Version: 2}
	for _, m := range items {
		req.Markers = append(req.Markers, m.marker)
	}
	return req, len(items)
}

// markersSent delivers each result to its coordinator. Apache Kafka groups the results by producer, and returns the
// producers in any order.
func (h *Host) markersSent(items []*outgoingMarker, resp kmsg.Response) {
	answers := map[markerKey]*kmsg.WriteTxnMarkersResponse{}
	if r, ok := resp.(*kmsg.WriteTxnMarkersResponse); ok {
		for _, m := range r.Markers {
			for _, t := range m.Topics {
				for _, p := range t.Partitions {
					answers[markerKey{m.ProducerID, t.Topic, p.Partition}] = markerResponse(m.ProducerID, t.Topic, p)
				}
			}
		}
	}
	for _, m := range items {
		event := shardEvent{of: m.of, call: m.call}
		at := &m.marker.Topics[0]
		if answer := answers[markerKey{m.marker.ProducerID, at.Topic, at.Partitions[0]}]; answer != nil {
			event.response = answer
		}
		h.events = append(h.events, event)
	}
}

// markerKey identifies the marker of one producer in one partition.
type markerKey struct {
	producer  int64
	topic     string
	partition int32
}

// markerResponse returns a response that contains the result of a single marker.
func markerResponse(
	producer int64, topic string, p kmsg.WriteTxnMarkersResponseMarkerTopicPartition,
) *kmsg.WriteTxnMarkersResponse {
	return &kmsg.WriteTxnMarkersResponse{Markers: []kmsg.WriteTxnMarkersResponseMarker{{ProducerID: producer,
		Topics: []kmsg.WriteTxnMarkersResponseMarkerTopic{{Topic: topic,
			Partitions: []kmsg.WriteTxnMarkersResponseMarkerTopicPartition{p}}}}}}
}
