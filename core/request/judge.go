package request

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/errcode"
	"odradek/core/image"
)

// Judge says what a client may have of its request, by the rows of Needs. What it may not is taken out of the request, and its answer tells so.
type Judge struct {
	Rules        *access.Rules
	Subject      *access.Subject
	Image        *image.Image
	Self         string // number of this broker
	AtController bool   // the request came to a listener of the controller's
	AutoCreate   bool   // Metadata makes topics that do not exist
	key          api.Key
	Act          *Act // takes what is refused; nil until something is, unless the request changes something
}

// After puts into an answer what the judge has to say, and takes out of it what the client must not learn.
type After func(kmsg.Response)

// judging is how the requests of a key are judged: what is refused as a whole is answered, and nobody else sees it.
type judging func(j *Judge, needs []Need, req kmsg.Request) (refused kmsg.Response, after After)

// Request judges a request other than Produce and Fetch. ok is false for a key that nobody has thought of: it is not served.
func (j *Judge) Request(req kmsg.Request) (refused kmsg.Response, after After, ok bool) {
	key := api.Key(req.Key())
	j.key = key
	needs, known := Needs[key]
	if !known {
		return nil, nil, false
	}
	if len(needs) > 0 && needs[0].When == AtController {
		if j.AtController {
			return j.whole(needs[:1], req, "")
		}
		needs = needs[1:]
	}
	if judge, special := judgings[key]; special {
		refused, after = judge(j, needs, req)
		return refused, after, true
	}
	return j.whole(needs, req, "")
}

// whole judges a request that is served or refused as one. name is the resource that it is about.
func (j *Judge) whole(needs []Need, req kmsg.Request, name string) (refused kmsg.Response, after After, ok bool) {
	for i := range needs {
		if needs[i].Told != Whole {
			return nil, nil, false
		}
		if !j.has(&needs[i], name) {
			return Refuse(req, needs[i].Code), nil, true
		}
	}
	return nil, nil, true
}

// has reports whether the client has what a need asks for of a resource of that name.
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

// need returns the first of the needs on that kind of resource.
func need(needs []Need, when When, on kmsg.ACLResourceType) *Need {
	for i := range needs {
		if n := &needs[i]; n.When == when && n.Any[len(n.Any)-1].On == on {
			return n
		}
	}
	panic("invariant: a judge asks for a need that its key has not")
}

// split takes out of a list what must not be served.
func split[T any](list []T, may func(*T) bool) (kept, refused []T) {
	for i := range list {
		if may(&list[i]) {
			kept = append(kept, list[i])
		} else {
			refused = append(refused, list[i])
		}
	}
	if kept == nil && list != nil {
		kept = []T{} // nothing is not everything
	}
	return kept, refused
}

func (j *Judge) operations(on kmsg.ACLResourceType, name string) int32 {
	return j.Rules.Operations(j.Subject, on, name)
}

// clusterOperations are the bits that answers tell about the cluster: none to who may not describe it.
func (j *Judge) clusterOperations() int32 {
	if !j.Rules.Allows(j.Subject, describe, cluster, access.ClusterName) {
		return 0
	}
	return j.operations(cluster, access.ClusterName)
}

// notAsked is what answers tell of rights that nobody has asked for.
const notAsked int32 = -1 << 31

// Refuse answers a request with one error for all of it.
func Refuse(req kmsg.Request, code errcode.Code) kmsg.Response {
	if q, ok := req.(*kmsg.AddPartitionsToTxnRequest); ok && q.Version >= 4 {
		resp := kmsg.NewPtrAddPartitionsToTxnResponse() // only brokers ask so: none of their transactions is named
		resp.Version, resp.ErrorCode = q.Version, int16(code)
		return resp
	}
	var message *string
	switch code {
	case noTopic, noGroup, noTxn, noCluster:
		said := refusal(code)
		message = &said
	}
	return ErrorResponse(req, code, message)
}

// refusal is Kafka's sentence for a code.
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
