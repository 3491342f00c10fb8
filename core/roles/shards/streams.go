package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/cluster/lifecycle"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/group"
	"odradek/core/image"
	"odradek/core/request"
)

// rejectStreamsRequest returns the error response to a streams group request that is disabled or unsupported, or nil.
func (h *Host) rejectStreamsRequest(r *contract.Request) kmsg.Response {
	if !h.Config.Streams.Enabled || h.Committed.Feature(image.StreamsVersion) == 0 {
		return request.CoordinatorError(r.Body, errcode.UnsupportedVersion)
	}
	if r.Key != api.StreamsGroupTopologyDescriptionUpdate {
		return nil
	}
	return &kmsg.StreamsGroupTopologyDescriptionUpdateResponse{Version: r.Version,
		ErrorCode:    int16(errcode.UnsupportedVersion),
		ErrorMessage: kmsg.StringPtr("The broker has no streams group topology description plugin configured.")}
}

// createForClient sends a CreateTopics request to the active controller, where it counts toward the client's quota.
func (h *Host) createForClient(s *Shard, call *coordinator.Call) {
	asker := &contract.Request{Subject: call.For.Subject, ClientID: call.For.ID, Key: api.CreateTopics,
		Version: call.Body.GetVersion(), Body: call.Body}
	then := env.Continuation{Kind: env.ForwardGroupCall, Whose: &groupCall{s, call.ID}}
	if f, answer := h.lifecycle.Send(asker, call.Body, lifecycle.AutoCreateTimeoutMs, then); f != nil {
		h.OnGroupCallAnswered(then.Whose, answer)
	}
}

// countStreamsShards updates the number of coordinators that store streams groups. The broker reports whether it has
// any to the controller, which then rejects brokers that cannot coordinate such groups.
func (h *Host) countStreamsShards(s *Shard) {
	m, ok := s.Machine.(*group.Shard)
	has := ok && !s.ended && m.HasStreamsGroups()
	if has == s.hasStreams {
		return
	}
	if s.hasStreams = has; has {
		h.groups.streamsShards++
	} else {
		h.groups.streamsShards--
	}
	h.lifecycle.SetStreamsGroups(h.groups.streamsShards > 0)
}
