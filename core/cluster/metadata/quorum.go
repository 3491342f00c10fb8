package metadata

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/cluster/quorum"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/controller/demotion"
	"odradek/core/env"
	"odradek/core/errcode"
	"odradek/core/evidence"
	"odradek/core/logdir"
	"odradek/core/record"
	"odradek/core/stream"
)

// callQuorum sends a request of the quorum state machine. Requests that wait for a commit use a separate connection, so
// that they cannot block the fetch that the commit needs.
func (l *Log) callQuorum(call quorum.Call) {
	lane := contract.LaneQuorum
	switch call.Body.(type) {
	case *kmsg.AddRaftVoterRequest, *kmsg.RemoveRaftVoterRequest, *kmsg.UpdateRaftVoterRequest,
		*kmsg.DescribeQuorumRequest:
		lane = contract.LaneForward
	}
	l.addPosition(&call)
	l.Call(call.To, config.Address(call.At.Host, int32(call.At.Port)), lane, call.Body,
		env.Continuation{Kind: env.CallVoter, Whose: call.At})
}

// OnVoterAnswered passes the response to a quorum request to the state machine.
func (l *Log) OnVoterAnswered(call quorum.Call, resp kmsg.Response) {
	if _, adds := resp.(*kmsg.ApiVersionsResponse); adds && l.Stop != env.Serving {
		return // a sole voter does not resign at shutdown, and its log may be closed
	}
	l.joining.OnVoterResponse(call, resp)
	l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.Answered(now, call, resp, f) })
}

// QuorumStep runs one operation of the quorum state machine and executes its outputs.
func (l *Log) QuorumStep(do func(q *quorum.Quorum, now int64, f *quorum.Facts)) {
	var f quorum.Facts
	if l.Quorum.VerifyTime = 0; l.mayHaveCopiedSecondCluster() {
		if p := l.pointAt(l.Quorum.Ends.Log); p.End == l.Quorum.Ends.Log { // not inside a transaction
			l.Quorum.VerifyTime = p.Time
		}
	}
	do(l.Quorum, int64(l.Now.Mono), &f)
	l.applyQuorumFacts(&f)
}

// applyQuorumFacts executes the outputs of the state machine in the order of their fields.
func (l *Log) applyQuorumFacts(f *quorum.Facts) {
	if f.Store != nil {
		l.storeQuorumState(contract.Store{Slot: contract.QuorumStateSlot, Version: f.Version, Bytes: f.Store})
	}
	if f.Ended {
		l.leadershipEnded()
	}
	if f.Cut && (l.removesCommitted(f.To) || f.Conflict) {
		l.rejectTruncation(f.To)
	} else if f.Cut {
		l.truncate(f.To)
	}
	if l.joinsOtherCluster(f) {
		l.stopForked(l.Quorum.LeaderID(), evidence.Point{End: l.Quorum.Ends.Log})
	} else if f.Records != nil {
		l.acceptMetadata(f.Records)
	} else if f.Empty != nil {
		l.wantSnapshot(*f.Empty)
	}
	if f.Began {
		l.Lead = true
	}
	if l.Halted {
		return
	}
	if f.Write != nil {
		l.appendControls(f.Write)
	}
	l.Quorum.Learn(f)
	l.applyMembershipFacts(f)
	for i := range f.Calls {
		l.callQuorum(f.Calls[i])
	}
	for i := range f.Replies {
		l.respondToPeer(f.Replies[i].Token, f.Replies[i].Body)
	}
	if f.Moved {
		l.CompleteFetches()
	}
	l.armQuorum()
}

// armQuorum sets the timer to the next deadline of the state machine.
func (l *Log) armQuorum() {
	key := env.Key(env.TimerQuorum, 0)
	if at := l.Quorum.Deadline(); at < env.Forever*1_000_000 {
		l.Timers.Set(key, at)
	} else {
		l.Timers.Cancel(key)
	}
}

// storeQuorumState persists the vote and the epoch. The write is deferred until the log's directory exists.
func (l *Log) storeQuorumState(s contract.Store) {
	if !l.dirCreated {
		l.deferredState = s
		return
	}
	l.logdir.BeginWait(contract.MetadataDir, logdir.QuorumState(), record.Offset(s.Version), demotion.Synced)
	l.Effects.Stores = append(l.Effects.Stores, s)
}

// OnDurable handles a completed sync of the metadata log. For a new log, the first completion confirms that its
// directory exists.
func (l *Log) OnDurable(g stream.Generation, upTo record.Offset) {
	if !l.dirCreated {
		l.dirCreated = true
		l.storeQuorumState(l.deferredState)
		return
	}
	l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) { q.OnDurable(now, g, upTo, f) })
	l.MaybeSnapshot(false)
}

// leadershipEnded discards the leader's state and fails the deferred replies, whose records may never be committed.
func (l *Log) leadershipEnded() {
	l.dropWorking()
	l.leadershipLost, l.links = true, nil
	for len(l.deferredReplies) > 0 {
		p := l.deferredReplies[0]
		l.deferredReplies = l.deferredReplies[1:]
		l.Timers.Cancel(env.Key(env.TimerReply, p.id))
		FailAll(p.body, errcode.NotController)
		l.answerParked(&p)
	}
}

// acceptMetadata appends the batches from the leader. It stops at the first invalid batch, which the next fetch
// requests again.
func (l *Log) acceptMetadata(bytes []byte) {
	it := record.Batches(bytes)
	for it.Next() {
		b := it.Batch
		err := b.CheckCRC()
		var t TailBatch
		if err == nil {
			t, err = l.decodeBatch(&b, b.BaseOffset)
		}
		var rolled bool
		if err == nil {
			l.Quorum.RollNext = t.endsTier()
			rolled, err = l.Quorum.Accept(&b)
		}
		if err != nil {
			l.Note(contract.NoteFetchRefused, env.Text("topic", stream.MetadataName),
				env.Number("leader", l.Quorum.LeaderID()), env.Text("reason", err.Error()))
			l.Quorum.Refused(int64(l.Now.Mono))
			return
		}
		l.storeMetadata(&b, rolled)
		l.Tail = append(l.Tail, t)
		l.applyVoterChanges(&t)
	}
}

// truncate removes the records that the leader does not have.
func (l *Log) truncate(to record.Offset) {
	n := len(l.Tail)
	for n > 0 && l.Tail[n-1].end > to {
		n--
	}
	if n < l.Applied || n == l.Applied && l.appliedRecords > 0 {
		panic(fmt.Sprintf("invariant: metadata log truncated to offset %d, but later records are already applied", to))
	}
	var copyLimit int64
	if n < len(l.Tail) { // After a crash, this node does not know which of its last records were committed.
		copyLimit = l.logdir.Dirs[contract.MetadataDir].CopyLimit()
		l.Note(contract.NoteLogDiverged, env.Text("topic", stream.MetadataName), env.Number("partition", 0),
			env.Number("from", to), env.Number("offsets", l.Tail[len(l.Tail)-1].end-to),
			env.Number("leader", l.Quorum.LeaderID()), env.Number("copyLimit", copyLimit))
	}
	l.Tail = l.Tail[:n]
	// Otherwise, nothing is left of the log that this process began.
	l.stale.wroteFirstRecord = l.stale.wroteFirstRecord && to > 0
	l.logdir.BeginWait(contract.MetadataDir, stream.Metadata, logdir.Truncation, demotion.Synced)
	g := l.Quorum.NewGeneration()
	l.Disk(contract.DiskOp{Kind: contract.DiskTruncate, Stream: stream.Metadata, Generation: g, To: to,
		CopyFrom: to, CopyBytes: copyLimit})
}

// recoveredLog returns the log as recovery found it, durable up to the given offset. The log starts after the first
// record of its oldest known epoch. Older epochs were discarded when the log start advanced to a snapshot, although
// their segment may still exist. Without those epochs, a leader could not determine where a follower diverges.
func recoveredLog(o *contract.Opened, durable record.Offset) stream.Log {
	log := stream.NewLog(stream.Metadata, contract.MetadataDir, o.LogStart, o.LogEnd, durable, o.Segments, o.Epochs)
	if len(o.Epochs) > 0 && o.Epochs[0].Start > log.Start {
		log.DeleteBelow(min(o.Epochs[0].Start+1, log.Ends.Log))
	}
	return log
}

// OnTruncated reopens the log after a truncation.
func (l *Log) OnTruncated(g stream.Generation, o *contract.Opened) {
	if g != l.Quorum.Generation {
		return
	}
	for _, lost := range o.Lost { // The committed image and Tail have these records.
		l.replaceBelow(lost.To, lost.Why)
	}
	log := recoveredLog(o, o.LogEnd)
	if w := l.snaps.fetching; w != nil && w.stored {
		l.readFetchedSnapshot(w, log)
		return
	}
	l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) {
		q.Reopened(now, log, newestEpoch(l.snaps.kept),
			f)
	})
}

// OnPeerRequest passes a request from another node or an administrator to the quorum state machine.
func (l *Log) OnPeerRequest(r *contract.Request) {
	token := l.NewID()
	if l.peers == nil {
		l.peers = map[uint64]*contract.Request{}
	}
	l.peers[token] = r
	l.onPeerPosition(r.Body)
	l.QuorumStep(func(q *quorum.Quorum, now int64, f *quorum.Facts) {
		switch req := r.Body.(type) {
		case *kmsg.VoteRequest:
			if l.mayBeRestored(req) {
				q.Abstain(now, token, req, f)
			} else {
				q.Vote(now, token, req, f)
			}
		case *kmsg.BeginQuorumEpochRequest:
			q.BeginEpoch(now, token, req, f)
		case *kmsg.EndQuorumEpochRequest:
			q.EndEpoch(now, token, req, f)
		case *kmsg.AddRaftVoterRequest:
			q.AddVoter(now, token, req, l.brokerWithoutDynamicVoters(), f)
		case *kmsg.RemoveRaftVoterRequest:
			q.RemoveVoter(now, token, req, l.brokerWithoutDynamicVoters(), f)
		case *kmsg.UpdateRaftVoterRequest:
			q.UpdateVoter(token, req, f)
		}
	})
}

func (l *Log) respondToPeer(token uint64, body kmsg.Response) {
	r := l.peers[token]
	delete(l.peers, token)
	l.Answer(r, body)
}
