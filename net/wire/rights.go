package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/request"
)

// Authorize has env judge requests by the ACLs of its image; settings that are nil let everybody do everything. The rules of the env before are taken over while the ACLs are the same. Until
// loaded is set the node does not know all of them, and nobody but super users may do anything.
func (env *Env) Authorize(settings *access.Settings, before *Env, loaded bool) {
	switch {
	case settings == nil:
	case before != nil && before.Rules != nil && before.Image.SameACLs(env.Image) && before.Rules.Loaded() == loaded:
		env.Rules = before.Rules
	default:
		env.Rules = access.NewRules(settings, env.Image, loaded)
	}
}

// rights are what a connection remembers of its client's, while the rules are the same.
type rights struct {
	rules *access.Rules
	user  access.Principal
	write map[string]bool // by topic
	read  map[string]bool
	txn   string // the transactional ID that was last allowed

	// Of the answering half: the fetch session that the last answer named, and the rules by which its partitions were judged.
	session  int32
	judgedBy *access.Rules
}

func (c *Conn) remembered(rules *access.Rules) *rights {
	r := &c.rights
	if r.rules != rules || r.user != c.subject.Principal || len(r.write)+len(r.read) >= namesMax {
		r.rules, r.user, r.write, r.read = rules, c.subject.Principal, map[string]bool{}, map[string]bool{}
		r.txn = ""
	}
	return r
}

func (c *Conn) mayWrite(rules *access.Rules, topic string) bool {
	r := c.remembered(rules)
	may, known := r.write[topic]
	if !known {
		may = c.may(rules, api.Produce, kmsg.ACLOperationWrite, topic)
		r.write[topic] = may
	}
	return may
}

func (c *Conn) mayTransact(rules *access.Rules, id string) bool {
	r := c.remembered(rules)
	if id != r.txn && rules.Allows(&c.subject, kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTransactionalId, id) {
		r.txn = id
	}
	return id == r.txn
}

func (c *Conn) mayRead(rules *access.Rules, topic string) bool {
	r := c.remembered(rules)
	may, known := r.read[topic]
	if !known {
		may = c.may(rules, api.Fetch, kmsg.ACLOperationRead, topic)
		r.read[topic] = may
	}
	return may
}

// may asks the rules, and notes a refusal: a client that asks again and again is told of once for each topic.
func (c *Conn) may(rules *access.Rules, key api.Key, operation kmsg.ACLOperation, topic string) bool {
	if rules.Allows(&c.subject, operation, kmsg.ACLResourceTypeTopic, topic) {
		return true
	}
	if c.denied == nil {
		c.denied = &request.Act{Who: c.subject, What: key}
	}
	c.denied.Deny(operation, kmsg.ACLResourceTypeTopic, topic)
	return false
}

// judge judges a request other than Produce and Fetch. done: it is answered.
func (c *Conn) judge(env *Env, req *contract.Request, v *Verdict) (done bool, err error) {
	subject := req.Subject
	j := &request.Judge{Rules: env.Rules, Subject: &subject, Image: env.Image,
		AtController: c.info.Control, AutoCreate: env.Creates, Act: request.ActOf(&subject, req.Body)}
	refused, after, ok := j.Request(req.Body)
	v.slot.audit = j.Act
	switch {
	case !ok:
		return false, NotServedError("no authorization rule is defined for this API key")
	case refused != nil:
		v.Submit, v.slot.done, v.slot.reply.Body = false, true, refused
		v.slot.judged()
		return true, nil
	}
	v.slot.after = after
	j.Act.Submit(req.Body)
	return false, nil
}

// judged has the rules see an answer before it leaves.
func (s *slot) judged() {
	if s.reply.Body != nil && s.after != nil {
		s.after(s.reply.Body)
	}
	if s.audit != nil && s.reply.Body != nil {
		s.audit.Outcome(s.reply.Body)
	}
	for i := range s.refused {
		if p := &s.refused[i]; s.reply.Fetch != nil {
			s.reply.Fetch.Partitions = append(s.reply.Fetch.Partitions, unreadable(p, errcode.TopicAuthorizationFailed))
		}
	}
}

// PendingAudits returns the audit entries of the requests in flight. Call it once, before Close: the broker carries out
// a request even if its client does not wait for the response.
func (c *Conn) PendingAudits() (acts []*request.Act) {
	for i := c.head; i < len(c.slots); i++ {
		if s := &c.slots[i]; s.audit != nil {
			if !s.done {
				s.audit.Abandon()
			}
			acts = append(acts, s.audit)
		}
	}
	return acts
}

func unreadable(p *api.FetchPartition, code errcode.Code) api.FetchResult {
	return api.FetchResult{Topic: p.Topic, TopicID: p.TopicID, Partition: p.Partition, Err: code, HighWatermark: record.NoOffset, LastStable: record.NoOffset, LogStart: record.NoOffset,
		CurrentLeader: record.NoNode, CurrentEpoch: record.NoEpoch}
}

// judgeFetch takes out of a Fetch what its client may not read. It reports whether the request is answered by that.
//
// An incremental fetch does not name what it goes on with, so its session counts only on the connection on which it was judged, and while the rules are the same; else the client is asked to name all.
func (c *Conn) judgeFetch(env *Env, req *api.FetchRequest, fromNode bool, v *Verdict) (answered bool) {
	rules := env.Rules
	answer := func(code errcode.Code) bool {
		resp := &api.FetchResponse{Err: code, ByID: req.ByID, Isolation: req.Isolation}
		for i := range req.Partitions {
			if code != errcode.InvalidFetchSessionEpoch {
				resp.Partitions = append(resp.Partitions, unreadable(&req.Partitions[i], code))
			}
		}
		v.slot.done, v.slot.reply.Fetch = true, resp
		return true
	}
	node := (c.info.Control || req.ReplicaID >= 0) && c.mayActAsNode(env)
	if c.info.Control && !node {
		return answer(errcode.ClusterAuthorizationFailed)
	}
	if fromNode || req.ReplicaID >= 0 && node {
		return false
	}
	incremental := req.SessionEpoch > api.InitialSessionEpoch
	if incremental && (c.rights.session != req.SessionID || c.rights.judgedBy != rules) {
		return answer(errcode.InvalidFetchSessionEpoch)
	}
	kept := slices.DeleteFunc(req.Partitions, func(p api.FetchPartition) bool {
		name, known := topicName(env.Image, &p, req.ByID)
		if !known || req.ReplicaID < 0 && c.mayRead(rules, name) {
			return false
		}
		v.slot.refused = append(v.slot.refused, p)
		return true
	})
	if len(v.slot.refused) > 0 && incremental {
		v.slot.refused = nil
		return answer(errcode.InvalidFetchSessionEpoch)
	}
	if len(v.slot.refused) > 0 && req.SessionEpoch == api.InitialSessionEpoch { // in a session the refusal would be told once
		req.SessionEpoch = api.FinalSessionEpoch
	}
	req.Partitions, v.slot.rules = kept, rules
	return false
}

// topicName is what the rules know a topic by. One whose id nobody knows has none, and is answered as such.
func topicName(img *image.Image, p *api.FetchPartition, byID bool) (name string, known bool) {
	if p.Topic != "" || !byID {
		return p.Topic, true
	}
	t, ok := img.TopicByID(p.TopicID)
	if !ok {
		return "", false
	}
	return t.Name, true
}
