package core

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/lifecycle"
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/record"
	"odradek/core/replica/fetcher"
	"odradek/core/roles/shards"
)

// This file dispatches the results of asynchronous work to the component that started it.

// onAnswered handles the response to a request that this node sent to another node or to itself.
func (c *Core) onAnswered(ev *contract.Event) {
	call, resp := c.EndCall(ev)
	if call == nil {
		return
	}
	c.Frame, c.Sound = ev.Frame, ev.Sound
	switch whose := call.Then.Whose; call.Then.Kind {
	case env.CallVoter:
		c.metadata.OnVoterAnswered(quorum.Call{To: call.To, At: whose.(quorum.Address), Body: call.Body}, resp)
	case env.CallSnapshot:
		c.metadata.OnSnapshotPiece(whose, resp)
	case env.CallWhose:
		c.joining.OnClusterDescribed(whose.(string), resp)
	case env.CallRegister:
		c.lifecycle.OnRegistered(whose.(uint64), resp)
	case env.CallHeartbeat:
		if resp == nil { // the broker's session may end before its fetch of the metadata log times out
			c.metadata.QuorumStep((*quorum.Quorum).DoubtLeader)
		}
		c.lifecycle.OnHeartbeat(whose.(uint64), resp)
	case env.CallProbe:
		c.lifecycle.OnProbed(whose.(uint64), resp)
	case env.CallNameController:
		c.lifecycle.OnControllerRegistered(whose.(record.NodeID), resp)
	case env.CallForward:
		c.onForwardedResponse(c.lifecycle.OnForwarded(whose.(uint64), resp))
	case env.CallFetch:
		c.lifecycle.OnFetched(call.To, resp)
		c.follower.Fetched(whose.(*fetcher.Fetcher), resp)
	case env.CallMend:
		c.follower.OnRepairFetched(resp)
	case env.CallDirectories:
		c.follower.OnReported(resp)
	case env.CallAlterPartition:
		c.leader.OnAlterPartition(resp)
	case env.CallBounds:
		c.leader.OnBoundsAnswered()
	case env.CallProducerIDs:
		c.shards.OnProducerIDs(resp)
	case env.CallOfGroup:
		c.shards.OnGroupCallAnswered(whose, resp)
	case env.CallSharePartitions:
		c.sharing.OnStateAnswered(whose.(uint64), resp)
	case env.CallDeadLetters:
		c.sharing.OnProduced(whose.(uint64), resp)
	case env.CallAlterTier:
		c.remote.OnAltered(resp)
	case env.CallVerify:
		c.leader.OnVerified(whose.(uint64), resp)
	case env.CallMarkers:
		c.shards.OnMarkersSent(whose.(uint64), resp)
	}
	c.Frame, c.Sound = record.NoFrame, false
}

// onLoaded dispatches the result of a disk read.
func (c *Core) onLoaded(job contract.JobID, loaded *contract.Loaded) {
	switch then := c.EndLoad(job); then.Kind {
	case env.LoadMetadata:
		c.metadata.OnPieceLoaded(loaded)
	case env.LoadSnapshot:
		c.metadata.OnSnapshotLoaded(loaded)
	case env.LoadForOthers:
		c.metadata.OnLoadedForOthers(then.Whose, loaded)
	case env.LoadShard:
		shard := then.Whose.(*shards.Shard)
		c.shards.OnLoaded(shard, loaded)
		// The load has stopped by now. It must not skip the range, because an intact replica may be about to lead.
		if loaded.Lost != nil && !shard.Ended() {
			c.follower.Damaged(shard.Rep, *loaded.Lost)
		}
	}
}

// onForwardedResponse handles the active controller's response to a forwarded request. A nil f means that the request
// is still pending.
func (c *Core) onForwardedResponse(f *lifecycle.Forwarded, answer kmsg.Response) {
	if f == nil {
		return
	}
	switch f.Then.Kind {
	case env.ForwardReply:
		c.lifecycle.AnswerForwarded(f, answer)
	case env.ForwardAutoCreate:
		c.lifecycle.AwaitTopics(f.Request, f.Then.Whose.([]string))
	case env.ForwardDeadLetterTopic:
		c.sharing.OnTopicCreated(f.Then.Whose.(string), answer)
	case env.ForwardCoordinators:
		topic := f.Then.Whose.(string)
		c.shards.CoordinatorsMade(topic, answer)
		c.lifecycle.AwaitTopics(f.Request, []string{topic})
	case env.ForwardGroupCall:
		c.shards.OnGroupCallAnswered(f.Then.Whose, answer)
	case env.ForwardShareTopic:
		c.shards.OnShareTopicMade(answer)
	case env.ForwardGroupsTopic:
		c.shards.OnGroupsTopicMade(f.Request, answer)
	}
}
