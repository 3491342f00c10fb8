package metadata

import (
	"slices"

	"odradek/core/api"
	"odradek/core/cluster/quorum"
	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
)

// delayedFetch is a replica's fetch of the metadata log that waits for something to tell.
type delayedFetch struct {
	id      uint64
	request *contract.Request
	asked   quorum.Asked
	max     int32

	conflict bool // the replica has committed records that this leader lacks
}

// metadataRead is one whose records the disk looks for.
type metadataRead struct {
	fetch      *delayedFetch
	result     api.FetchResult // but for its records
	generation stream.Generation
}

// IsMetadataFetch reports whether a fetch is one of the metadata log: of that alone.
func IsMetadataFetch(req *api.FetchRequest) bool {
	return len(req.Partitions) == 1 && (req.Partitions[0].TopicID == stream.MetadataTopic ||
		req.Partitions[0].Topic == stream.MetadataName)
}

// OnFetch answers a replica of the metadata log, or has it wait.
func (l *Log) OnFetch(r *contract.Request) {
	if r.Fetch.Cluster != "" && r.Fetch.Cluster != l.ClusterID { // it would cut its own metadata, and take these
		l.Reply(contract.Reply{Conn: r.Conn, Correlation: r.Correlation, Key: api.Fetch,
			Fetch: &api.FetchResponse{Err: errcode.InconsistentClusterID}})
		return
	}
	p := &r.Fetch.Partitions[0]
	w := &delayedFetch{request: r, max: min(p.MaxBytes, r.Fetch.MaxBytes),
		asked: quorum.Asked{Replica: r.Fetch.ReplicaID, Directory: r.Fetch.Directory, Epoch: p.CurrentEpoch,
			Offset: p.Offset, LastEpoch: p.LastFetchedEpoch}}
	w.conflict = l.onFetchPosition(r, w.asked)
	var f quorum.Facts
	v := l.judgeMetadataFetch(w, &f)
	if v.Err == errcode.None && !v.Now && r.Fetch.MaxWaitMs > 0 {
		w.id = l.NewID()
		l.delayedFetches = append(l.delayedFetches, w)
		l.After(env.Key(env.TimerFollow, w.id), int64(r.Fetch.MaxWaitMs))
	} else {
		l.answerMetadataFetch(w, v)
	}
	l.applyQuorumFacts(&f) // last: the watermark may have moved, and lets others go
}

func (l *Log) judgeMetadataFetch(w *delayedFetch, f *quorum.Facts) quorum.Verdict {
	q := l.Quorum
	if p := &w.request.Fetch.Partitions[0]; p.Partition != 0 {
		return quorum.Verdict{Err: errcode.UnknownTopicOrPartition}
	}
	if w.conflict && q.Active() && w.asked.Epoch == q.Epoch() {
		return quorum.Verdict{Diverges: true, Now: true} // at offset 0: no record of the replica is known to match
	}
	var oldest, newest *quorum.SnapshotID
	if kept := l.snaps.kept; len(kept) > 0 {
		oldest, newest = &quorum.SnapshotID{End: kept[0].End, Epoch: kept[0].Epoch},
			&quorum.SnapshotID{End: kept[len(kept)-1].End, Epoch: kept[len(kept)-1].Epoch}
	}
	return q.Fetch(int64(l.Now.Mono), w.asked, oldest, newest, f)
}

// CompleteFetches answers whoever has something to hear of: records, a higher watermark, or that
// this node leads no more.
func (l *Log) CompleteFetches() {
	q := l.Quorum
	var ready []*delayedFetch
	l.delayedFetches = slices.DeleteFunc(l.delayedFetches, func(w *delayedFetch) bool {
		if q.Role() == quorum.Leader && q.Epoch() == w.asked.Epoch && !q.Behind(w.asked) {
			return false
		}
		ready = append(ready, w)
		return true
	})
	for _, w := range ready {
		l.endMetadataFetch(w)
	}
}

func (l *Log) FetchDue(id uint64) {
	if i := slices.IndexFunc(l.delayedFetches, func(w *delayedFetch) bool { return w.id == id }); i >= 0 {
		w := l.delayedFetches[i]
		l.delayedFetches = slices.Delete(l.delayedFetches, i, i+1)
		l.endMetadataFetch(w)
	}
}

// endMetadataFetch answers one that has waited. It was counted when it came.
func (l *Log) endMetadataFetch(w *delayedFetch) {
	l.Timers.Cancel(env.Key(env.TimerFollow, w.id))
	var f quorum.Facts
	v := l.judgeMetadataFetch(w, &f)
	l.answerMetadataFetch(w, v)
	l.applyQuorumFacts(&f)
}

// answerMetadataFetch replies with what the verdict says, and the records that the tail ring knows;
// what is older a Locate finds.
func (l *Log) answerMetadataFetch(w *delayedFetch, v quorum.Verdict) {
	q, p := l.Quorum, &w.request.Fetch.Partitions[0]
	result := api.FetchResult{Topic: stream.MetadataName, TopicID: stream.MetadataTopic, Partition: p.Partition,
		Err: v.Err, HighWatermark: record.NoOffset, LastStable: record.NoOffset,
		LogStart: record.NoOffset}
	result.CurrentLeader, result.CurrentEpoch = q.Hint()
	if v.Err == errcode.None {
		result.LogStart = q.Start
		// What a new leader knew as a follower may be less than others know, and a node of Kafka's ends
		// when it is told a lower one.
		if q.Ready() {
			result.HighWatermark, result.LastStable = q.HighWatermark(), q.HighWatermark()
		}
		q.Told(w.asked)
	}
	switch {
	case v.Err != errcode.None:
	case v.Snapshot != nil:
		result.HasSnapshot, result.SnapshotEnd, result.SnapshotEpoch = true, v.Snapshot.End, v.Snapshot.Epoch
	case v.Diverges:
		result.Diverges, result.DivergingEpoch, result.DivergingEnd = true, v.Epoch, v.End
	case p.Offset >= q.Written:
	case q.Ring.IsRecent(p.Offset, l.NowMs()):
		result.Extents, _ = q.Ring.Extents(nil, stream.Metadata, p.Offset, q.Written, int64(w.max), true)
	default:
		id := contract.JobID(l.NewID())
		if l.Reads == nil {
			l.Reads = map[contract.JobID]*metadataRead{}
		}
		l.Reads[id] = &metadataRead{w, result, q.Generation}
		l.Effects.Jobs = append(l.Effects.Jobs, contract.Job{Kind: contract.JobLocate, ID: id, Budget: int64(w.max),
			Locate: []contract.LocatePartition{{Stream: stream.Metadata, From: p.Offset, Limit: q.Written,
				MaxBytes: w.max}}})
		return
	}
	l.replyMetadataFetch(w, result)
}

// OnLocated answers with what the disk has found, unless the log was cut or begins elsewhere by
// now.
func (l *Log) OnLocated(id contract.JobID, located *contract.Located) {
	read, ok := l.Reads[id]
	if !ok {
		return
	}
	delete(l.Reads, id)
	q, found := l.Quorum, &located.Partitions[0]
	if q.Generation == read.generation && found.Err == errcode.None && q.Start <= read.fetch.asked.Offset {
		read.result.Extents = found.Extents
	} else if found.Err != errcode.None {
		read.result.Err = found.Err
	}
	isCorrupt := found.Lost != nil && q.Generation == read.generation && found.Lost.To > q.Start
	if isCorrupt {
		l.replaceAll(found.Lost.Why)
	}
	l.replyMetadataFetch(read.fetch, read.result)
}

func (l *Log) replyMetadataFetch(w *delayedFetch, result api.FetchResult) {
	response := &api.FetchResponse{ByID: w.request.Fetch.ByID, Isolation: w.request.Fetch.Isolation,
		Partitions: []api.FetchResult{result}}
	if at, _ := l.Quorum.Address(result.CurrentLeader); at.Host != "" {
		response.Nodes = []api.Node{{ID: result.CurrentLeader, Host: at.Host, Port: int32(at.Port)}}
	}
	l.Reply(contract.Reply{Conn: w.request.Conn, Correlation: w.request.Correlation, Key: api.Fetch, Fetch: response})
}
