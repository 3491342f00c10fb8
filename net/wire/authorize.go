package wire

import (
	"slices"
	"weak"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/request"
	"odradek/core/security/access"
)

// Authorize loads the ACLs of the metadata image into env. Nil settings disable authorization. It reuses the rules of
// the previous Env for the unchanged resources. Until loaded is true, the node may lack some ACLs, so only super users
// are allowed.
func (env *Env) Authorize(settings *access.Settings, before *Env, loaded bool) {
	switch {
	case settings == nil:
	case before != nil && before.Rules != nil && before.Rules.Loaded() == loaded:
		env.Rules = before.Rules.Updated(before.Image, env.Image)
	default:
		env.Rules = access.NewRules(settings, env.Image, loaded)
	}
}

// aclCache caches a connection's authorization results until the rules or the principal change. Its pointers are
// weak, because each idle connection could otherwise keep another version of all ACLs in memory.
type aclCache struct {
	rules weak.Pointer[access.Rules]
	user  access.Principal
	write map[string]bool // by topic
	read  map[string]bool
	txn   string // the transactional ID that was last allowed

	// The response path sets these fields: the session of the last fetch response, and the rules that authorized its
	// partitions.
	session      int32
	authorizedBy weak.Pointer[access.Rules]
}

func (c *Conn) aclCacheFor(rules *access.Rules) *aclCache {
	r := &c.rights
	if r.rules.Value() != rules || r.user != c.subject.Principal || len(r.write)+len(r.read) >= namesMax {
		r.rules, r.user, r.write, r.read = weak.Make(rules), c.subject.Principal, map[string]bool{}, map[string]bool{}
		r.txn = ""
	}
	return r
}

func (c *Conn) mayWrite(rules *access.Rules, topic string) bool {
	r := c.aclCacheFor(rules)
	allowed, known := r.write[topic]
	if !known {
		allowed = c.checkTopicPermission(rules, api.Produce, kmsg.ACLOperationWrite, topic)
		r.write[topic] = allowed
	}
	return allowed
}

func (c *Conn) mayTransact(rules *access.Rules, id string) bool {
	r := c.aclCacheFor(rules)
	if id != r.txn && rules.Allows(&c.subject, kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTransactionalId, id) {
		r.txn = id
	}
	return id == r.txn
}

func (c *Conn) mayRead(rules *access.Rules, topic string) bool {
	r := c.aclCacheFor(rules)
	allowed, known := r.read[topic]
	if !known {
		allowed = c.checkTopicPermission(rules, api.Fetch, kmsg.ACLOperationRead, topic)
		r.read[topic] = allowed
	}
	return allowed
}

// checkTopicPermission checks a permission on a topic and records a denial for the audit log. The callers cache the
// result, so a client that retries is logged only once per topic.
func (c *Conn) checkTopicPermission(rules *access.Rules, key api.Key, operation kmsg.ACLOperation, topic string) bool {
	if rules.Allows(&c.subject, operation, kmsg.ACLResourceTypeTopic, topic) {
		return true
	}
	if c.denied == nil {
		c.denied = &request.Act{Who: c.subject, What: key}
	}
	c.denied.Deny(operation, kmsg.ACLResourceTypeTopic, topic)
	return false
}

// authorize authorizes a request other than Produce and Fetch. If done is true, it has rejected the request and set the
// response.
func (c *Conn) authorize(env *Env, req *contract.Request, v *Verdict) (done bool, err error) {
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
		v.slot.applyAuthorization()
		return true, nil
	}
	v.slot.after = after
	j.Act.Submit(req.Body)
	return false, nil
}

// applyAuthorization adds the denied parts to a response, filters it, and completes its audit entry.
func (s *slot) applyAuthorization() {
	if s.reply.Body != nil && s.after != nil {
		s.after(s.reply.Body)
	}
	if s.audit != nil && s.reply.Body != nil {
		s.audit.Outcome(s.reply.Body)
	}
	if s.reply.Fetch != nil && s.reply.Fetch.Err == errcode.None {
		s.reply.Fetch.Partitions = append(s.reply.Fetch.Partitions, s.refused...)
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

func fetchErrorResult(p *api.FetchPartition, code errcode.Code) api.FetchResult {
	return api.FetchResult{Topic: p.Topic, TopicID: p.TopicID, Partition: p.Partition, Err: code, HighWatermark: record.NoOffset, LastStable: record.NoOffset, LogStart: record.NoOffset,
		CurrentLeader: record.NoNode, CurrentEpoch: record.NoEpoch}
}

// authorizeFetch removes the partitions that the client may not read from a Fetch, and reports whether it has already
// set the response. An incremental fetch does not list all of its partitions. Its session is therefore valid only on
// the connection that authorized it, and only while the rules are unchanged. Otherwise the client must send a full
// fetch.
func (c *Conn) authorizeFetch(env *Env, req *api.FetchRequest, fromNode bool, v *Verdict) (answered bool) {
	rules := env.Rules
	answer := func(code errcode.Code) bool {
		resp := &api.FetchResponse{Err: code, ByID: req.ByID, Isolation: req.Isolation}
		for i := range req.Partitions {
			if code != errcode.InvalidFetchSessionEpoch {
				resp.Partitions = append(resp.Partitions, fetchErrorResult(&req.Partitions[i], code))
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
	if incremental && (c.rights.session != req.SessionID || c.rights.authorizedBy.Value() != rules) {
		return answer(errcode.InvalidFetchSessionEpoch)
	}
	kept := slices.DeleteFunc(req.Partitions, func(p api.FetchPartition) bool {
		name, known := topicName(env.Image, &p, req.ByID)
		code := errcode.TopicAuthorizationFailed
		if !known { // the core may know the topic already, or learn of it while the session lasts
			code = errcode.UnknownTopicID
		} else if req.ReplicaID < 0 && c.mayRead(rules, name) {
			return false
		}
		v.slot.refused = append(v.slot.refused, fetchErrorResult(&p, code))
		return true
	})
	if len(v.slot.refused) > 0 && incremental {
		v.slot.refused = nil
		return answer(errcode.InvalidFetchSessionEpoch)
	}
	// A session would report the denial only once.
	if len(v.slot.refused) > 0 && req.SessionEpoch == api.InitialSessionEpoch {
		req.SessionEpoch = api.FinalSessionEpoch
	}
	req.Partitions, v.slot.rules = kept, rules
	return false
}

// topicName returns the name under which a fetched topic is authorized. An unknown topic ID has no name.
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
