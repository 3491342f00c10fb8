package request

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/security/access"
)

// Judge is the authorizer of one request. It checks the permissions that the request's Spec lists in Needs, removes the
// denied parts from the request, and reports them in the response.
type Judge struct {
	Rules        *access.Rules
	Subject      *access.Subject
	Image        *image.Image
	AtController bool // the request arrived on a controller listener
	AutoCreate   bool // a Metadata request creates the topics that do not exist
	key          api.Key
	Act          *Act // records denials; nil until the first one, unless the request is audited
}

// After is a function that edits the response after the request was handled. It adds errors for the denied parts, and
// removes the resources that the client may not see.
type After func(kmsg.Response)

// Authorizer authorizes a request. It returns either the response that rejects the whole request, or an optional After.
// The Spec is passed as an argument, because calling Lookup would create an initialization cycle.
type Authorizer func(j *Judge, s *Spec, req kmsg.Request) (denied kmsg.Response, after After)

// Request authorizes a request other than Produce and Fetch. If ok is false, the key has no
// authorization rule and must not be served.
func (j *Judge) Request(req kmsg.Request) (denied kmsg.Response, after After, ok bool) {
	j.key = api.Key(req.Key())
	s := Lookup(j.key)
	if s == nil || s.OwnDecoder {
		return nil, nil, false
	}
	needs := s.Needs
	if len(needs) > 0 && needs[0].When == AtController {
		if j.AtController {
			return j.requireAll(s, needs[:1], req, ""), nil, true
		}
		needs = needs[1:]
	}
	if s.Authorize != nil {
		denied, after = s.Authorize(j, s, req)
		return denied, after, true
	}
	if slices.ContainsFunc(needs, func(n Need) bool { return n.Told != Whole }) {
		return nil, nil, false
	}
	return j.requireAll(s, needs, req, ""), nil, true
}

// requireAll checks each of the required permissions on the named resource. It returns the error response for the first
// one that the client lacks, or nil.
func (j *Judge) requireAll(s *Spec, needs []Need, req kmsg.Request, name string) kmsg.Response {
	for i := range needs {
		if !j.permits(&needs[i], name) {
			return s.reject(req, needs[i].Code)
		}
	}
	return nil
}

// onResource authorizes a request that is allowed or denied as a whole and names one resource.
func onResource[Q kmsg.Request](name func(Q) string) Authorizer {
	return func(j *Judge, s *Spec, req kmsg.Request) (kmsg.Response, After) {
		return j.requireAll(s, s.Needs, req, name(req.(Q))), nil
	}
}

// permits reports whether the client has the required permission n on the named resource.
func (j *Judge) permits(n *Need, name string) bool {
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

// permitsTopic is like permits for a topic that is given by name or by ID. It returns false for an unknown ID, because
// the handler may have newer metadata, in which the ID belongs to a topic that nobody has authorized.
func (j *Judge) permitsTopic(n *Need, name string, id [16]byte) bool {
	name, known := j.topicName(name, id)
	return known && j.permits(n, name)
}

// topicError returns the error code for a topic that permitsTopic has refused.
func (j *Judge) topicError(n *Need, id [16]byte) errcode.Code {
	if _, known := j.topicName("", id); !known {
		return errcode.UnknownTopicID
	}
	return n.Code
}

// splitAllowed separates the allowed elements of a list from the denied ones.
func splitAllowed[T any](list []T, isAllowed func(*T) bool) (kept, denied []T) {
	for i := range list {
		if isAllowed(&list[i]) {
			kept = append(kept, list[i])
		} else {
			denied = append(denied, list[i])
		}
	}
	if kept == nil && list != nil {
		kept = []T{} // a nil list would mean "all"
	}
	return kept, denied
}

func (j *Judge) authorizedOperations(on kmsg.ACLResourceType, name string) int32 {
	return j.Rules.Operations(j.Subject, on, name)
}

// clusterOperations returns the authorized operations on the cluster: none without DESCRIBE.
func (j *Judge) clusterOperations() int32 {
	if !j.Rules.Allows(j.Subject, describe, cluster, access.ClusterName) {
		return 0
	}
	return j.authorizedOperations(cluster, access.ClusterName)
}

// notRequested is the value of AuthorizedOperations when the client did not request it.
const notRequested int32 = -1 << 31

// denialMessage returns Kafka's message for an authorization error.
func denialMessage(code errcode.Code) string {
	switch code {
	case topicDenied:
		return "Topic authorization failed."
	case groupDenied:
		return "Group authorization failed."
	case txnDenied:
		return "Transactional Id authorization failed."
	}
	return "Cluster authorization failed."
}
