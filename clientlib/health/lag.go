package health

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/internal/base/trouble"
)

// replica is the copy of a partition on one broker.
type replica struct {
	clientlib.TopicPartition
	broker int32
}

// follower is a replica that is not in the ISR, and its leader.
type follower struct {
	replica
	leader replica
}

// followersOn returns the out-of-sync replicas of the given brokers whose leaders respond.
func (s *State) followersOn(brokers []int32) (out []follower) {
	for i := range s.Topics {
		for j := range s.Topics[i].Partitions {
			p := &s.Topics[i].Partitions[j]
			if p.Leader < 0 || s.Unresponsive(p.Leader) {
				continue
			}
			tp := clientlib.TopicPartition{Topic: s.Topics[i].Name, Partition: p.Partition}
			for _, id := range p.Settled() {
				if slices.Contains(brokers, id) && !slices.Contains(p.ISR, id) {
					out = append(out, follower{replica{tp, id}, replica{tp, p.Leader}})
				}
			}
		}
	}
	return out
}

// measureLag samples the lag of followers until its trend is clear. It omits the brokers that it could not measure.
func (l *Checker) measureLag(ctx context.Context, followers []follower) map[int32]lagTrend {
	const samplesPerInterval = 10
	meter := newLagMeter(followers, l.logEnds(ctx, followers))
	began := time.Now()
	for {
		select {
		case <-time.After(l.LagInterval / samplesPerInterval):
		case <-ctx.Done():
			return nil
		}
		ends := l.logEnds(ctx, followers)
		elapsed := time.Since(began)
		meter.add(elapsed, ends)
		if elapsed >= l.LagInterval && (elapsed >= l.LagLimit || meter.hasEnoughSteps()) {
			return meter.trends()
		}
	}
}

// logEnds returns the log end offsets of followers and of their leaders, without those that a broker did not return.
func (l *Checker) logEnds(ctx context.Context, followers []follower) map[replica]int64 {
	ctx, cancel := l.Client.Admin().WithTimeout(ctx, l.Patience)
	defer cancel()
	byBroker := map[int32][]clientlib.TopicPartition{}
	for _, f := range followers {
		byBroker[f.broker] = append(byBroker[f.broker], f.TopicPartition)
		byBroker[f.leader.broker] = append(byBroker[f.leader.broker], f.TopicPartition)
	}
	ends := map[replica]int64{}
	var merging sync.Mutex
	var requests sync.WaitGroup
	for id, partitions := range byBroker { // any order: independent
		requests.Go(func() {
			// Followers of one partition are adjacent, and a request must not name a partition twice.
			req := logEndRequest(slices.Compact(partitions))
			response, err := l.Client.Do(ctx, clientlib.Operation{Request: req, Target: proto.Broker(id)})
			if err != nil {
				return
			}
			merging.Lock()
			defer merging.Unlock()
			for _, t := range response.(*kmsg.ListOffsetsResponse).Topics {
				for _, p := range t.Partitions {
					if p.ErrorCode == 0 && p.Offset >= 0 {
						ends[replica{clientlib.TopicPartition{Topic: t.Topic, Partition: p.Partition}, id}] = p.Offset
					}
				}
			}
		})
	}
	requests.Wait()
	return ends
}

func logEndRequest(partitions []clientlib.TopicPartition) *kmsg.ListOffsetsRequest {
	const debuggingReplica, latest = -2, -1 // with this replica ID, followers respond too
	req := kmsg.NewPtrListOffsetsRequest()
	req.ReplicaID = debuggingReplica
	for _, tp := range partitions {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != tp.Topic {
			req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: tp.Topic})
		}
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition = tp.Partition
		p.Timestamp = latest
		topic := &req.Topics[len(req.Topics)-1]
		topic.Partitions = append(topic.Partitions, p)
	}
	return req
}

// behind returns the problem of a running broker that has out-of-sync replicas, and no other problem to explain them.
func (a *assessment) behind(id int32) Trouble {
	t := trouble.Behind(id, a.outOfSync[id], a.report.Partitions)
	trend, measured := a.lag[id]
	if measured {
		var state string
		state, t.Effect = trend.describe()
		t.Text = fmt.Sprintf("broker %d %s its leaders: %s", id, state,
			trouble.Lack(a.outOfSync[id], a.report.Partitions))
	}
	var cause string
	if throttles := a.Throttles[id]; len(throttles) > 0 {
		cause = describeThrottles(throttles)
		t.Next = trouble.DiagnoseCommand
	} else if leader, ok := a.suspectLeader(id); ok && !trend.shrinks() {
		cause = fmt.Sprintf("broker %d leads all of them, so check its network if this persists", leader)
	}
	if t.Effect != "" && cause != "" {
		t.Effect += "; " + cause
	}
	t.Effect = cmp.Or(t.Effect, cause)
	return t
}

// CatchingUp reports whether the check has measured that a broker's lag shrinks, or that none is left.
func (s *State) CatchingUp(id int32) bool {
	trend, measured := s.lag[id]
	return measured && (trend.shrinks() || trend.lag == 0)
}
