package wire

import (
	"math"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/security/access"
	"odradek/core/security/quota"
)

// frozenMeter is a Meter with a stopped clock.
type frozenMeter struct{ counts quota.Meter }

func (m *frozenMeter) Charge(t *quota.Table, kind quota.Kind, who quota.Who, amount int64) int32 {
	return m.counts.Charge(t, kind, who, amount, 0)
}

func (m *frozenMeter) Told(*quota.Table, quota.Kind, quota.Who, int32) {}

// limited returns a connection of a user with produce and fetch quotas of 1000 bytes per second.
func limited(t *testing.T) (*Conn, *Env) {
	t.Helper()
	var records []image.Record
	for _, key := range quota.Keys[:quota.Request] {
		records = append(records, &image.ClientQuotaRecord{Entity: []image.QuotaEntity{{Type: quota.User}}, Key: key,
			ValueBits: math.Float64bits(1000)})
	}
	img, err := image.Empty().Replay(records, image.At{Offset: 2, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	env := &Env{Image: img, Prepare: plainPrepare}
	env.Limit(&config.Node{QuotaWindowMs: 1000}, &frozenMeter{}, nil)
	return NewConn(Info{Peer: "p", Subject: access.Subject{Principal: access.Anonymous()}}), env
}

// The response carries the throttle time. With acks=0, the connection is muted without a response.
func TestProduceAboveQuotaIsThrottled(t *testing.T) {
	for _, acks := range []int16{0, 1} {
		c, env := limited(t)
		req := &kmsg.ProduceRequest{Version: 9, Acks: acks, Topics: []kmsg.ProduceRequestTopic{{Topic: "t",
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: make([]byte, 3000)}}}}}
		f := frameOf(1, req)
		want := int32(len(f.Data) + 4 - 1000)
		v, err := c.Frame(env, f)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Reply(&contract.Reply{Correlation: v.Request.Correlation, Produce: &api.ProduceResponse{}}); err != nil {
			t.Fatal(err)
		}
		out, ok := c.Next()
		if !ok || out.MuteMs != want || (len(out.Pieces) > 0) != (acks > 0) {
			t.Fatalf("acks=%d: %+v, want %d ms", acks, out, want)
		}
		if acks == 0 {
			continue
		}
		if _, resp, err := DecodeResponse(req, gather(out)[4:]); err != nil ||
			resp.(*kmsg.ProduceResponse).ThrottleMillis != want {
			t.Errorf("the client got %+v, %v", resp, err)
		}
	}
}

func TestFetchSizeIsLimitedToOneQuotaWindow(t *testing.T) {
	for replica, want := range map[int32]int32{-1: 1000, registeredBroker: 1 << 20} {
		c, env := originConn(t, "no authorizer")
		v, err := c.Frame(env, frameOf(1, &kmsg.FetchRequest{Version: 12, ReplicaID: replica, MaxBytes: 1 << 20}))
		if err != nil || v.Request.Fetch.MaxBytes != want {
			t.Errorf("replica %d: %+v, %v", replica, v.Request.Fetch, err)
		}
	}
}
