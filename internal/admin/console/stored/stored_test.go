package stored

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestBrokenRecords checks that truncated and malformed records yield less text or none. Clients may have written
// anything to a topic of this name before it became internal.
func TestBrokenRecords(t *testing.T) {
	name := "range"
	assignment := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "orders", Partitions: []int32{0, 3}}}}
	generation := kmsg.GroupMetadataValue{Version: 3, ProtocolType: "consumer", Generation: 7, Protocol: &name,
		Members: []kmsg.GroupMetadataValueMember{{MemberID: "m", ClientID: "app", ClientHost: "/10.0.0.1", Assignment: assignment.AppendTo(nil)}}}
	transaction := kmsg.TxnMetadataValue{Version: 1, State: 1, TimeoutMillis: 60_000, Topics: []kmsg.TxnMetadataValueTopic{{Topic: "orders", Partitions: []int32{1}}}}
	for _, c := range []struct {
		topic, about string
		key, value   []byte
		lines        []string
	}{
		{groupsTopic, "group billing", (&kmsg.GroupMetadataKey{Version: 2, Group: "billing"}).AppendTo(nil),
			generation.AppendTo(nil),
			[]string{"generation 7", "1 member", "assignor range", "app at 10.0.0.1: orders 0, 3"}},
		{groupsTopic, "group billing, orders-3",
			(&kmsg.OffsetCommitKey{Version: 1, Group: "billing", Topic: "orders", Partition: 3}).AppendTo(nil),
			(&kmsg.OffsetCommitValue{Version: 1, Offset: 9, Metadata: "so far", CommitTimestamp: 1, ExpireTimestamp: 2}).AppendTo(nil),
			[]string{"offset 9", "committed 1970-01-01 00:00:00.001", "expires 1970-01-01 00:00:00.002", `metadata "so far"`}},
		{transactionsTopic, "transactional id w", (&kmsg.TxnMetadataKey{TransactionalID: "w"}).AppendTo(nil),
			transaction.AppendTo(nil),
			[]string{"Ongoing", "changed 1970-01-01 00:00:00.000", "producer 0, epoch 0", "timeout 1m0s", "orders 1"}},
		{groupsTopic, "group billing, member m", []byte("\x00\x07\x00\x07billing\x00\x01m"),
			append(append([]byte{0, 0, 2}, make([]byte, 16)...), 3, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0), []string{"partitions assigned: 2"}},
	} {
		if about, lines := Record(c.topic, c.key, c.value); about != c.about || !slices.Equal(lines, c.lines) {
			t.Errorf("%q %q, want %q %q", about, lines, c.about, c.lines)
		}
		for n := range c.value {
			if about, lines := Record(c.topic, c.key, c.value[:n]); about != c.about || len(lines) > len(c.lines) {
				t.Errorf("value truncated to %d bytes: %q %q", n, about, lines)
			}
		}
		for n := range c.key {
			if about, _ := Record(c.topic, c.key[:n], c.value); about != "" {
				t.Errorf("key truncated to %d bytes decodes as %q", n, about)
			}
		}
		// The largest possible length.
		Record(c.topic, c.key, append([]byte{0, 0}, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f))
	}
	if about, lines := Record("orders", []byte("\x00\x02\x00\x01g"), nil); about != "" || lines != nil {
		t.Errorf("a record of a user topic decodes as %q", about)
	}
}
