package election

import (
	"fmt"
	"slices"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/sim/clock"
	"odradek/sim/oracle"
)

// heldFetch is a fetch of the metadata log that has no response yet.
type heldFetch struct {
	id      requestID
	from    oracle.Voter
	asked   api.FetchPartition
	cluster string
	until   clock.Time // the end of its maximum wait
	reading bool       // the leader has decided the response, and reads the records from its disk
}

// progress is what a leader knows of a replica.
type progress struct {
	end     record.Offset // NoOffset if its log does not match
	fetched clock.Time    // 0 if it has not fetched
	told    record.Offset // the high watermark in the last response, or NoOffset if that is unknown
	// These are lower and upper bounds, because the leader's log can grow in the step of a fetch.
	caughtUp  [2]clock.Time
	leaderEnd [2]record.Offset
}

// progressOf returns the progress of a replica. Without a directory ID, it returns that of the node's latest disk.
func (c *Checker) progressOf(v oracle.Voter) progress {
	found := progress{end: record.NoOffset}
	if v.ID == c.self {
		return progress{end: c.is.LogEnd, fetched: c.now, caughtUp: [2]clock.Time{c.now, c.now}}
	}
	for disk, p := range c.progress { // any order: the latest one
		if (v.Is(disk) || disk.Is(v)) && p.fetched > found.fetched {
			found = *p
		}
	}
	return found
}

// count records a valid fetch. A replica is caught up as of a fetch when it has all that the leader had at that time.
func (c *Checker) count(f *heldFetch, end record.Offset) *progress {
	p := c.progress[f.from]
	if p == nil {
		p = &progress{told: record.NoOffset}
		c.progress[f.from] = p
	}
	for i, leaderEnd := range [2]record.Offset{c.is.LogEnd, c.was.LogEnd} {
		if end >= leaderEnd {
			p.caughtUp[i] = c.now
		} else if end >= p.leaderEnd[i] {
			p.caughtUp[i] = p.fetched
		}
		p.leaderEnd[i] = leaderEnd
	}
	p.end, p.fetched = end, c.now
	c.touch(f.from.ID, false)
	return p
}

// checkFetches follows each fetch of the metadata log from its arrival to its response.
func (c *Checker) checkFetches() {
	fx, arrived := c.step.Effects, len(c.held)
	if r := c.step.Event.Request; c.step.Event.Kind == contract.EvRequest && r.Fetch != nil &&
		len(r.Fetch.Partitions) == 1 && r.Fetch.Partitions[0].TopicID == stream.MetadataTopic &&
		(r.Listener == "" || c.config.ControllerListener(r.Listener)) {
		c.held = append(c.held, heldFetch{id: requestID{r.Conn, r.Correlation}, asked: r.Fetch.Partitions[0],
			from: oracle.Voter{ID: r.Fetch.ReplicaID, Directory: r.Fetch.Directory}, cluster: r.Fetch.Cluster,
			until: c.now + millis(int64(r.Fetch.MaxWaitMs))})
	}
	for i := len(c.held) - 1; i >= 0; i-- {
		f := &c.held[i]
		reply := slices.IndexFunc(fx.Replies, func(r contract.Reply) bool {
			return requestID{r.Conn, r.Correlation} == f.id
		})
		reads := reply < 0 && !f.reading && slices.ContainsFunc(fx.Jobs, func(j contract.Job) bool {
			return len(j.Locate) == 1 && j.Locate[0].Stream == stream.Metadata && j.Locate[0].From == f.asked.Offset
		})
		switch {
		case reply >= 0:
			if why := c.checkFetch(f, fx.Replies[reply].Fetch); why != "" && !c.unchecked {
				c.run.Broken("model", fmt.Sprintf("%s responded to the metadata fetch %+v with %+v, but %s", c.name,
					f.asked, *fx.Replies[reply].Fetch, why))
			}
			c.held = slices.Delete(c.held, i, i+1)
		case reads:
			f.reading, c.count(f, f.asked.Offset).told = true, record.NoOffset
		case i >= arrived:
			c.count(f, f.asked.Offset)
		}
	}
}

// checkFetch checks the error and the leader in a response, and returns what is wrong or "".
func (c *Checker) checkFetch(f *heldFetch, resp *api.FetchResponse) string {
	if f.cluster != "" && f.cluster != c.boot.ClusterID {
		return unless(resp.Err == errcode.InconsistentClusterID, "the request is from another cluster")
	}
	got := first(resp.Partitions)
	if resp.Err != errcode.None || len(resp.Partitions) != 1 || got.TopicID != stream.MetadataTopic ||
		got.Partition != 0 || !resp.ByID || resp.SessionID != 0 || got.Redirects || got.Aborted != nil {
		return "the response must have only the result for the metadata log"
	} else if got.Err == errcode.None && got.CurrentEpoch != f.asked.CurrentEpoch {
		return "a leader serves only its own epoch"
	} else if f.reading { // the other fields are from an earlier step
		located := c.step.Event.Located
		return unless(located != nil && got.Err == located.Partitions[0].Err, "the read had another result")
	}
	var k causes
	c.leaderErrors(&k, f.asked.CurrentEpoch)
	k.must(f.from.ID == c.self || f.asked.LastFetchedEpoch > f.asked.CurrentEpoch, errcode.InvalidRequest)
	names := func(q *oracle.QuorumState) bool { // a leader names itself only when its epoch is durable
		return got.CurrentEpoch == q.Epoch && slices.Contains(c.namedLeaders(q), int32(got.CurrentLeader)) ||
			q.Role == leader && !q.Active && got.CurrentEpoch == q.Epoch-1 && got.CurrentLeader == record.NoNode
	}
	var nodes []api.Node
	if id := got.CurrentLeader; id > 0 && (id != c.self || c.readLog || resp.Nodes != nil) {
		nodes = []api.Node{{ID: id, Host: c.quorum.HostOf(id), Port: controllerPort}}
	}
	switch want := errcode.Code(k.code(int16(got.Err))); {
	case got.Err != want:
		return fmt.Sprintf("the error must be %v", want)
	case !names(&c.is) && !names(&c.was) || !slices.Equal(resp.Nodes, nodes):
		return fmt.Sprintf("it knows leader %d in epoch %d", c.is.Leader, c.is.Epoch)
	case want != errcode.None:
		return unless(got.HighWatermark == record.NoOffset && got.Extents == nil, "an error must have no data")
	}
	return c.checkFetchData(f, got)
}

// checkFetchData checks a successful response (KIP-595 and KIP-630).
func (c *Checker) checkFetchData(f *heldFetch, got *api.FetchResult) string {
	asked, end, kept := &f.asked, f.asked.Offset, c.snapshots.kept
	if got.Diverges && got.DivergingEnd == 0 && c.mayConflict(f.from.ID) {
		if p := c.progress[f.from]; p != nil {
			p.end = record.NoOffset
		}
		return ""
	} else if got.Diverges || got.HasSnapshot {
		end = record.NoOffset
	}
	p := c.count(f, end)
	told := p.told
	p.told = got.HighWatermark
	last := c.quorum.LastBatchUpTo(c.self, asked.LastFetchedEpoch)
	matches := last.Epoch == asked.LastFetchedEpoch && asked.Offset <= last.Next
	settled := c.snapshots.changedAt < c.now
	switch hw := got.HighWatermark; {
	case got.LastStable != hw, hw > c.is.HighWatermark, hw < c.was.HighWatermark && (hw >= 0 || c.was.Active):
		return fmt.Sprintf("the high watermark is %d", c.is.HighWatermark)
	case settled && (got.LogStart < c.snapshots.logStart || got.LogStart > c.snapshots.oldestValid().End):
		return fmt.Sprintf("the log start offset must be between %d and the oldest snapshot", c.snapshots.logStart)
	case got.HasSnapshot && settled:
		s := c.snapshots.find(got.SnapshotEnd)
		if s.Bytes == 0 || s.Epoch != got.SnapshotEpoch || s != &kept[len(kept)-1] && !kept[len(kept)-1].doubtful {
			return "that is not its newest snapshot"
		}
		return unless(got.LogStart > 0 && (asked.Offset <= got.LogStart ||
			asked.LastFetchedEpoch < c.snapshots.oldestValid().Epoch), "its log has that offset")
	case got.HasSnapshot:
	case asked.Offset < got.LogStart:
		return "only a snapshot has that offset"
	case last.Next > got.LogStart && asked.Offset > got.LogStart && (got.Diverges == matches ||
		got.Diverges && (got.DivergingEpoch != last.Epoch || got.DivergingEnd != last.Next)):
		return fmt.Sprintf("epoch %d of its log ends at offset %d", last.Epoch, last.Next)
	case got.Diverges || len(got.Extents) > 0:
	case asked.Offset < c.was.HighWatermark && c.was.Active:
		return "it has records at that offset"
	case c.now < f.until && hw == told && hw == c.was.HighWatermark:
		return "it has nothing new before the end of the maximum wait"
	}
	return ""
}

// responseDue: a leader responds to a fetch when its maximum wait ends, when the high watermark has moved, and when it
// learns of a later epoch.
func (c *Checker) responseDue() string {
	for i := range c.held {
		f := &c.held[i]
		p := c.progress[f.from]
		stale := p != nil && p.told >= 0 && p.told < c.is.HighWatermark && !c.mayConflict(f.from.ID)
		if !f.reading && (c.now > f.until+timerSlack || c.is.Epoch > f.asked.CurrentEpoch || stale) {
			return fmt.Sprintf("it must have responded to the fetch of node %d", f.from.ID)
		}
	}
	return c.changeDue()
}

// unless returns a finding if a condition does not hold.
func unless(holds bool, why string) string {
	if holds {
		return ""
	}
	return why
}
