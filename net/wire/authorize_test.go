package wire

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/contract"
	"odradek/core/errcode"
	"odradek/core/security/access"
)

// The core may know a topic before the connection does, and a session would keep the partition until it does.
func TestUnknownTopicIDDoesNotReachCore(t *testing.T) {
	env := allowEngDenyTemps(t)
	conn := NewConn(Info{Subject: access.Subject{Principal: access.Principal{Type: "User", Name: "alice"}}})
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.ReplicaID, req.SessionEpoch = 13, -1, api.InitialSessionEpoch
	req.Topics = []kmsg.FetchRequestTopic{{TopicID: [16]byte{9}, Partitions: []kmsg.FetchRequestTopicPartition{{}}}}
	v, err := conn.Frame(env, frameOf(1, req))
	if err != nil {
		t.Fatal(err)
	}
	if got := v.Request.Fetch; len(got.Partitions) > 0 || got.SessionEpoch != api.FinalSessionEpoch {
		t.Fatalf("the core gets %+v, want no partition and no session", got)
	}
	resp := &api.FetchResponse{ByID: true}
	if err := conn.Reply(&contract.Reply{Correlation: v.Request.Correlation, Key: api.Fetch, Fetch: resp}); err != nil {
		t.Fatal(err)
	}
	if len(resp.Partitions) != 1 || resp.Partitions[0].Err != errcode.UnknownTopicID {
		t.Errorf("the client receives %+v, want UNKNOWN_TOPIC_ID", resp.Partitions)
	}
}

// As in Kafka, a response that rejects the fetch session lists no partitions.
func TestSessionErrorOmitsRefusedPartitions(t *testing.T) {
	conn := NewConn(Info{Subject: access.Subject{Principal: access.Principal{Type: "User", Name: "alice"}}})
	req := kmsg.NewPtrFetchRequest()
	req.Version, req.ReplicaID, req.SessionID, req.SessionEpoch = 13, -1, 12345, -2
	req.Topics = []kmsg.FetchRequestTopic{{TopicID: [16]byte{9}, Partitions: []kmsg.FetchRequestTopicPartition{{}}}}
	v, err := conn.Frame(allowEngDenyTemps(t), frameOf(1, req))
	if err != nil {
		t.Fatal(err)
	}
	resp := &api.FetchResponse{Err: errcode.FetchSessionIDNotFound, ByID: true}
	if err := conn.Reply(&contract.Reply{Correlation: v.Request.Correlation, Key: api.Fetch, Fetch: resp}); err != nil {
		t.Fatal(err)
	}
	if len(resp.Partitions) > 0 {
		t.Errorf("the client receives %+v, want no partitions", resp.Partitions)
	}
}
