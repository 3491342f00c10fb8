package shards

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/lifecycle"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/coordinator"
	"odradek/core/env"
)

// groupCall is a request of a group coordinator to a share coordinator, a partition leader or the controller.
type groupCall struct {
	of   *Shard
	call uint64
}

// createRetryMs is the least time between two attempts to create __share_group_state.
const createRetryMs = 2000

// sendGroupCall sends a request to the leader of its partition. If there is no leader, the request fails and the
// coordinator retries.
func (h *Host) sendGroupCall(s *Shard, call *coordinator.Call) {
	if call.For != nil {
		h.createForClient(s, call)
		return
	}
	leader, ok := h.ReachableLeader(call.Topic, call.Partition)
	if !ok {
		if _, exists := h.Committed.Topic(call.Topic); !exists && call.Topic == config.ShareStateTopic {
			h.createShareTopic()
		}
		h.events = append(h.events, shardEvent{of: s, call: call.ID})
		return
	}
	addr, _ := h.BrokerAddress(leader)
	h.Call(leader, addr, contract.LaneMarkers, call.Body,
		env.Continuation{Kind: env.CallOfGroup, Whose: &groupCall{s, call.ID}})
}

// OnGroupCallAnswered passes a response, or nil, to the coordinator that sent the request.
func (h *Host) OnGroupCallAnswered(whose any, resp kmsg.Response) {
	c := whose.(*groupCall)
	h.events = append(h.events, shardEvent{of: c.of, call: c.call, response: resp})
}

func (h *Host) createShareTopic() {
	if h.groups.creating || h.NowMs() < h.groups.createAtMs ||
		config.TopicBlocked(h.Committed, config.ShareStateTopic) != "" {
		return
	}
	h.groups.creating = true
	if f, answer := h.lifecycle.Send(nil, h.CreateCoordinators(config.ShareStateTopic), lifecycle.AutoCreateTimeoutMs,
		env.Continuation{Kind: env.ForwardShareTopic}); f != nil {
		h.OnShareTopicMade(answer)
	}
}

// OnShareTopicMade handles the controller's response to the creation of __share_group_state.
func (h *Host) OnShareTopicMade(answer kmsg.Response) {
	h.groups.creating, h.groups.createAtMs = false, h.NowMs()+createRetryMs
	h.CoordinatorsMade(config.ShareStateTopic, answer)
}
