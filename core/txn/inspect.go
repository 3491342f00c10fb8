package txn

import (
	"regexp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/core/record"
)

// describe describes one transactional ID. Split passes the IDs of a request one at a time.
func (s *Shard) describe(token uint64, q *kmsg.DescribeTransactionsRequest, out *coordinator.Out) {
	id := q.TransactionalIDs[0]
	d := kmsg.NewDescribeTransactionsResponseTransactionState()
	d.TransactionalID = id
	if t := s.ids[id]; id == "" {
		d.ErrorCode = int16(errcode.InvalidRequest)
	} else if t == nil {
		d.ErrorCode = int16(errcode.TxnIDNotFound)
	} else {
		d.State, d.TimeoutMillis, d.StartTimestamp = t.state.String(), t.timeoutMs, int64(t.began)
		d.ProducerID, d.ProducerEpoch = int64(t.producer), t.epoch
		for _, p := range t.partitions {
			if n := len(d.Topics); n == 0 || d.Topics[n-1].Topic != p.topic {
				d.Topics = append(d.Topics, kmsg.DescribeTransactionsResponseTransactionStateTopic{Topic: p.topic})
			}
			last := &d.Topics[len(d.Topics)-1]
			last.Partitions = append(last.Partitions, p.partition)
		}
	}
	resp := q.ResponseKind().(*kmsg.DescribeTransactionsResponse)
	resp.TransactionStates = []kmsg.DescribeTransactionsResponseTransactionState{d}
	reply(out, token, coordinator.ScopeOf(id), resp)
}

const maxPattern = 1 << 10 // the maximum length of a regular expression, in bytes

// unusedStateNames lists the states that Kafka accepts as filters, but that this coordinator never uses.
var unusedStateNames = []string{"Dead", "PrepareEpochFence"}

// CheckFilters returns the response of a broker without transactional IDs, and the pattern of the request, if any.
func CheckFilters(q *kmsg.ListTransactionsRequest) (*kmsg.ListTransactionsResponse, *regexp.Regexp) {
	resp := q.ResponseKind().(*kmsg.ListTransactionsResponse)
	for _, name := range q.StateFilters {
		if !slices.Contains(stateNames[:], name) && !slices.Contains(unusedStateNames, name) {
			resp.UnknownStateFilters = append(resp.UnknownStateFilters, name)
		}
	}
	var pattern *regexp.Regexp
	if p := q.TransactionalIDPattern; q.Version >= 2 && p != nil && *p != "" {
		var err error
		if len(*p) <= maxPattern {
			pattern, err = regexp.Compile("^(?:" + *p + ")$")
		}
		if pattern == nil || err != nil {
			resp.ErrorCode = int16(errcode.InvalidRegularExpression)
		}
	}
	return resp, pattern
}

// list returns the transactional IDs that match the filters of a request.
func (s *Shard) list(in *coordinator.In, token uint64, q *kmsg.ListTransactionsRequest, out *coordinator.Out) {
	resp, pattern := CheckFilters(q)
	if resp.ErrorCode != 0 {
		reply(out, token, coordinator.NoWait, resp)
		return
	}
	for _, t := range s.order {
		running := int64(in.Wall - t.began) // as in Kafka, an ID without a transaction has the maximum duration
		switch {
		case len(q.StateFilters) > 0 && !slices.Contains(q.StateFilters, t.state.String()),
			len(q.ProducerIDFilters) > 0 && !slices.Contains(q.ProducerIDFilters, int64(t.producer)),
			q.Version >= 1 && q.DurationFilterMillis >= 0 && running <= q.DurationFilterMillis,
			pattern != nil && !pattern.MatchString(t.id):
			continue
		}
		resp.TransactionStates = append(resp.TransactionStates, kmsg.ListTransactionsResponseTransactionState{
			TransactionalID: t.id, ProducerID: int64(t.producer), TransactionState: t.state.String()})
	}
	reply(out, token, coordinator.AllScopes, resp)
}

// Tally holds the metrics of transaction coordinators.
type Tally struct {
	IDs     int64
	Open    int64             // the number of transactions in the state Ongoing
	Oldest  record.UnixMillis // the start of the oldest open transaction, or 0
	Ending  int64             // the number of transactions in PrepareCommit or PrepareAbort
	Markers int64             // markers that are not written yet
}

// Count adds transactional IDs to a tally, starting at index from. It decrements *n for each ID and stops at zero. It
// returns the index at which to continue, and whether any IDs remain.
func (s *Shard) Count(from int, n *int, t *Tally) (next int, more bool) {
	for ; from < len(s.order); from++ {
		if *n <= 0 {
			return from, true
		}
		*n--
		t.IDs++
		switch x := s.order[from]; {
		case x.state == Ongoing:
			if t.Open++; t.Oldest == 0 || x.began < t.Oldest {
				t.Oldest = x.began
			}
		case x.state.decided():
			t.Ending++
			// Until the decision is committed, all markers count as unwritten.
			t.Markers += int64(max(x.unwrittenMarkers, len(x.partitions)-len(x.markers)))
		}
	}
	return 0, false
}
