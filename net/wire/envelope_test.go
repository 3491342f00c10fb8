package wire

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/request"
	"odradek/core/security/access"
)

// enveloped wraps a request as a Kafka broker does for a user at 10.0.0.7.
func enveloped(user string, req kmsg.Request) *kmsg.EnvelopeRequest {
	out := kmsg.NewPtrEnvelopeRequest()
	out.RequestData = AppendRequest(nil, 77, "client", req)[4:]
	out.RequestPrincipal = slices.Concat([]byte{0, 0}, appendString(nil, "User", true), appendString(nil, user, true),
		[]byte{0, 0})
	out.ClientHostAddress = []byte{10, 0, 0, 7}
	return out
}

// Both the client in an Envelope and the broker that sends it must be authorized.
func TestEnvelopeAuthorizesClientAndBroker(t *testing.T) {
	create := kmsg.NewPtrCreateTopicsRequest()
	create.SetVersion(7)
	create.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "a", NumPartitions: 1, ReplicationFactor: 1}}
	img, err := image.Empty().Replay([]image.Record{
		&image.AccessControlEntryRecord{ID: [16]byte{1}, ResourceType: int8(kmsg.ACLResourceTypeCluster),
			ResourceName: access.ClusterName, PatternType: int8(kmsg.ACLResourcePatternTypeLiteral),
			Principal: "User:node", Host: "*", Operation: int8(kmsg.ACLOperationClusterAction),
			PermissionType: int8(kmsg.ACLPermissionTypeAllow)},
		&image.AccessControlEntryRecord{ID: [16]byte{2}, ResourceType: int8(kmsg.ACLResourceTypeTopic),
			ResourceName: "a", PatternType: int8(kmsg.ACLResourcePatternTypeLiteral), Principal: "User:alice",
			Host: "10.0.0.7", Operation: int8(kmsg.ACLOperationCreate),
			PermissionType: int8(kmsg.ACLPermissionTypeAllow)}}, image.At{Offset: 2, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	env := &Env{Image: img, Rules: access.NewRules(&access.Settings{}, img, true)}
	send := func(from string, e *kmsg.EnvelopeRequest) (*Conn, Verdict) {
		t.Helper()
		c := NewConn(Info{Peer: "p", Control: true,
			Subject: access.Subject{Principal: access.Principal{Type: "User", Name: from}, Host: "10.0.0.1"}})
		v, err := c.Frame(env, frameOf(5, e))
		if err != nil {
			t.Fatal(err)
		}
		return c, v
	}
	open := func(c *Conn) *kmsg.EnvelopeResponse {
		t.Helper()
		out, ok := c.Next()
		if !ok {
			t.Fatal("no response")
		}
		correlation, resp, err := DecodeResponse(kmsg.NewPtrEnvelopeRequest(), gather(out)[4:])
		if err != nil || correlation != 5 {
			t.Fatalf("response to request %d: %v", correlation, err)
		}
		return resp.(*kmsg.EnvelopeResponse)
	}
	inner := func(c *Conn) *kmsg.CreateTopicsResponse {
		t.Helper()
		correlation, resp, err := DecodeResponse(create, open(c).ResponseData)
		if err != nil || correlation != 77 {
			t.Fatalf("response to the client's request %d: %v", correlation, err)
		}
		return resp.(*kmsg.CreateTopicsResponse)
	}

	c, v := send("node", enveloped("alice", create))
	if r := v.Request; !v.Submit || r.Key != api.CreateTopics || r.Subject.Principal.Name != "alice" ||
		r.Subject.Host != "10.0.0.7" || r.ClientID != "client" {
		t.Fatalf("an authorized client is not served: %+v", r)
	}
	response := create.ResponseKind().(*kmsg.CreateTopicsResponse)
	response.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: "a", TopicID: [16]byte{9}}}
	if err := c.Reply(&contract.Reply{Correlation: v.Request.Correlation, Key: api.CreateTopics,
		Body: response, ThrottleMs: 30}); err != nil {
		t.Fatal(err)
	}
	if got := inner(c); len(got.Topics) != 1 || got.Topics[0].TopicID != [16]byte{9} || got.ThrottleMillis != 30 {
		t.Fatalf("%+v", got)
	}

	c, v = send("node", enveloped("alice", create))
	response = create.ResponseKind().(*kmsg.CreateTopicsResponse)
	response.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: "a", ErrorCode: int16(errcode.NotController)}}
	if err := c.Reply(&contract.Reply{Correlation: v.Request.Correlation, Key: api.CreateTopics,
		Body: response}); err != nil {
		t.Fatal(err)
	}
	if got := open(c); errcode.Code(got.ErrorCode) != errcode.NotController || got.ResponseData != nil {
		t.Fatalf("from a node that is not the controller: %+v", got)
	}

	otherAddress := enveloped("alice", create)
	otherAddress.ClientHostAddress = []byte{10, 0, 0, 8}
	for who, e := range map[string]*kmsg.EnvelopeRequest{"bob": enveloped("bob", create),
		"alice at an address that is not hers": otherAddress} {
		c, v = send("node", e)
		if n := len(v.Request.Body.(*kmsg.CreateTopicsRequest).Topics); n > 0 {
			t.Fatalf("%s has %d topics created", who, n)
		}
		if err := c.Reply(&contract.Reply{Correlation: v.Request.Correlation, Key: api.CreateTopics,
			Body: create.ResponseKind()}); err != nil {
			t.Fatal(err)
		}
		if got := inner(c); errcode.Code(got.Topics[0].ErrorCode) != errcode.TopicAuthorizationFailed {
			t.Fatalf("%s: %+v", who, got)
		}
	}

	badPrincipal, badAddress := enveloped("alice", create), enveloped("alice", create)
	badPrincipal.RequestPrincipal, badAddress.ClientHostAddress = []byte{0, 0, 9}, []byte{1}
	newer := enveloped("alice", create)
	newer.RequestData[3] = 99
	for name, is := range map[string]struct {
		from string
		e    *kmsg.EnvelopeRequest
		want errcode.Code
	}{
		"of no node":          {"alice", enveloped("alice", create), errcode.ClusterAuthorizationFailed},
		"of nobody":           {"node", badPrincipal, errcode.PrincipalDeserialization},
		"from nowhere":        {"node", badAddress, errcode.InvalidRequest},
		"of a newer version":  {"node", newer, errcode.UnsupportedVersion},
		"with another in it":  {"node", enveloped("alice", enveloped("bob", create)), errcode.InvalidRequest},
		"of what a node does": {"node", enveloped("alice", kmsg.NewPtrBrokerHeartbeatRequest()), errcode.InvalidRequest},
		"with nothing in it": {"node", &kmsg.EnvelopeRequest{RequestPrincipal: badAddress.RequestPrincipal,
			ClientHostAddress: otherAddress.ClientHostAddress}, errcode.UnsupportedVersion},
	} {
		if c, v := send(is.from, is.e); v.Submit || errcode.Code(open(c).ErrorCode) != is.want {
			t.Errorf("an envelope %s is not rejected with %v", name, is.want)
		}
	}
}

// Every response that an Envelope can carry has an ErrorForm, so that NOT_CONTROLLER can be detected.
func TestForwardedRequestsHaveErrorForms(t *testing.T) {
	for _, r := range api.ByController {
		if req := kmsg.RequestForKey(int16(r.Key)); isForwardable(r.Key) &&
			request.ErrorResponse(req, errcode.NotController, nil) == nil {
			t.Errorf("%v has no ErrorForm", r.Key)
		}
	}
}

// A controller that has just started would deny everyone but super users, and the client would not retry.
func TestEnvelopeIsRetriedUntilACLsAreLoaded(t *testing.T) {
	admin := access.Principal{Type: "User", Name: "admin"}
	settings := &access.Settings{SuperUsers: []access.Principal{admin}}
	env := &Env{Image: image.Empty(), Rules: access.NewRules(settings, image.Empty(), false)}
	for _, c := range []struct{ broker, client string }{{"admin", "alice"}, {"node", "admin"}, {"admin", "admin"}} {
		conn := NewConn(Info{Peer: "p", Control: true,
			Subject: access.Subject{Principal: access.Principal{Type: "User", Name: c.broker}}})
		req := &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{"a"}}
		v, err := conn.Frame(env, frameOf(5, enveloped(c.client, req)))
		if served := c.broker == c.client; err != nil || v.Submit != served {
			t.Fatalf("%+v: the request is served: %t, want %t; error %v", c, v.Submit, served, err)
		}
		if out, ok := conn.Next(); !v.Submit {
			_, resp, err := DecodeResponse(kmsg.NewPtrEnvelopeRequest(), gather(out)[4:])
			if !ok || err != nil || resp.(*kmsg.EnvelopeResponse).ErrorCode != int16(errcode.NotController) {
				t.Errorf("%+v: the response is %+v, want NOT_CONTROLLER; error %v", c, resp, err)
			}
		}
	}
}

// A Kafka broker keeps forwarding to the same controller until an Envelope fails with NOT_CONTROLLER.
func TestEnvelopeRedirectsRequestsForTheQuorumLeader(t *testing.T) {
	for _, req := range []kmsg.Request{kmsg.NewPtrDescribeQuorumRequest(), kmsg.NewPtrAddRaftVoterRequest(),
		kmsg.NewPtrRemoveRaftVoterRequest()} {
		resp := new(envelope).wrap(request.ErrorResponse(req, errcode.NotLeaderOrFollower, nil))
		if code := errcode.Code(resp.(*kmsg.EnvelopeResponse).ErrorCode); code != errcode.NotController {
			t.Errorf("%v: the Envelope has the error %v, want NOT_CONTROLLER", api.Key(req.Key()), code)
		}
	}
}
