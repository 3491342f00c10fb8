package wire

import (
	"net/netip"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/access"
	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/request"
)

// Brokers of Apache Kafka wrap what their clients ask of the controller in an Envelope (KIP-590), which
// says who asks: that client's rights count, not the broker's. Brokers of this release judge a request
// themselves, and wrap it only where the controller must know who asks.

// envelope is how the answer to a wrapped request is wrapped.
type envelope struct {
	correlation int32 // of the request in it
	tags        bool  // the header of its answer has tagged fields
}

// forwarded is what a broker may wrap.
func forwarded(key api.Key) bool {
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
	if req.Body = body; env.Rules != nil {
		if done, err := c.judge(env, req, v); done || err != nil {
			return err
		}
	}
	if code := c.unwrap(env, outer, req, v); code != errcode.None {
		resp := outer.ResponseKind().(*kmsg.EnvelopeResponse)
		resp.ErrorCode = int16(code)
		v.slot.done, v.slot.reply.Body = true, resp
		return nil
	}
	return c.take(env, req, v)
}

// unwrap makes req the request that an envelope holds, of who it says has asked.
func (c *Conn) unwrap(env *Env, e *kmsg.EnvelopeRequest, req *contract.Request, v *Verdict) errcode.Code {
	who, ok := readPrincipal(e.RequestPrincipal, env.Rules != nil && env.Rules.CredentialGroups())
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
	if !forwarded(key) {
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
	req.Key, req.Version, req.Body, req.ClientID, req.Enveloped = key, version, body, string(clientID), true
	who.Host, who.Listener = host.Unmap().String(), c.info.Listener
	req.Subject = who
	v.slot.key, v.slot.version = key, version
	v.slot.envelope = &envelope{correlation, responseTags(key, flex)}
	return errcode.None
}

// readPrincipal reads who a client is as Kafka's brokers write it down (DefaultPrincipalData): its type,
// its name, and whether a delegation token stood for it.
// If this node reads groups from credentials, a broker that sends none leaves them unknown.
func readPrincipal(data []byte, readsGroups bool) (who access.Subject, ok bool) {
	cur := cursor{b: data, flex: true}
	version := cur.i16()
	who.Principal = access.Principal{Type: string(cur.str()), Name: string(cur.str())}
	if who.ByToken = cur.i8() != 0; readsGroups {
		who.Groups = access.UnknownGroups
	}
	var invalid error
	cur.tags(func(tag uint32, data []byte) {
		if tag == access.GroupsTag && invalid == nil {
			who.Groups, invalid = access.ParseGroups(data)
		}
	})
	return who, cur.err == nil && invalid == nil && version == 0 && len(cur.b) == 0 && who.Principal.Type != ""
}

// wrap puts an answer into the envelope that its request came in. One of a node that does not control
// stays out: the broker has to look for who does, and ask again.
func (e *envelope) wrap(answer kmsg.Response) kmsg.Response {
	out := kmsg.NewPtrEnvelopeResponse()
	elsewhere := errcode.NotController
	if _, ok := answer.(*kmsg.DescribeQuorumResponse); ok {
		elsewhere = errcode.NotLeaderOrFollower
	}
	request.VisitErrors(answer, func(code *int16, _ **string) {
		if errcode.Code(*code) == elsewhere {
			out.ErrorCode = int16(errcode.NotController)
		}
	})
	if out.ErrorCode != 0 {
		return out
	}
	out.ResponseData = answer.AppendTo(appendNoTags(appendI32(nil, e.correlation), e.tags))
	return out
}
