package fetcher

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/limit"
	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// Broker identifies the broker that sends the fetches.
type Broker struct {
	ClusterID string
	ID        record.NodeID
	Epoch     int64
	Config    *config.Replication
	Limits    limit.Scale
}

func (broker *Broker) request() *kmsg.FetchRequest {
	req := kmsg.NewPtrFetchRequest()
	req.Version = 17
	req.ClusterID = &broker.ClusterID
	req.ReplicaState.ID, req.ReplicaState.Epoch = int32(broker.ID), broker.Epoch
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = broker.Config.WaitMs, broker.Config.MinBytes,
		broker.Config.ResponseMaxBytes
	return req
}

// partitionsPerFetch limits the partitions in one fetch request.
const partitionsPerFetch = 1000

// Fetch starts a fetch and returns its request, which lists the partitions that changed since the last one.
func (s *Fetchers) Fetch(f *Fetcher, broker *Broker, position func(stream.ID) Position) *kmsg.FetchRequest {
	f.dropWithdrawn()
	f.fetching = true
	req := broker.request()
	req.SessionID, req.SessionEpoch = f.session, f.epoch
	n := min(len(f.changed), broker.Limits.Of(partitionsPerFetch))
	slices.SortFunc(f.changed[:n], stream.ID.Compare)
	for _, id := range f.changed[:n] {
		s.addPartition(req, position(id), broker.Config.MaxBytes)
	}
	f.changed = slices.Delete(f.changed, 0, n)
	if len(f.changed) > 0 {
		req.MaxWaitMillis = 0
	}
	if f.epoch > 0 {
		req.ForgottenTopics = s.forget(f)
	}
	f.forgotten = f.forgotten[:0]
	return req
}

// addPartition adds a partition to a request, with its log end as the fetch offset.
func (s *Fetchers) addPartition(req *kmsg.FetchRequest, at Position, maxBytes int32) {
	p := s.partitions[at.ID]
	if !p.inSession {
		p.fetcher.sessionSize++
	}
	p.changed, p.inSession, p.offset, p.generation = false, true, at.End, at.Generation
	p.epoch = at.LeaderEpoch
	if last := len(req.Topics) - 1; last < 0 || req.Topics[last].TopicID != at.ID.Topic {
		t := kmsg.NewFetchRequestTopic()
		t.TopicID = at.ID.Topic
		req.Topics = append(req.Topics, t)
	}
	requested := kmsg.NewFetchRequestTopicPartition()
	requested.Partition, requested.PartitionMaxBytes = at.ID.Partition, maxBytes
	requested.CurrentLeaderEpoch, requested.LastFetchedEpoch = int32(at.LeaderEpoch), int32(at.LastEpoch)
	requested.FetchOffset, requested.LogStartOffset = int64(at.End), int64(at.Start)
	t := &req.Topics[len(req.Topics)-1]
	t.Partitions = append(t.Partitions, requested)
}

// forget returns the partitions to remove from the session, except those that have been added again.
func (s *Fetchers) forget(f *Fetcher) (topics []kmsg.FetchRequestForgottenTopic) {
	slices.SortFunc(f.forgotten, stream.ID.Compare)
	for _, id := range slices.Compact(f.forgotten) {
		if p := s.partitions[id]; p != nil && p.fetcher == f && p.inSession {
			continue
		}
		if last := len(topics) - 1; last < 0 || topics[last].TopicID != id.Topic {
			t := kmsg.NewFetchRequestForgottenTopic()
			t.TopicID = id.Topic
			topics = append(topics, t)
		}
		t := &topics[len(topics)-1]
		t.Partitions = append(t.Partitions, id.Partition)
	}
	return topics
}

// Answered completes a fetch. The argument resp is nil if the request failed. If Answered returns a response, the
// caller must check each partition with Counts and then call Continue. The list inDir holds the partitions of the
// fetcher's directory, in the order in which a new session adds them.
func (s *Fetchers) Answered(f *Fetcher, resp kmsg.Response, inDir []stream.ID) (r *kmsg.FetchResponse, timer uint64) {
	f.fetching = false
	r, ok := resp.(*kmsg.FetchResponse)
	if ok && errcode.Code(r.ErrorCode) == errcode.None {
		return r, 0
	}
	s.resetSession(f, inDir) // the leader's session state is unknown
	if !ok || errcode.Code(r.ErrorCode) != errcode.FetchSessionIDNotFound {
		timer = s.DelayAll(f)
	}
	s.schedule(f)
	return nil, timer
}

// Counts reports whether a response is still valid for a partition, because its log has not changed since the request.
func (s *Fetchers) Counts(f *Fetcher, at Position) bool {
	p := s.partitions[at.ID]
	return p != nil && p.fetcher == f && p.inSession && !p.changed &&
		p.generation == at.Generation && p.offset == at.End && !at.Truncating
}

// Lags reports whether a response is for an earlier fetch offset of a log that has only grown since. That happens
// while the partition waits for its turn in a request.
func (s *Fetchers) Lags(f *Fetcher, at Position) bool {
	p := s.partitions[at.ID]
	return p != nil && p.fetcher == f && p.inSession && p.generation == at.Generation && p.epoch == at.LeaderEpoch &&
		p.offset <= at.End && !at.Truncating && !at.Damaged
}

// Continue schedules the next fetch after a response has been processed. The argument session is the leader's session
// ID. If it is 0, every fetch lists all partitions.
func (s *Fetchers) Continue(f *Fetcher, session int32, inDir []stream.ID) {
	switch {
	case session == 0:
		s.resetSession(f, inDir)
	case f.epoch == math.MaxInt32:
		f.epoch = 1
	default:
		f.session = session
		f.epoch++
	}
	s.schedule(f)
}

// resetSession makes the next fetch create a new session with all partitions.
func (s *Fetchers) resetSession(f *Fetcher, inDir []stream.ID) {
	f.session, f.epoch, f.forgotten = 0, 0, f.forgotten[:0]
	for _, id := range inDir {
		p := s.partitions[id]
		if p == nil || p.fetcher != f || !p.inSession {
			continue
		}
		p.inSession = false
		f.sessionSize--
		if !p.changed {
			p.changed = true
			f.changed = append(f.changed, id)
		}
	}
}
