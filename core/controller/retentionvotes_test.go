package controller

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// voting is a cluster whose brokers restart with different configuration files.
type voting struct {
	*world
	files map[record.NodeID]*config.Node
}

func newVoting(t *testing.T) *voting {
	v := &voting{newWorld(t, false), map[record.NodeID]*config.Node{}}
	for _, id := range v.s.Config.Voters() {
		req := ControllerRegistration(v.s.Config, record.UUID{1})
		req.ControllerID = int32(id)
		records, _ := v.s.RegisterController(v.img, req)
		v.take(records)
	}
	return v
}

// start registers a broker whose file has one line, or none if value is empty. It returns the controller's records.
func (v *voting) start(id record.NodeID, key, value string) []image.Record {
	v.t.Helper()
	entries := []config.Entry{{Key: "node.id", Value: fmt.Sprint(id)}}
	if value != "" {
		entries = append(entries, config.Entry{Key: key, Value: value})
	}
	cfg, err := config.ParseNode(entries)
	if err != nil {
		v.t.Fatal(err)
	}
	v.files[id] = cfg
	v.s.Sessions.forget(id)
	incarnation := record.UUID{byte(id), byte(v.s.Next), byte(v.s.Next >> 8)}
	req := BrokerRegistration(cfg, "c", incarnation, []record.UUID{{8, byte(id)}}, -1)
	records, resp := v.s.RegisterBroker(v.img, req)
	if v.take(records); resp.ErrorCode != 0 {
		v.t.Fatalf("broker %d is rejected with error %d", id, resp.ErrorCode)
	}
	return records
}

// expect checks what DescribeConfigs returns for a key on each broker.
func (v *voting) expect(t interface{ Fatalf(string, ...any) }, key, want string) {
	for id, file := range v.files {
		settings := config.NodeSettings(file.At(v.img))
		i := slices.IndexFunc(settings, func(s config.Setting) bool { return s.Key.Name == key })
		if i < 0 || settings[i].Value() != want {
			t.Fatalf("broker %d does not apply %s=%s: %+v", id, key, want, settings[max(i, 0)].Synonyms)
		}
	}
}

// The model stores a value whenever all brokers agree, and applies the safest one while they do not.
func TestRetentionDefaultsFollowTheModel(t *testing.T) {
	keys := []struct {
		name, builtIn string
		values        []string // from the one that deletes most
		applied       func(*config.Node) any
	}{
		{"log.retention.ms", "604800000", []string{"1000", "604800000", "9000000000", "-1"},
			func(n *config.Node) any { return n.Topic.RetentionMs }},
		{"log.retention.bytes", "-1", []string{"0", "5000", "-1"},
			func(n *config.Node) any { return n.Topic.RetentionSize }},
		{"log.cleaner.delete.retention.ms", "86400000", []string{"0", "86400000", "9000000000"},
			func(n *config.Node) any { return n.Topic.TombstonesMs }},
		{"offsets.retention.minutes", "10080", []string{"1", "10080", "99999"},
			func(n *config.Node) any { return n.Groups.RetentionMs / 60_000 }},
		{"transactional.id.expiration.ms", "604800000", []string{"1", "604800000", "904800000"},
			func(n *config.Node) any { return n.Transactions.ExpirationMs }},
	}
	rapid.Check(t, func(rt *rapid.T) {
		v, key := newVoting(t), rapid.SampledFrom(keys).Draw(rt, "key")
		stored, lines := key.builtIn, map[record.NodeID]string{}
		brokers := rapid.Int32Range(1, 3).Draw(rt, "brokers")
		for step := range int32(20) {
			id := record.NodeID(step + 1)
			if step >= brokers {
				id = record.NodeID(rapid.Int32Range(1, brokers).Draw(rt, "broker"))
			}
			lines[id] = rapid.SampledFrom(append([]string{""}, key.values...)).Draw(rt, "line")
			if v.start(id, key.name, lines[id]); step < brokers-1 {
				continue // the cluster is still forming
			}
			var votes []int
			for _, line := range lines {
				votes = append(votes, slices.Index(key.values, cmp.Or(line, stored)))
			}
			want, disputed := key.values[slices.Max(votes)], slices.Min(votes) != slices.Max(votes)
			if !disputed {
				stored = want
			}
			v.expect(rt, key.name, want)
			if got := fmt.Sprint(key.applied(v.files[id].At(v.img))); got != want {
				rt.Fatalf("broker %d uses %s instead of %s", id, got, want)
			}
			if disputes := config.RetentionDisputes(v.img); disputed != (len(disputes) == 1) {
				rt.Fatalf("the votes are %v, and the disputes %v", votes, disputes)
			}
		}
	})
}

func TestNewBrokerAdoptsTheRetentionOfAClusterWithTopics(t *testing.T) {
	v := newVoting(t)
	v.start(1, "log.retention.hours", "1")
	v.take([]image.Record{&image.TopicRecord{Name: "t", ID: record.UUID{7}}})
	v.start(2, "", "")
	v.expect(t, "log.retention.ms", "3600000")
}

func TestFencedBrokerOfKafkaLeavesTheVotesInForce(t *testing.T) {
	v := newVoting(t)
	v.take([]image.Record{&image.RegisterBrokerRecord{BrokerID: 9, Features: image.Supported(), Fenced: true}})
	v.start(1, "log.retention.hours", "-1")
	v.start(1, "", "")
	v.expect(t, "log.retention.ms", "-1")
}

func TestDynamicValueSettlesADispute(t *testing.T) {
	for _, key := range []string{"log.retention.ms", "offsets.retention.minutes", "backup.retention.ms"} {
		v := newVoting(t)
		v.start(1, key, "5")
		v.start(2, key, "9")
		v.expect(t, key, "9")
		alter := steps(kmsg.ConfigResourceTypeBroker, "", step(key, set1, "7"))
		records, resp := v.s.IncrementalAlterConfigs(v.img, alter)
		if v.take(records); resp.Resources[0].ErrorCode != 0 || len(config.RetentionDisputes(v.img)) > 0 {
			t.Errorf("%s: the response is %+v, and the disputes are %v", key, resp, config.RetentionDisputes(v.img))
		}
		v.expect(t, key, "7")
	}
}

func TestBrokersUseTheirOwnRetentionInAMixedCluster(t *testing.T) {
	for _, other := range []image.Record{&image.RegisterControllerRecord{ControllerID: 9, Features: image.Supported()},
		&image.RegisterBrokerRecord{BrokerID: 9, Features: image.Supported()}} {
		v := newVoting(t)
		v.take([]image.Record{other})
		v.start(1, "log.retention.ms", "-1")
		v.start(2, "log.retention.ms", "-1")
		v.start(2, "", "")
		got := []int64{v.files[1].At(v.img).Topic.RetentionMs, v.files[2].At(v.img).Topic.RetentionMs}
		if !slices.Equal(got, []int64{-1, 604_800_000}) {
			t.Errorf("after a %s record, the brokers apply %v", other.Type(), got)
		}
		alter := steps(kmsg.ConfigResourceTypeBroker, "", step("offsets.retention.minutes", set1, "7"))
		if records, _ := v.s.IncrementalAlterConfigs(v.img, alter); len(records) > 0 {
			t.Errorf("after a %s record, the controller stores a value that the node would ignore", other.Type())
		}
	}
}

// A compacted topic needs durable transaction markers, which a new leader epoch establishes.
func TestLastVoteForCompactionBeginsALeaderEpoch(t *testing.T) {
	const policy = "log.cleanup.policy"
	v := newVoting(t)
	v.start(1, "", "")
	v.start(2, "", "")
	replicas := []record.NodeID{3, 4}
	v.take([]image.Record{&image.TopicRecord{Name: "t", ID: record.UUID{7}},
		&image.PartitionRecord{TopicID: record.UUID{7}, Replicas: replicas, Isr: replicas, Leader: record.NoNode},
		configRecord(image.ResourceTopic, "t", "flush.messages", "1000")})
	hardens := func(r image.Record) bool {
		c, ok := r.(*image.PartitionChangeRecord)
		return ok && len(c.Unflushed) > 0
	}
	if slices.ContainsFunc(v.start(1, policy, "compact"), hardens) {
		t.Error("the first vote changes the partition")
	}
	v.expect(t, policy, "")
	if !slices.ContainsFunc(v.start(2, policy, "compact"), hardens) {
		t.Error("the last vote leaves the partition unchanged")
	}
	v.expect(t, policy, "compact")
}
