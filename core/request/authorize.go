package request

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
)

// Judge authorizes one request against the Needs of its Spec. It removes the denied parts from the
// request, and reports them in the response.
type Judge struct {
	Rules        *access.Rules
	Subject      *access.Subject
	Image        *image.Image
	AtController bool // the request arrived on a controller listener
	AutoCreate   bool // Metadata creates topics that do not exist
	key          api.Key
	Act          *Act // records denials; nil until the first one, unless the request is audited
}

// After adds the denied parts to a response, and removes what the client may not see.
type After func(kmsg.Response)

// Authorizer authorizes a request. It returns either the response that rejects the whole request, or an optional After.
// It receives its own Spec because a lookup would be an initialization cycle.
type Authorizer func(j *Judge, s *Spec, req kmsg.Request) (refused kmsg.Response, after After)

// Request authorizes a request other than Produce and Fetch. If ok is false, the key has no
// authorization rule and must not be served.
func (j *Judge) Request(req kmsg.Request) (refused kmsg.Response, after After, ok bool) {
	j.key = api.Key(req.Key())
	s := Lookup(j.key)
	if s == nil || s.OwnDecoder {
		return nil, nil, false
	}
	needs := s.Needs
	if len(needs) > 0 && needs[0].When == AtController {
		if j.AtController {
			return j.whole(s, needs[:1], req, ""), nil, true
		}
		needs = needs[1:]
	}
	if s.Authorize != nil {
		refused, after = s.Authorize(j, s, req)
		return refused, after, true
	}
	if slices.ContainsFunc(needs, func(n Need) bool { return n.Told != Whole }) {
		return nil, nil, false
	}
	return j.whole(s, needs, req, ""), nil, true
}

// whole returns the error response for the first need that the client lacks on the named resource, or nil.
func (j *Judge) whole(s *Spec, needs []Need, req kmsg.Request, name string) kmsg.Response {
	for i := range needs {
		if !j.has(&needs[i], name) {
			return s.refuse(req, needs[i].Code)
		}
	}
	return nil
}

// onResource authorizes a request that is allowed or denied as a whole and names one resource.
func onResource[Q kmsg.Request](name func(Q) string) Authorizer {
	return func(j *Judge, s *Spec, req kmsg.Request) (kmsg.Response, After) {
		return j.whole(s, s.Needs, req, name(req.(Q))), nil
	}
}

// has reports whether the client meets a need on the named resource.
func (j *Judge) has(n *Need, name string) bool {
	if slices.ContainsFunc(n.Any, func(r Right) bool {
		if r.On == cluster {
			return j.Rules.Allows(j.Subject, r.Operation, cluster, access.ClusterName)
		}
		return j.Rules.Allows(j.Subject, r.Operation, r.On, name)
	}) {
		return true
	}
	if n.Told != Filter && n.When != Configs {
		last := n.Any[len(n.Any)-1]
		if last.On == cluster {
			name = access.ClusterName
		}
		j.deny(last, name)
	}
	return false
}

func (j *Judge) deny(r Right, name string) {
	if j.Act == nil {
		j.Act = &Act{Who: *j.Subject, What: j.key}
	}
	j.Act.Deny(r.Operation, r.On, name)
}

// topicName returns the name of a topic given by name or by ID. It returns false for an unknown ID.
func (j *Judge) topicName(name string, id [16]byte) (string, bool) {
	if id == [16]byte{} {
		return name, true
	}
	t, ok := j.Image.TopicByID(id)
	if !ok {
		return "", false
	}
	return t.Name, true
}

// hasTopic is has for a topic given by name or by ID. An unknown ID passes, and the handler reports
// it.
func (j *Judge) hasTopic(n *Need, name string, id [16]byte) bool {
	name, known := j.topicName(name, id)
	return !known || j.has(n, name)
}

// split separates the allowed elements of a list from the denied ones.
func split[T any](list []T, may func(*T) bool) (kept, refused []T) {
	for i := range list {
		if may(&list[i]) {
			kept = append(kept, list[i])
		} else {
			refused = append(refused, list[i])
		}
	}
	if kept == nil && list != nil {
		kept = []T{} // a nil list would mean "all"
	}
	return kept, refused
}

func (j *Judge) operations(on kmsg.ACLResourceType, name string) int32 {
	return j.Rules.Operations(j.Subject, on, name)
}

// clusterOperations returns the authorized operations on the cluster: none without DESCRIBE.
func (j *Judge) clusterOperations() int32 {
	if !j.Rules.Allows(j.Subject, describe, cluster, access.ClusterName) {
		return 0
	}
	return j.operations(cluster, access.ClusterName)
}

// notAsked is the value of AuthorizedOperations when the client did not request it.
const notAsked int32 = -1 << 31

// refusal returns Kafka's message for an authorization error.
func refusal(code errcode.Code) string {
	switch code {
	case noTopic:
		return "Topic authorization failed."
	case noGroup:
		return "Group authorization failed."
	case noTxn:
		return "Transactional Id authorization failed."
	}
	return "Cluster authorization failed."
}
