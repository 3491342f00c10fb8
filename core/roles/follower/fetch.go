package follower

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/replica"
	"odradek/core/replica/fetcher"
	"odradek/core/stream"
)

// CopyFromLeader starts to fetch a replica from its assigned leader.
func (f *Follower) CopyFromLeader(rep *replica.Replica) {
	f.replica.Fetchers.Add(f.fetcherOf(rep), rep.Position())
}

// FetchSlice sends the fetches that are due, unless local metadata changes must be applied first.
func (f *Follower) FetchSlice() {
	if len(f.replica.LocalChanges) > 0 || f.Halted || f.Stop != env.Serving {
		return
	}
	for due := f.replica.Fetchers.Due(); len(due) > 0; due = f.replica.Fetchers.Due() {
		for _, from := range due { // a catch-up fetcher may make another fetcher due
			f.fetch(from)
		}
	}
}

func (f *Follower) fetch(from *fetcher.Fetcher) {
	addr, ok := f.BrokerAddress(from.Leader)
	if !ok {
		f.setFetcherTimer(f.replica.Fetchers.DelayAll(from))
		return
	}
	by := fetcher.Broker{ClusterID: f.ClusterID, ID: f.Self, Epoch: f.BrokerEpoch(), Config: &f.Config.Replication,
		Limits: f.Config.Limits}
	then := env.Continuation{Kind: env.CallFetch, Whose: from}
	if !from.CatchingUp {
		req := f.replica.Fetchers.Fetch(from, &by, f.replica.Position)
		f.Call(from.Leader, addr, f.laneOf(from.Key), req, then)
		return
	}
	throttle, wait := f.throttle(from)
	switch req, held := f.replica.Fetchers.CatchUp(from, &by, f.replica.Position, throttle); {
	case req != nil:
		f.pace.Ask(f.NowMs(), f.NodeConfig().FollowerRate, from.Granted)
		f.Call(from.Leader, addr, contract.LaneCatchUp|contract.Lane(from.Dir), req, then)
	case held:
		f.After(env.Key(env.TimerFetcher, f.replica.Fetchers.Hold(from)), wait)
	}
}

// throttle returns the current allowance of a fetcher's throttled replicas. If it is zero, waitMs is the time until
// they may fetch.
func (f *Follower) throttle(from *fetcher.Fetcher) (t fetcher.Throttle, waitMs int64) {
	rate := f.NodeConfig().FollowerRate
	if waitMs = f.pace.WaitBehind(f.NowMs(), rate, f.replica.Fetchers.Before(from)); rate == 0 {
		return t, 0
	}
	if waitMs == 0 {
		t.Bytes = f.pace.Portion(rate)
	}
	t.Holds = func(id stream.ID) bool { return f.isThrottled(f.replica.Replicas[id]) }
	return t, waitMs
}

func (f *Follower) isThrottled(rep *replica.Replica) bool {
	return f.throttled.Has(f.Committed, rep.Topic, rep.ID.Partition, f.Self)
}

// progress updates the throttle and the catch-up state of a replica after a response.
func (f *Follower) progress(rep *replica.Replica, p *kmsg.FetchResponseTopicPartition) {
	at := rep.Position()
	if at.InSync {
		return
	}
	if f.isThrottled(rep) {
		f.pace.Spend(f.NowMs(), f.NodeConfig().FollowerRate, int64(len(p.RecordBatches)))
	}
	f.replica.Fetchers.Progress(at, record.Offset(p.HighWatermark), int64(len(p.RecordBatches)))
	if rep.Syncs() && rep.Unsynced() && f.replica.Fetchers.SyncsNow(at, int64(len(p.RecordBatches))) && rep.Flush() {
		f.replica.Sync(rep)
	}
}

// delayFetch makes a replica fetch again after the backoff.
func (f *Follower) delayFetch(rep *replica.Replica) {
	f.setFetcherTimer(f.replica.Fetchers.Delay(rep.ID))
}

// leaderLags reports whether an error means that the leader's metadata is older than this node's.
func leaderLags(code errcode.Code) bool {
	switch code {
	case errcode.NotLeaderOrFollower, errcode.UnknownLeaderEpoch, errcode.UnknownTopicID,
		errcode.UnknownTopicOrPartition:
		return true
	}
	return false
}

// retrySoon retries a fetch from a lagging leader with a short exponential backoff, because acknowledgements are
// waiting for it.
func (f *Follower) retrySoon(rep *replica.Replica) {
	timer, waitMs := f.replica.Fetchers.DelayBriefly(rep.ID)
	f.After(env.Key(env.TimerFetcher, timer), min(waitMs, f.Config.Replication.BackoffMs))
}

func (f *Follower) setFetcherTimer(id uint64) {
	if id != 0 {
		f.After(env.Key(env.TimerFetcher, id), f.Config.Replication.BackoffMs)
	}
}
