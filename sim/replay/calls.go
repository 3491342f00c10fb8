package replay

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/contract"
)

// callMatcher assigns recorded responses to the replayed fetches. Two releases may start their fetches from several
// leaders in a different order, so the same fetch can have a different request ID in the replay.
type callMatcher struct {
	fetches []openFetch
}

type openFetch struct {
	recorded, replayed contract.CallID
	request            *kmsg.FetchRequest
}

func (m *callMatcher) add(calls []contract.Call) {
	for _, c := range calls {
		if request, ok := c.Body.(*kmsg.FetchRequest); ok {
			m.fetches = append(m.fetches, openFetch{c.ID, c.ID, request})
		}
	}
}

// matchResponse returns the event for a recorded response. If reassign is set, the response goes to the fetch that
// requested its partitions, even if that fetch has another ID.
func (m *callMatcher) matchResponse(recorded *contract.Event, reassign bool) *contract.Event {
	i := slices.IndexFunc(m.fetches, func(f openFetch) bool { return f.recorded == recorded.Call })
	if i < 0 {
		return recorded
	}
	if response, ok := recorded.Answer.(*kmsg.FetchResponse); ok && reassign && !m.fetches[i].asksFor(response) {
		if j := slices.IndexFunc(m.fetches, func(f openFetch) bool { return f.asksFor(response) }); j >= 0 &&
			m.fetches[i].request.SessionEpoch <= 0 {
			m.fetches[i].recorded, i = m.fetches[j].recorded, j
		}
	}
	ev := *recorded
	ev.Call = m.fetches[i].replayed
	m.fetches = slices.Delete(m.fetches, i, i+1)
	return &ev
}

// asksFor reports whether the fetch names the first partition of a response.
func (f openFetch) asksFor(response *kmsg.FetchResponse) bool {
	if len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 {
		return false
	}
	first := &response.Topics[0]
	return slices.ContainsFunc(f.request.Topics, func(t kmsg.FetchRequestTopic) bool {
		return t.TopicID == first.TopicID && slices.ContainsFunc(t.Partitions,
			func(p kmsg.FetchRequestTopicPartition) bool { return p.Partition == first.Partitions[0].Partition })
	})
}
