package health

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/internal/base/trouble"
)

// maxVoterSilence is how long a voter may go without fetching from the leader. A healthy voter fetches twice per
// second.
const maxVoterSilence = 5 * time.Second

func (a *assessment) controllers() {
	if a.Leaderless {
		a.add(trouble.Uncontrolled())
		return
	}
	if a.Quorum == nil {
		return
	}
	for _, v := range a.Quorum.Voters {
		silent, follows := a.sinceLastFetch(v.ID)
		if v.ID == a.Quorum.Leader || a.fenced(v.ID) || isDemoted(a.report.Troubles, v.ID) {
			continue // a fenced or demoted node is reported as a broker
		}
		if why := a.Quorum.CannotVote[v.ID]; a.replaced(v) {
			t := trouble.CannotVote(v.ID,
				"the controller's metadata directory ID differs from the ID recorded in the quorum's voter set")
			t.Next = fmt.Sprint("odradek quorum replace ", v.ID)
			a.add(t)
			continue
		} else if follows && silent <= maxVoterSilence {
			if why != "" && a.Silent[v.ID] == nil {
				a.add(trouble.CannotVote(v.ID, why))
			}
			continue
		}
		t := Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("controller ", v.ID), Next: trouble.LostNode,
			Text: fmt.Sprintf("controller %d is not fetching from the active controller, %d", v.ID, a.Quorum.Leader)}
		if follows {
			t.Text, t.Since = fmt.Sprintf("controller %d is offline", v.ID), a.At.Add(-silent)
			t.Effect = "it is stopped or unreachable, or its disk hangs"
		}
		a.add(t)
	}
}

// replaced reports whether the voter's node now fetches as an observer with a different directory ID.
func (a *assessment) replaced(v clientlib.QuorumReplica) bool {
	return slices.ContainsFunc(a.Quorum.Observers, func(o clientlib.QuorumReplica) bool {
		return o.ID == v.ID && o.Directory != v.Directory && o.LastFetch > v.LastFetch
	})
}

// truncations reports brokers that have truncated committed records, or that decline to truncate them.
func (a *assessment) truncations() {
	for _, id := range slices.Sorted(maps.Keys(a.truncated)) {
		t := a.truncated[id]
		if t.Refused > 0 {
			a.add(trouble.KeepsCommitted(id, t.Example))
		}
		if t.Done > 0 {
			a.add(trouble.Truncated(id, t.Offsets, t.Latest, a.At.Add(-time.Duration(t.AgoMs)*time.Millisecond), a.At))
		}
	}
}

func (a *assessment) dynamicConfigs() {
	for _, t := range slices.Concat(a.configFailures, a.pausedDeletions) {
		if t != nil {
			a.add(*t)
		}
	}
}

func (a *assessment) fenced(id int32) bool {
	return slices.ContainsFunc(a.Brokers, func(b clientlib.Registered) bool { return b.ID == id && b.Fenced })
}

// sinceLastFetch returns the time since a node last fetched from the quorum leader. follows is false if it never did,
// or if the quorum is unknown.
func (s *State) sinceLastFetch(id int32) (silent time.Duration, follows bool) {
	q := s.Quorum
	if q == nil {
		return 0, false
	}
	of := func(id int32) int64 {
		for _, list := range [][]clientlib.QuorumReplica{q.Voters, q.Observers} {
			for i := range list {
				if list[i].ID == id {
					return list[i].LastFetch
				}
			}
		}
		return -1
	}
	leader, last := of(q.Leader), of(id)
	if leader < 0 { // Kafka before 3.3 reports no timestamps
		return 0, true
	}
	return time.Duration(leader-last) * time.Millisecond, last >= 0
}

func (a *assessment) brokers() {
	for i := range a.Brokers {
		b := &a.Brokers[i]
		if !b.Fenced {
			err := a.Silent[b.ID]
			if code := clientlib.Code(err); denied(err) { // reported by the permissions check
				a.report.Online++
				continue
			} else if code != errcode.None { // an error response shows that the broker is running
				a.add(Trouble{Urgency: Soon, Broker: -1, Key: fmt.Sprint("refuses ", b.ID),
					Text: fmt.Sprintf("broker %d rejected the request to describe its log directories: %v", b.ID,
						code)})
			} else if err != nil {
				a.add(Trouble{Urgency: Now, Broker: b.ID, Key: fmt.Sprint("broker ", b.ID), Next: trouble.LostNode,
					Text: fmt.Sprintf("broker %d at %s is not responding", b.ID, b.Address)})
				continue
			}
			a.report.Online++
			continue
		}
		t := trouble.Fenced(b.ID, b.Address)
		if silent, known := a.sinceLastFetch(b.ID); known && silent > 0 {
			t.Since = a.At.Add(-silent)
		}
		a.add(t)
	}
}

func (a *assessment) directories() {
	reported := slices.Concat(a.reported...)
	for i := range a.Dirs {
		d := &a.Dirs[i]
		dir := trouble.Directory{Broker: d.Broker, Path: d.Path, Free: d.FreeBytes, Total: d.TotalBytes}
		if d.Err != nil {
			dir.Failed = clientlib.Code(d.Err).String()
		}
		if t, ok := dir.Trouble(); ok && !dir.LacksInodes(reported) {
			a.add(t)
		}
	}
}
