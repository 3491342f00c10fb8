package request

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/record"
)

// maxShareKeyBytes limits the total size of the keys in one request to the share coordinator. Every key repeats the
// group ID, so a small request could otherwise cause gigabytes of work. It allows about 100,000 partitions.
const maxShareKeyBytes = 8 << 20

// stateRequest gives access to a request R of the share coordinator, with topics T and partitions P. All five requests
// have the same structure, but kmsg has separate types for each.
type stateRequest[R, T, P any] struct {
	fields    func(*R) (group string, topics *[]T)
	topic     func(*T) (id *[16]byte, partitions *[]P)
	partition func(*P) int32
}

// stateResponse is like stateRequest for the response types.
type stateResponse[R, T, P any] struct {
	topics    func(*R) *[]T
	topic     func(*T) (id *[16]byte, partitions *[]P)
	partition func(*P) (number *int32, code *int16, message **string)
}

func stateRequestOf[R, T, P any](fields func(*R) (string, *[]T), topic func(*T) (*[16]byte, *[]P),
	partition func(*P) int32) stateRequest[R, T, P] {
	return stateRequest[R, T, P]{fields, topic, partition}
}

func stateResponseOf[R, T, P any](topics func(*R) *[]T, topic func(*T) (*[16]byte, *[]P),
	partition func(*P) (*int32, *int16, **string)) stateResponse[R, T, P] {
	return stateResponse[R, T, P]{topics, topic, partition}
}

// makeStateSpec builds the Spec of a request to the share coordinator from the shape of its partitions.
func makeStateSpec[Q, QT, QP, A, AT, AP any](key api.Key, partition Shape, q stateRequest[Q, QT, QP],
	a stateResponse[A, AT, AP]) *Spec {
	name := func(req kmsg.Request, resp kmsg.Response) {
		_, asked := q.fields(any(req).(*Q))
		topics := make([]AT, len(*asked))
		for i := range topics {
			askedID, askedPartitions := q.topic(&(*asked)[i])
			id, partitions := a.topic(&topics[i])
			*id, *partitions = *askedID, make([]AP, len(*askedPartitions))
			for j := range *partitions {
				a.reset(&(*partitions)[j], q.partition(&(*askedPartitions)[j]))
			}
		}
		*a.list(resp) = topics
	}
	return &Spec{
		Key:        key,
		Shape:      Shape{Text(), Array(Fixed(16), Array(partition...))},
		Needs:      nodesOnly,
		LightBytes: memberLightBytes,
		FromBroker: func(kmsg.Request) (record.NodeID, bool) { return record.NoNode, true },
		Errors:     &ErrorForm{name: name, parts: a.visitErrors, clear: a.clear},
		Route: &Route{
			Kind:      config.ShareCoordinator,
			Split:     q.split,
			Merge:     func(all, part kmsg.Response) { *a.list(all) = append(*a.list(all), *a.list(part)...) },
			Order:     a.joinTopics,
			Oversized: q.oversized,
			ReadOnly:  key == api.ReadShareGroupStateSummary,
		},
	}
}

// count returns the number of partitions in a request. As in Kafka, it returns 0 if the group ID is empty or any topic
// has no partitions.
func (f stateRequest[R, T, P]) count(req kmsg.Request) (n int) {
	group, topics := f.fields(any(req).(*R))
	for i := range *topics {
		_, partitions := f.topic(&(*topics)[i])
		if group == "" || len(*partitions) == 0 {
			return 0
		}
		n += len(*partitions)
	}
	return n
}

func (f stateRequest[R, T, P]) oversized(req kmsg.Request) bool {
	group, _ := f.fields(any(req).(*R))
	return tooLong(group) || f.count(req) > maxShareKeyBytes/(len(group)+64)
}

func (f stateRequest[R, T, P]) split(req kmsg.Request, place coordinator.Place) (parts []coordinator.Part) {
	group, topics := f.fields(any(req).(*R))
	n := f.count(req)
	if n == 0 {
		return nil
	}
	whole := n == 1 || f.oversized(req)
	lists := map[int32]*[]T{}
	for i := range *topics {
		id, partitions := f.topic(&(*topics)[i])
		for j := range *partitions {
			shard := place(coordinator.ShareKey(group, *id, f.partition(&(*partitions)[j])))
			if whole {
				return []coordinator.Part{{Partition: shard, Request: req}}
			}
			list := lists[shard]
			if list == nil {
				part := *any(req).(*R)
				_, list = f.fields(&part)
				*list, lists[shard] = nil, list
				parts = append(parts, coordinator.Part{Partition: shard, Request: any(&part).(kmsg.Request)})
			}
			// Add one topic entry for each partition; joinTopics merges the entries in the response.
			*list = append(*list, (*topics)[i])
			_, own := f.topic(&(*list)[len(*list)-1])
			*own = (*partitions)[j : j+1]
		}
	}
	return parts
}

func (f stateResponse[R, T, P]) list(resp kmsg.Response) *[]T { return f.topics(any(resp).(*R)) }

func (f stateResponse[R, T, P]) each(resp kmsg.Response, visit func(*P)) {
	topics := *f.list(resp)
	for i := range topics {
		_, partitions := f.topic(&topics[i])
		for j := range *partitions {
			visit(&(*partitions)[j])
		}
	}
}

func (f stateResponse[R, T, P]) reset(p *P, partition int32) {
	*p = *new(P)
	any(p).(interface{ Default() }).Default()
	number, _, _ := f.partition(p)
	*number = partition
}

func (f stateResponse[R, T, P]) clear(resp kmsg.Response) {
	f.each(resp, func(p *P) {
		number, _, _ := f.partition(p)
		f.reset(p, *number)
	})
}

func (f stateResponse[R, T, P]) visitErrors(resp kmsg.Response, visit Visit) {
	f.each(resp, func(p *P) {
		_, code, message := f.partition(p)
		visit(code, message)
	})
}

// joinTopics gives each topic of a response a single entry.
func (f stateResponse[R, T, P]) joinTopics(_ kmsg.Request, resp kmsg.Response) {
	topics := *f.list(resp)
	if len(topics) < 2 {
		return
	}
	slices.SortStableFunc(topics, func(a, b T) int {
		x, _ := f.topic(&a)
		y, _ := f.topic(&b)
		return bytes.Compare(x[:], y[:])
	})
	joined := topics[:1]
	for i := 1; i < len(topics); i++ {
		id, partitions := f.topic(&topics[i])
		if lastID, last := f.topic(&joined[len(joined)-1]); *lastID == *id {
			*last = append(*last, *partitions...)
		} else {
			joined = append(joined, topics[i])
		}
	}
	*f.list(resp) = joined
}
