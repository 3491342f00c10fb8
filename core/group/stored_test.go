package group

import (
	"encoding/hex"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator"
	"odradek/core/group/records"
	"odradek/core/record"
)

// kafkaRecords returns the records that testdata/Records.java generated with Apache Kafka's classes.
func kafkaRecords(t *testing.T) map[string]coordinator.Pair {
	text, err := os.ReadFile("testdata/records.txt")
	if err != nil {
		t.Fatal(err)
	}
	records := map[string]coordinator.Pair{}
	for line := range strings.Lines(string(text)) {
		f := strings.Fields(line)
		var pair coordinator.Pair
		if pair.Key, err = hex.DecodeString(f[1]); err == nil && f[2] != "null" {
			pair.Value, err = hex.DecodeString(f[2])
		}
		if err != nil {
			t.Fatal(err)
		}
		records[f[0]] = pair
	}
	return records
}

// Each record type must be encoded byte for byte as Apache Kafka encodes it.
func TestRecordEncodingMatchesKafka(t *testing.T) {
	const now = 1_700_000_000_000
	id := record.UUID{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}
	instance := "instance"
	group := metadata{generation: 7, protocolType: "consumer", protocol: "range", leader: "one", since: now,
		members: []storedMember{
			{id: "one", clientID: "client", clientHost: "/127.0.0.1", rebalanceMs: 60_000, sessionMs: 10_000,
				subscription: []byte{9, 8, 7}, assignment: []byte{1, 2}},
			{id: "two", clientID: "client", clientHost: "/127.0.0.1", instanceID: &instance, rebalanceMs: 60_000,
				sessionMs: 10_000, subscription: []byte{9, 8, 7}}}}
	offset := func(c committedOffset) coordinator.Pair { return c.pair("g", "alpha", 2) }
	ours := map[string]coordinator.Pair{
		"offset": offset(committedOffset{offset: 42, leaderEpoch: 3, time: now,
			expires: record.NoTimestamp, topicID: id, metadata: "who é"}),
		"offset-without-id": offset(committedOffset{offset: 42, leaderEpoch: -1, time: now,
			expires: record.NoTimestamp}),
		"offset-that-expires": offset(committedOffset{offset: 42, leaderEpoch: 3, time: now, expires: now + 5}),
		"offset-tombstone":    {Key: offsetKey("g", "alpha", 2)},
		"new-group":           (&metadata{since: now}).pair("g"),
		"group":               group.pair("g"),
		"empty-group":         (&metadata{generation: 8, protocolType: "consumer", since: now}).pair("g"),
		"group-tombstone":     {Key: groupKey("g")},
	}
	kafkas := kafkaRecords(t)
	rack, assignor := "rack", "range"
	one := consumerMember{id: "one", clientID: "client", clientHost: "/127.0.0.1", instanceID: &instance, rack: &rack,
		topics: []string{"alpha", "beta"}, pattern: "a.*", rebalanceMs: 30_000, assignor: &assignor}
	two := consumerMember{id: "two", clientID: "client", clientHost: "/127.0.0.1", rebalanceMs: 30_000}
	three := consumerMember{id: "three", clientID: "client", clientHost: "/127.0.0.1", topics: []string{"alpha"}, rebalanceMs: 30_000,
		classic: &classicMember{sessionMs: 10_000, protocols: []protocol{{"range", []byte{9, 8, 7}}}}}
	ours["consumer"], ours["consumer-bare"], ours["consumer-classic"] = one.pair("g"), two.pair("g"), three.pair("g")
	ours["epoch"], ours["target-epoch"] = (&consumerGroup{}).epochPair("g", 6, 77), targetEpochPair("g", 6)
	ours["target"] = targetPair("g", "one", []partitionID{{id, 1}, {id, 2}})
	ours["current"] = currentPair("g", "one", &currentAssignment{epoch: 5, previousEpoch: 4, state: memberUnrevoked,
		assigned: ownedFromEpoch([]partitionID{{id, 1}}, 3),
		revoking: ownedFromEpoch([]partitionID{{id, 2}}, 4)})
	ours["pattern"] = patternPair("g", &pattern{expression: "a.*", topics: []string{"alpha"}, version: 12, at: now})
	ours["epoch-tombstone"] = coordinator.Pair{Key: records.Key(records.TypeGroupMetadata, "g")}
	if len(kafkas) != len(ours) {
		t.Fatalf("%d records of Kafka's are compared with %d", len(kafkas), len(ours))
	}
	for name, want := range kafkas {
		if got := ours[name]; string(got.Key) != string(want.Key) || string(got.Value) != string(want.Value) ||
			(got.Value == nil) != (want.Value == nil) {
			t.Errorf("%s:\n%x %x, Kafka has\n%x %x", name, got.Key, got.Value, want.Key, want.Value)
		}
	}
}

// Replay reads Kafka's records, and ignores unknown record types.
func TestReplayKafkaRecords(t *testing.T) {
	kafkas := kafkaRecords(t)
	s := New(Defaults())
	replay := func(pair coordinator.Pair) {
		t.Helper()
		if err := s.Replay(0, coordinator.NoProducer, pair.Key, pair.Value); err != nil {
			t.Fatal(err)
		}
	}
	replay(kafkas["group"])
	replay(kafkas["offset"])
	replay(coordinator.Pair{Key: []byte{0, 99}})
	want := `group "g" generation 7 type "consumer" protocol "range" leader "one" since 1700000000000
member "one" of "g" instance "" client "client" host "/127.0.0.1" rebalance 60000 session 10000 subscription 090807 assignment 0102
member "two" of "g" instance "instance" client "client" host "/127.0.0.1" rebalance 60000 session 10000 subscription 090807 assignment 
offset "g" alpha-2 producer -1: 42 epoch 3 at 0 time 1700000000000 expires -1 topic AQIDBAUGBwgJCgsMDQ4PEA metadata "who é"
`
	if got := string(s.AppendStored(nil)); got != want {
		t.Fatalf("the stored state is\n%s\nwant\n%s", got, want)
	}
	replay(kafkas["offset-tombstone"])
	replay(kafkas["group-tombstone"])
	if got := s.AppendStored(nil); len(got) != 0 || len(s.groups)+len(s.order)+len(s.topics) != 0 {
		t.Fatalf("after the tombstones there is\n%s", got)
	}
}

// Old group records have neither a rebalance timeout nor a state timestamp. The session timeout replaces the former,
// and the latter stays unset.
func TestReplayOldRecordVersions(t *testing.T) {
	s := New(Defaults())
	v := kmsg.GroupMetadataValue{Version: 0, ProtocolType: "consumer", Generation: 1,
		Members: []kmsg.GroupMetadataValueMember{
			{MemberID: "m", SessionTimeoutMillis: 10_000}}}
	if err := s.Replay(0, coordinator.NoProducer, groupKey("g"), v.AppendTo(nil)); err != nil {
		t.Fatal(err)
	}
	if d := s.groups["g"].metadata; d.since != record.NoTimestamp || d.members[0].rebalanceMs != 10_000 {
		t.Fatalf("it was read as %+v", d)
	}
}

// The stored leader is not the first member. When it rejoins, the group rebalances. When another member rejoins, the
// response names the stored leader.
func TestStoredLeaderIsRestored(t *testing.T) {
	b := newBroker(t, Defaults())
	d := metadata{generation: 7, protocolType: "consumer", protocol: "range", leader: "two"}
	for _, id := range []string{"one", "two"} {
		d.members = append(d.members, storedMember{id: id, rebalanceMs: 60_000, sessionMs: 10_000,
			subscription: subscription("alpha")})
	}
	p := d.pair("g")
	b.log = append(b.log, logged{producer: coordinator.NoProducer, key: p.Key, value: p.Value})
	b.failover()
	if r := ask[*kmsg.JoinGroupResponse](b, join("g", "one")); r.Generation != 7 || r.LeaderID != "two" {
		t.Fatalf("a follower got %+v", r)
	}
	if !b.isPending(b.send(join("g", "two"))) {
		t.Fatal("the leader joined again, but no rebalance began")
	}
}

// Clients may have written to the topic before a coordinator used it.
func TestReplayIgnoresClientRecords(t *testing.T) {
	s := New(Defaults())
	for _, key := range [][]byte{nil, {}, {1}, []byte("key")} {
		if err := s.Replay(0, coordinator.NoProducer, key, []byte("value")); err != nil || len(s.groups) != 0 {
			t.Errorf("%q: %v, %d groups", key, err, len(s.groups))
		}
	}
}

// A record that cannot be decoded must fail the load, because the partition must not serve incomplete state.
func TestReplayRejectsCorruptRecords(t *testing.T) {
	kafkas := kafkaRecords(t)
	for name, pair := range map[string]coordinator.Pair{
		"a newer offset":       {Key: kafkas["offset"].Key, Value: append([]byte{0, 5}, kafkas["offset"].Value[2:]...)},
		"a newer group":        {Key: kafkas["group"].Key, Value: append([]byte{0, 5}, kafkas["group"].Value[2:]...)},
		"an empty value":       {Key: kafkas["group"].Key, Value: []byte{}},
		"half a group":         {Key: kafkas["group"].Key, Value: kafkas["group"].Value[:40]},
		"half an offset":       {Key: kafkas["offset"].Key, Value: kafkas["offset"].Value[:9]},
		"half an offset's key": {Key: kafkas["offset"].Key[:5], Value: kafkas["offset"].Value},
	} {
		s := New(Defaults())
		if err := s.Replay(0, coordinator.NoProducer, pair.Key, pair.Value); err == nil {
			t.Errorf("%s was accepted", name)
		}
		if len(s.groups) != 0 {
			t.Errorf("%s left a group behind", name)
		}
	}
}

// Replay reads a consumer-protocol group that Apache Kafka has stored.
func TestReplayKafkaConsumerGroup(t *testing.T) {
	kafkas, s := kafkaRecords(t), New(Defaults())
	for _, name := range []string{"consumer", "consumer-bare", "consumer-classic", "epoch", "target", "target-epoch", "current", "pattern"} {
		if err := s.Replay(0, coordinator.NoProducer, kafkas[name].Key, kafkas[name].Value); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	want := `consumers "g" epoch 6 hash 77 assigned in 6
pattern "a.*" of "g": ["alpha"] by 12 at 1700000000000
consumer "one" of "g" instance "instance" rack "rack" client "client" host "/127.0.0.1" topics ["alpha" "beta"] pattern "a.*" rebalance 30000 assignor "range" ` +
		`epoch 5 before 4 state 1 assigned AQIDBAUGBwgJCgsMDQ4PEA[1] since [3] revoking AQIDBAUGBwgJCgsMDQ4PEA[2] since [4] target AQIDBAUGBwgJCgsMDQ4PEA[1 2]
consumer "three" of "g" instance "" rack "" client "client" host "/127.0.0.1" topics ["alpha"] pattern "" rebalance 30000 assignor "" ` +
		`epoch 0 before 0 state 0 assigned  revoking  target 
consumer "two" of "g" instance "" rack "" client "client" host "/127.0.0.1" topics [] pattern "" rebalance 30000 assignor "" ` +
		`epoch 0 before 0 state 0 assigned  revoking  target 
`
	if got := string(s.AppendStored(nil)); got != want {
		t.Errorf("the stored state is\n%s\nwant\n%s", got, want)
	}
	if c := s.groups["g"].consumer.member("three").classic; c == nil || c.sessionMs != 10_000 || len(c.protocols) != 1 || s.groups["g"].consumer.member("two").classic != nil {
		t.Errorf("a member of the classic protocol is %+v", c)
	}
	if err := s.Replay(0, coordinator.NoProducer, kafkas["epoch-tombstone"].Key, nil); err != nil || len(s.groups) != 0 {
		t.Errorf("after the tombstone there are %d groups, %v", len(s.groups), err)
	}
	for name, pair := range kafkas { // any order: independent cases
		for cut := range pair.Value {
			// May fail, but must not panic.
			_ = New(Defaults()).Replay(0, coordinator.NoProducer, pair.Key, pair.Value[:cut])
		}
		for cut := 2; cut < len(pair.Key); cut++ {
			if err := New(Defaults()).Replay(0, coordinator.NoProducer, pair.Key[:cut], pair.Value); err == nil {
				t.Errorf("%s: a key of %d of %d bytes is accepted", name, cut, len(pair.Key))
			}
		}
	}
}
