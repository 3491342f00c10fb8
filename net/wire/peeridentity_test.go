package wire

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/prng"
	"odradek/core/contract"
	"odradek/core/controller"
	"odradek/core/errcode"
	"odradek/core/record"
	"odradek/core/security"
)

// A connection to node 2 of the cluster "ours" carries requests only if the other node does not report a different
// identity.
func TestPeerVerifiesNode(t *testing.T) {
	const never, atOnce, afterLogin, unsupported = 0, 1, 2, 3 // when the other node checks the IDs
	for _, c := range []struct {
		name, cluster, self string
		wanted              record.NodeID
		checks              int
		up                  bool
	}{
		{"the right node", "ours", "2", 2, atOnce, true},
		{"another node", "ours", "3", 2, atOnce, false},
		{"another cluster", "theirs", "2", 2, atOnce, false},
		{"a bootstrap server", "ours", "3", -2, atOnce, true},
		{"the right Kafka broker with SASL", "ours", "2", 2, afterLogin, true},
		{"another Kafka broker with SASL", "ours", "3", 2, afterLogin, false},
		{"a Kafka controller", "ours", "2", 2, never, true},
		{"a node without KIP-1242", "ours", "2", 2, unsupported, true},
	} {
		s := &byHand{peer: NewPeer("n", peerLimits, nil)}
		s.peer.Expect("ours", c.wanted)
		if c.checks == afterLogin {
			s.peer.LogIn(&security.Credentials{Mechanism: "PLAIN", User: "u", Password: "p"}, prng.FromNumber(1, 1))
		}
		s.call(1, 2000)
		fx, loggedIn := s.do(s.peer.Connected), false
		for n := 0; !fx.Up && fx.Down == "" && n < 5; n++ {
			resp := s.peer.asked.ResponseKind()
			switch req := s.peer.asked.(type) {
			case *kmsg.SASLAuthenticateRequest:
				loggedIn = true
			case *kmsg.ApiVersionsRequest:
				resp = allVersionsResponse(req.Version)
				if c.checks == atOnce || loggedIn {
					other := &Env{ClusterID: c.cluster, Self: c.self}
					resp, _ = NewConn(Info{Control: true}).apiVersions(req.Version, req.AppendTo(nil), other)
				} else if c.checks == unsupported && req.Version > 4 {
					resp = &kmsg.ApiVersionsResponse{ErrorCode: int16(errcode.UnsupportedVersion)}
				}
			}
			fx = s.respond(resp)
		}
		rejected := strings.Contains(fx.Down, "not node 2 of cluster ours") && fx.Avoid && len(fx.Write) == 0 &&
			len(fx.Answers) == 1 && fx.Answers[0].Event().Reason == contract.WrongNode
		if fx.Up != c.up || rejected == c.up {
			t.Errorf("%s: %+v", c.name, fx)
		}
	}
}

// If a node does not check the IDs but keeps rejecting requests as misdirected, the peer disconnects from it. This
// applies to every type of request.
func TestPeerDisconnectsFromNodeThatKeepsRejecting(t *testing.T) {
	fetch := func(codes ...errcode.Code) kmsg.Response {
		resp := &kmsg.FetchResponse{Topics: make([]kmsg.FetchResponseTopic, 1)}
		for _, code := range codes {
			resp.Topics[0].Partitions = append(resp.Topics[0].Partitions,
				kmsg.FetchResponseTopicPartition{ErrorCode: int16(code)})
		}
		return resp
	}
	const notController, notLeader = int16(errcode.NotController), errcode.NotLeaderOrFollower
	for _, c := range []struct {
		resp   kmsg.Response
		leaves bool
	}{
		{fetch(notLeader, errcode.UnknownTopicID), true}, {fetch(notLeader, errcode.None), false}, {fetch(), false},
		{&kmsg.VoteResponse{ErrorCode: int16(errcode.InvalidVoterKey)}, true}, {&kmsg.VoteResponse{}, false},
		{&kmsg.BeginQuorumEpochResponse{ErrorCode: int16(errcode.InconsistentClusterID)}, true},
		{&kmsg.BrokerRegistrationResponse{ErrorCode: notController}, true},
		{&kmsg.BrokerHeartbeatResponse{Version: 1, ErrorCode: notController}, true},
		{&kmsg.AlterPartitionResponse{ErrorCode: notController}, true},
		{&kmsg.EnvelopeResponse{ErrorCode: notController}, true},
		{&kmsg.CreateTopicsResponse{Topics: []kmsg.CreateTopicsResponseTopic{{ErrorCode: notController}}}, true},
		{&kmsg.DeleteTopicsResponse{Topics: []kmsg.DeleteTopicsResponseTopic{{Topic: new("a"),
			ErrorCode: int16(errcode.UnknownTopicOrPartition)}}}, false},
		{&kmsg.WriteTxnMarkersResponse{Version: 1, Markers: []kmsg.WriteTxnMarkersResponseMarker{{
			Topics: []kmsg.WriteTxnMarkersResponseMarkerTopic{{
				Partitions: []kmsg.WriteTxnMarkersResponseMarkerTopicPartition{
					{ErrorCode: int16(notLeader)}}}}}}}, true},
	} {
		s := &byHand{peer: NewPeer("n", peerLimits, nil)}
		var left, reports int
		for ms := int64(0); ms < 12_000; ms += 500 {
			s.at(ms)
			s.send(contract.Call{TimeoutMs: 2000, Body: c.resp.RequestKind()})
			fx := s.respond(c.resp)
			if len(fx.Answers) != 1 || fx.Answers[0].Answer == nil {
				t.Fatalf("%T: %+v", c.resp, fx)
			}
			if fx.Hangup && fx.Avoid {
				left++
			}
			if fx.Rejects != "" {
				reports++
			}
		}
		if c.leaves && (left != 8 || reports != 1) || !c.leaves && left+reports > 0 {
			t.Errorf("%+v: %d connections are left, with %d reports", c.resp, left, reports)
		}
	}
}

func TestPeerKnowsTheRequestsOfTheController(t *testing.T) {
	got, want := slices.Sorted(slices.Values(decidedByController)), slices.Sorted(maps.Keys(controller.Operations))
	if !slices.Equal(got, want) {
		t.Errorf("decidedByController has %v, want %v", got, want)
	}
}
