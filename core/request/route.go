package request

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/coordinator"
	"odradek/core/errcode"
)

// Route describes how a request reaches the coordinators of one kind. Each serves one partition
// of the coordinator's internal topic.
type Route struct {
	Kind config.CoordinatorKind
	// AllShards sends the unchanged request to every coordinator on the node. Set either this or Split.
	AllShards bool
	// Split divides the request into one part per coordinator. It calls place to find the coordinator of each group or
	// ID in the request.
	Split Splitter
	// Merge adds the response of one part to the others. It is nil if there is always one part.
	Merge func(all, part kmsg.Response)
	// Order sorts the merged response. Optional.
	Order func(kmsg.Request, kmsg.Response)
	// ReadOnly requests change no state, so a panic in the handler does not reload the coordinator.
	ReadOnly bool
	// Protocol names the optional group protocol that the request belongs to, if any.
	Protocol string
	// Oversized reports whether the request has a field that is too large for the coordinator's records. It is
	// optional. The coordinator calls it through the package's function Oversized.
	Oversized func(kmsg.Request) bool
	// AdjustError changes the response that CoordinatorError returns. Optional.
	AdjustError func(kmsg.Request, kmsg.Response)
}

// Splitter divides a request into the parts that single coordinators serve.
type Splitter func(req kmsg.Request, place coordinator.Place) []coordinator.Part

// ConsumerProtocol is the Route.Protocol of the KIP-848 requests.
const ConsumerProtocol = "consumer"

// RouteOf returns the route of a key, or nil if no coordinator serves the key.
func RouteOf(key api.Key) *Route {
	if s := Lookup(key); s != nil {
		return s.Route
	}
	return nil
}

// Split divides a coordinator request into one part per coordinator. It returns nil for a request that goes to all
// coordinators.
func Split(req kmsg.Request, place coordinator.Place) []coordinator.Part {
	route := RouteOf(api.Key(req.Key()))
	if route.AllShards {
		return nil
	}
	return route.Split(req, place)
}

// Merge adds the response of one coordinator to the responses of the others.
func Merge(all, part kmsg.Response) {
	route := RouteOf(api.Key(all.Key()))
	if route.Merge == nil {
		panic("invariant: cannot merge responses from several coordinators for " + kmsg.NameForKey(all.Key()))
	}
	route.Merge(all, part)
}

// CoordinatorError returns the error response of a coordinator, for example when another node leads
// its partition or it is still loading.
func CoordinatorError(req kmsg.Request, code errcode.Code) kmsg.Response {
	s := Lookup(api.Key(req.Key()))
	resp := s.Errors.response(req, code, nil)
	if s.Route.AdjustError != nil {
		s.Route.AdjustError(req, resp)
	}
	return resp
}

// Oversized reports whether a coordinator request has a field that is too large for the coordinator's records.
func Oversized(req kmsg.Request) bool {
	route := RouteOf(api.Key(req.Key()))
	return route != nil && route.Oversized != nil && route.Oversized(req)
}

// MaxStringBytes is the longest string that a stored record can hold. Flexible request versions can
// carry longer ones.
const MaxStringBytes = 1<<15 - 1

func tooLong(texts ...string) bool {
	return slices.ContainsFunc(texts, func(s string) bool { return len(s) > MaxStringBytes })
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// byName routes a whole request by the one group or transactional ID that it names.
func byName[Q kmsg.Request](name func(Q) string) Splitter {
	return func(req kmsg.Request, place coordinator.Place) []coordinator.Part {
		return []coordinator.Part{{Partition: place(name(req.(Q))), Request: req}}
	}
}

// requestPointer is a pointer to one of kmsg's request types.
type requestPointer[T any] interface {
	*T
	kmsg.Request
}

// byGroups splits a request that has a list of group names.
func byGroups[T any, Q requestPointer[T]](groups func(Q) *[]string) Splitter {
	return func(req kmsg.Request, place coordinator.Place) []coordinator.Part {
		return byPartition(req.(Q), place, groups, func(name string) string { return name })
	}
}

// byPartition returns one copy of a request for each partition, with the list elements that belong
// to it. Partitions are in the order of their first element.
func byPartition[T, E any, Q requestPointer[T]](req Q, place coordinator.Place, list func(Q) *[]E,
	name func(E) string) (parts []coordinator.Part) {
	lists := map[int32]*[]E{}
	for _, element := range *list(req) {
		partition := place(name(element))
		own := lists[partition]
		if own == nil {
			part := *req
			own = list(&part)
			*own, lists[partition] = nil, own
			parts = append(parts, coordinator.Part{Partition: partition, Request: Q(&part)})
		}
		*own = append(*own, element)
	}
	return parts
}

func merger[A kmsg.Response](merge func(all, part A)) func(all, part kmsg.Response) {
	return func(all, part kmsg.Response) { merge(all.(A), part.(A)) }
}

func predicate[Q kmsg.Request](holds func(Q) bool) func(kmsg.Request) bool {
	return func(req kmsg.Request) bool { return holds(req.(Q)) }
}
