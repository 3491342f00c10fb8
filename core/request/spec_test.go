package request

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/coordinator"
	"odradek/core/errcode"
	"odradek/internal/testkit/strange"
)

// collect maps the key of each Spec to one of its properties.
func collect[T any](property func(*Spec) (T, bool)) map[api.Key]T {
	out := map[api.Key]T{}
	for _, s := range specs {
		if s == nil {
			continue
		}
		if v, ok := property(s); ok {
			out[s.Key] = v
		}
	}
	return out
}

// missing names the first required field that a Spec lacks, or returns "".
func missing(s *Spec) string {
	needsAuthorizer := slices.ContainsFunc(s.Needs, func(n Need) bool {
		return n.Told != Whole || slices.ContainsFunc(n.Any, func(r Right) bool { return r.On != cluster })
	})
	canDenyAll := slices.ContainsFunc(s.Needs, func(n Need) bool { return n.Told == Whole })
	switch {
	case s.Shape == nil:
		return "Shape"
	case s.Needs == nil:
		return "Needs"
	case s.OwnDecoder:
		return ""
	case s.Authorize == nil && needsAuthorizer:
		return "Authorize"
	case s.Errors == nil && (canDenyAll || s.Audit != nil || s.Route != nil):
		return "Errors"
	case s.Route == nil:
		return ""
	case s.Route.AllShards == (s.Route.Split != nil):
		return "Route.Split"
	case s.Route.Merge == nil && hasSeveralParts(s):
		return "Route.Merge"
	}
	return ""
}

// hasSeveralParts reports whether some random request is served by more than one coordinator.
func hasSeveralParts(s *Spec) bool {
	if s.Route.AllShards {
		return true
	}
	row, _ := api.Lookup(s.Key)
	generator := strange.New(1, []api.Range{row})
	for range 200 {
		req := generator.Request()
		if q, ok := req.(*kmsg.InitProducerIDRequest); ok && q.TransactionalID == nil {
			continue
		}
		if len(s.Route.Split(req, coordinator.Among(50))) > 1 {
			return true
		}
	}
	return false
}

func TestEveryServedKeyHasACompleteSpec(t *testing.T) {
	unserved := collect(func(s *Spec) (*Spec, bool) { return s, true })
	for _, row := range slices.Concat(api.Served, api.ByController, api.TierServed, api.TierByController,
		api.MirrorServed, api.IcebergServed) {
		delete(unserved, row.Key)
		if s := Lookup(row.Key); s == nil {
			t.Errorf("%s has no Spec: declare one and add it to the list of its family", row.Name)
		} else if field := missing(s); field != "" {
			t.Errorf("the Spec of %s lacks %s", row.Name, field)
		}
	}
	for key := range unserved {
		t.Errorf("%v has a Spec, but no listener serves it", key)
	}
}

func TestIncompleteSpecsAreDetected(t *testing.T) {
	for field, remove := range map[string]func(*Spec){
		"Shape":       func(s *Spec) { s.Shape = nil },
		"Needs":       func(s *Spec) { s.Needs = nil },
		"Authorize":   func(s *Spec) { s.Authorize = nil },
		"Errors":      func(s *Spec) { s.Errors = nil },
		"Route.Split": func(s *Spec) { s.Route = &Route{Merge: s.Route.Merge} },
		"Route.Merge": func(s *Spec) { s.Route = &Route{Split: s.Route.Split} },
	} {
		s := deleteGroupsSpec
		if remove(&s); missing(&s) != field {
			t.Errorf("a Spec without %s lacks %q", field, missing(&s))
		}
	}
}

// The core rejects these requests when their handler panics, so each needs an error response.
func TestGuardedReadsHaveErrorResponses(t *testing.T) {
	for _, key := range []api.Key{api.ListOffsets, api.OffsetForLeaderEpoch, api.DescribeProducers,
		api.DescribeLogDirs, api.DescribeQuorum} {
		if Refuse(kmsg.RequestForKey(int16(key)), errcode.UnknownServerError) == nil {
			t.Errorf("%v has no error response", key)
		}
	}
}
