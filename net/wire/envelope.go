package wire

import (
	"net/netip"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/request"
	"odradek/core/security/access"
)

// Apache Kafka brokers forward client requests to the controller in an Envelope (KIP-590), which identifies the client.
// The controller then authorizes the client, not the broker. Odradek brokers authorize a request themselves, and wrap
// it only if the controller needs the principal.

// envelope holds what is needed to wrap the response to a forwarded request.
type envelope struct {
	correlation int32 // of the inner request
	tags        bool  // the inner response header has tagged fields
}

// isForwardable reports whether a request may arrive in an Envelope.
func isForwardable(key api.Key) bool {
	switch key {
	case api.CreateTopics, api.DeleteTopics, api.CreatePartitions, api.CreateACLs, api.DeleteACLs, api.AlterConfigs,
		api.IncrementalAlterConfigs, api.ElectLeaders, api.AlterReassignments,
		api.ListPartitionReassignments, api.AlterClientQuotas, api.AddRaftVoter, api.RemoveRaftVoter, api.AlterUserSCRAM,
		api.DescribeQuorum, api.UpdateFeatures, api.UnregisterBroker, api.UnregisterController, api.AllocateProducerIDs,
		api.CreateDelegationToken, api.RenewDelegationToken, api.ExpireDelegationToken:
		return true
	}
	return false
}

func (c *Conn) decodeEnvelope(env *Env, f Frame, v *Verdict) error {
	v.slot.tags = true
	cur := cursor{b: f.Data}
	clientID := readHeader(&cur, true)
	if cur.err != nil {
		return cur.err
	}
	body, err := decodeBody(f.Key, f.Version, cur.b)
	if err != nil {
		return err
	}
	outer, req := body.(*kmsg.EnvelopeRequest), new(contract.Request)
	c.fill(req, f, clientID)
	reject := func(code errcode.Code) error {
		resp := outer.ResponseKind().(*kmsg.EnvelopeResponse)
		resp.ErrorCode = int16(code)
		v.slot.done, v.slot.reply.Body = true, resp
		return nil
	}
	if env.cannotAuthorize(&c.subject) {
		return reject(errcode.NotController)
	}
	if req.Body = body; env.Rules != nil {
		if done, err := c.authorize(env, req, v); done || err != nil {
			return err
		}
	}
	if code := c.unwrap(env, outer, req, v); code != errcode.None {
		return reject(code)
	}
	return c.take(env, req, v)
}

// cannotAuthorize reports whether the node would deny a subject only because it has not loaded its ACLs yet. The
// forwarding broker must then retry, because a denial would be final for the client.
func (env *Env) cannotAuthorize(s *access.Subject) bool {
	return env.Rules != nil && !env.Rules.Loaded() &&
		!env.Rules.Allows(s, kmsg.ACLOperationClusterAction, kmsg.ACLResourceTypeCluster, access.ClusterName)
}

// unwrap replaces req with the request in an Envelope, and sets its subject to the original client.
func (c *Conn) unwrap(env *Env, e *kmsg.EnvelopeRequest, req *contract.Request, v *Verdict) errcode.Code {
	subject, ok := readPrincipal(e.RequestPrincipal, env.Rules != nil && env.Rules.CredentialGroups())
	if !ok {
		return errcode.PrincipalDeserialization
	}
	host, ok := netip.AddrFromSlice(e.ClientHostAddress)
	if !ok {
		return errcode.InvalidRequest
	}
	cur := cursor{b: e.RequestData}
	key, version, correlation := api.Key(cur.i16()), cur.i16(), cur.i32()
	if cur.err != nil {
		return errcode.UnsupportedVersion
	}
	if !isForwardable(key) {
		return errcode.InvalidRequest
	}
	served, ok := api.Find(api.ByController, key)
	if !ok || version < served.Min || version > served.Max {
		return errcode.UnsupportedVersion
	}
	cur = cursor{b: e.RequestData}
	flex := flexible(key, version)
	clientID := readHeader(&cur, flex)
	if cur.err != nil {
		return errcode.UnsupportedVersion
	}
	body, err := decodeBody(key, version, cur.b)
	if err != nil {
		return errcode.UnsupportedVersion
	}
	if env.cannotAuthorize(&subject) {
		return errcode.NotController
	}
	req.Key, req.Version, req.Body, req.ClientID, req.Enveloped = key, version, body, string(clientID), true
	subject.Host, subject.Listener = host.Unmap().String(), c.info.Listener
	req.Subject = subject
	v.slot.key, v.slot.version = key, version
	v.slot.envelope = &envelope{correlation, responseTags(key, flex)}
	return errcode.None
}

// readPrincipal decodes Kafka's DefaultPrincipalData, which holds a principal's type, its name and a delegation token
// flag. If this node reads groups from credentials and the broker sends none, the groups are unknown.
func readPrincipal(data []byte, readsGroups bool) (subject access.Subject, ok bool) {
	cur := cursor{b: data, flex: true}
	version := cur.i16()
	subject.Principal = access.Principal{Type: string(cur.str()), Name: string(cur.str())}
	if subject.ByToken = cur.i8() != 0; readsGroups {
		subject.Groups = access.UnknownGroups
	}
	var invalid error
	cur.tags(func(tag uint32, data []byte) {
		if tag == access.GroupsTag && invalid == nil {
			subject.Groups, invalid = access.ParseGroups(data)
		}
	})
	return subject, cur.err == nil && invalid == nil && version == 0 && len(cur.b) == 0 && subject.Principal.Type != ""
}

// wrap wraps a response in an Envelope. If this node is not the active controller, the Envelope itself gets that error,
// so that the broker finds the controller and retries.
func (e *envelope) wrap(resp kmsg.Response) kmsg.Response {
	out := kmsg.NewPtrEnvelopeResponse()
	notControllerCode := request.NotLeader(api.Key(resp.Key()))
	request.VisitErrors(resp, func(code *int16, _ **string) {
		if errcode.Code(*code) == notControllerCode {
			out.ErrorCode = int16(errcode.NotController)
		}
	})
	if out.ErrorCode != 0 {
		return out
	}
	out.ResponseData = resp.AppendTo(appendNoTags(appendI32(nil, e.correlation), e.tags))
	return out
}
