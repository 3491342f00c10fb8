package group

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
)

// Kafka fails to load a whole partition of __consumer_offsets that contains one of the invalid subscriptions. The
// expected results are those of Apache Kafka 4.3.1.
func TestSubscriptionsThatKafkaCannotLoadAreRejected(t *testing.T) {
	whole := subscription("alpha", "beta")
	for _, c := range []struct {
		what  string
		bytes []byte
		loads bool
	}{
		{"whole", whole, true},
		{"nothing", nil, true},
		{"a version alone", []byte{0, 1}, true},
		{"it ends within a length", []byte{0, 1, 0, 0, 0, 1, 0}, true},
		{"it ends within a name", whole[:9], false},
		{"more names than bytes", []byte{0, 1, 0, 0, 0, 9}, false},
		{"fewer names than none", []byte{0, 1, 255, 255, 255, 255, 0, 0, 0, 0}, false},
		{"a name of −1 bytes", []byte{0, 1, 0, 0, 0, 1, 255, 255, 0, 0}, false},
		{"more data than bytes", []byte{0, 0, 0, 0, 0, 0, 0, 0, 0, 9, 1}, false},
		{"no data", []byte{0, 0, 0, 0, 0, 0, 255, 255, 255, 255}, true},
	} {
		for _, kind := range []string{consumerType, "connect"} {
			b := newBroker(t, Defaults())
			q := join("g", "")
			q.ProtocolType, q.Protocols[0].Metadata = kind, c.bytes
			want := memberIDRequired
			if kind == consumerType && !c.loads {
				want = inconsistentGroupProtocol
			}
			if got := errcode.Code(ask[*kmsg.JoinGroupResponse](b, q).ErrorCode); got != want {
				t.Errorf("%s, type %s: %v, want %v", c.what, kind, got, want)
			}
		}
	}
}

// A version 0 subscription ends with its user data.
func TestConsumerWithVersion0SubscriptionCanJoin(t *testing.T) {
	for _, userData := range [][]byte{{}, {1, 2, 3}} {
		metadata := kmsg.ConsumerMemberMetadata{Topics: []string{"alpha"}, UserData: userData}
		b, q := newBroker(t, Defaults()), join("g", "")
		q.Protocols[0].Metadata = metadata.AppendTo(nil)
		if got := errcode.Code(ask[*kmsg.JoinGroupResponse](b, q).ErrorCode); got != memberIDRequired {
			t.Errorf("%d bytes of user data: got %v, want %v", len(userData), got, memberIDRequired)
		}
	}
}
