package controller

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

var (
	withStore  = config.Tier{URL: "file:///t", Enabled: true}
	withBackup = config.Tier{URL: "file:///t", Enabled: true, Backup: true}
	tiered     = set(config.RemoteStorageKey, "true")
)

// newTierCluster returns a cluster with brokers 1 and 2, and a controller that has no object store configured.
func newTierCluster(t *testing.T, brokers config.Tier) *world {
	w := newWorld(t, false)
	w.take([]image.Record{&image.RegisterControllerRecord{ControllerID: 1,
		Features: append(image.Supported(), tierSupport)}})
	w.restartWith(brokers, 1, 2)
	return w
}

func (w *world) restartWith(t config.Tier, ids ...record.NodeID) {
	w.t.Helper()
	w.s.Config.Tier = t
	for _, id := range ids {
		w.s.Sessions.forget(id)
	}
	w.up(ids...)
	w.s.Config.Tier = config.Tier{}
}

func (w *world) alterTier(by record.NodeID, req tiermsg.AlterTierRequest) (*tiermsg.AlterTierResponse, int) {
	w.t.Helper()
	b, _ := w.img.Broker(by)
	req.BrokerID, req.BrokerEpoch = by, b.Epoch+req.BrokerEpoch
	records, resp := w.s.AlterTier(w.img, &req)
	return resp, w.take(records)
}

func (w *world) propose(by record.NodeID, topic string, epoch record.Epoch, p tier.Pointer) errcode.Code {
	w.t.Helper()
	t, _ := w.img.Topic(topic)
	resp, _ := w.alterTier(by, tiermsg.AlterTierRequest{
		Pointers: []tiermsg.Proposal{{Stream: stream.ID{Topic: t.ID}, LeaderEpoch: epoch, Pointer: p}}})
	return resp.Results[0]
}

func (w *world) step(by record.NodeID, step tiermsg.Step) *tier.Backup {
	w.t.Helper()
	w.alterTier(by, tiermsg.AlterTierRequest{Step: step})
	return w.img.Backup()
}

func TestTierFeatureNeedsAllNodes(t *testing.T) {
	w := newTierCluster(t, withStore)
	rejected := func(name, want string) {
		t.Helper()
		records, resp := w.s.CreateTopics(w.img, create(topic(name, tiered)))
		if out := resp.Topics[0]; len(records) > 0 || !strings.Contains(*out.ErrorMessage, want) {
			t.Fatalf("%d records, %q; want %q", len(records), *out.ErrorMessage, want)
		}
	}
	rejected(config.GroupsTopic, "internal topic")
	w.up(3)
	rejected("a", "Broker 3 must run")
	w.restartWith(withStore, 3)
	w.take([]image.Record{&image.RegisterControllerRecord{ControllerID: 7, Features: image.Supported()}})
	rejected("a", "controller 7 lacks it")
	w.take([]image.Record{&image.UnregisterControllerRecord{ControllerID: 7}})

	w.topic("a")
	if _, why := w.update(upgrade, tier.Feature, 1); !strings.Contains(why, "when you first use") {
		t.Errorf("an upgrade gives %q", why)
	}
	if resp, n := w.alterTier(1, tiermsg.AlterTierRequest{Verify: true}); resp.ErrorCode == errcode.None || n > 0 {
		t.Fatalf("an unused store was enabled: %+v", resp)
	}
	records, _ := w.s.IncrementalAlterConfigs(w.img,
		steps(kmsg.ConfigResourceTypeTopic, "a", step(config.RemoteStorageKey, set1, "True")))
	w.take(records)
	id := w.img.TierStore().ID
	if w.topic("b", tiered); w.img.Feature(tier.Feature) != 1 || id == (record.UUID{}) || w.img.TierStore().ID != id {
		t.Fatalf("level %d, store %v and then %v", w.img.Feature(tier.Feature), id, w.img.TierStore().ID)
	}
	if _, code := w.register(4, 1, -1); code != errcode.UnsupportedVersion {
		t.Errorf("a broker without a store registers with %v", code)
	}
}

func TestLoweringTheTierFeature(t *testing.T) {
	w := newTierCluster(t, withBackup)
	blocked := func(want string) {
		t.Helper()
		if _, why := w.update(safeDowngrade, tier.Feature, 0); !strings.Contains(why, want) {
			t.Fatalf("got %q, want %q", why, want)
		}
	}
	w.topic("a", on(1), tiered)
	w.propose(1, "a", 0, tier.Pointer{Sequence: 1, Tiered: true})
	w.take([]image.Record{&image.BackupRecord{Backup: tier.Backup{Number: 3, Oldest: 2}}})
	blocked("Broker 1 has backup.enable")
	w.restartWith(withStore, 1, 2)
	blocked("Topic a uses tiered storage")
	w.take([]image.Record{&image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "a",
		Name: config.RemoteStorageKey}})
	blocked("Restore points still exist")
	w.alterTier(1, tiermsg.AlterTierRequest{SetOldest: true, OldestAt: 3})
	blocked("Partition a-0 still has objects")
	a, _ := w.img.Topic("a")
	w.take([]image.Record{&image.RemoveTopicRecord{TopicID: a.ID}})
	blocked("deleted topic")
	w.alterTier(2, tiermsg.AlterTierRequest{Dropped: []record.UUID{a.ID, a.ID, {9}}})
	records, why := w.update(safeDowngrade, tier.Feature, 0)
	w.take(records)
	for r := range w.img.Records() {
		if r.Type() >= image.TypeTierStore || why != "" {
			t.Fatalf("%q: a snapshot has %v", why, r.Type())
		}
	}
	w.up(3)
}

func TestPointerProposals(t *testing.T) {
	w := newTierCluster(t, withStore)
	w.topic("a", on(1, 2), tiered)
	first, second := tier.Pointer{Sequence: 1, End: 5}, tier.Pointer{Sequence: 2, End: 9}
	want := func(got, want errcode.Code, sequence int64) {
		t.Helper()
		if a, _ := w.img.Topic("a"); got != want || w.img.TierPointer(a.ID, 0).Sequence != sequence {
			t.Fatalf("got %v and %+v, want %v and sequence %d", got, w.img.TierPointer(a.ID, 0), want, sequence)
		}
	}
	want(w.propose(1, "a", 0, tier.Pointer{}), errcode.InvalidUpdateVersion, 0)
	want(w.propose(1, "a", 0, second), errcode.InvalidUpdateVersion, 0)
	want(w.propose(2, "a", 0, first), errcode.NotLeaderOrFollower, 0)
	want(w.propose(1, "a", 0, first), errcode.None, 1)
	want(w.propose(1, "a", 0, first), errcode.None, 1)
	want(w.propose(1, "a", 0, tier.Pointer{Sequence: 1, End: 6}), errcode.InvalidUpdateVersion, 1)
	w.silence(1)
	want(w.propose(1, "a", 0, second), errcode.FencedLeaderEpoch, 1)
	want(w.propose(2, "a", 1, second), errcode.None, 2)
	if resp, n := w.alterTier(2, tiermsg.AlterTierRequest{BrokerEpoch: -1, Claimed: true}); n > 0 ||
		resp.ErrorCode != errcode.StaleBrokerEpoch {
		t.Errorf("a stale broker gets %+v", resp)
	}
}

func TestOwnerTokens(t *testing.T) {
	w := newTierCluster(t, withBackup)
	var resp *tiermsg.AlterTierResponse
	for i := range byte(tier.MaxTokens + 2) {
		resp, _ = w.alterTier(1, tiermsg.AlterTierRequest{Token: record.UUID{i + 1}, Claimed: i == 1})
	}
	if s := w.img.TierStore(); len(s.Tokens) != tier.MaxTokens || s.Tokens[0] != (record.UUID{3}) || !s.Claimed ||
		s.ID == (record.UUID{}) || !slices.Equal(resp.Tokens, s.Tokens) {
		t.Fatalf("%+v, response %v", s, resp.Tokens)
	}
	_, known := w.alterTier(1, tiermsg.AlterTierRequest{Token: record.UUID{3}, Claimed: true})
	if _, verified := w.alterTier(1, tiermsg.AlterTierRequest{Verify: true}); known != 0 || verified != 1 {
		t.Errorf("a known token writes %d records, and Verify %d", known, verified)
	}
}

func TestPointPhases(t *testing.T) {
	w := newTierCluster(t, withBackup)
	w.s.Wall = 50
	if b := w.step(1, tiermsg.Step{Kind: tiermsg.Begin, Number: 1}); b.Phase != tier.Writing || b.Oldest != 1 {
		t.Fatalf("without partitions: %+v", b)
	}
	w.step(1, tiermsg.Step{Kind: tiermsg.Finish, Number: 1})
	w.topic("a", on(1, 2), on(2, 1))
	w.s.Wall = 40
	w.step(1, tiermsg.Step{Kind: tiermsg.Begin, Number: 2})
	for phase := tier.Transactions; phase < tier.Writing; phase++ {
		report := tiermsg.Step{Kind: tiermsg.Report, Number: 2, Phase: phase, Pack: tier.Pack{Point: 2}}
		w.step(2, report)
		for _, ignored := range []tiermsg.Step{{Kind: tiermsg.Begin, Number: 2}, {Kind: tiermsg.Finish, Number: 2},
			{Kind: tiermsg.Abandon, Number: 1}, {Kind: tiermsg.Report, Number: 2, Phase: phase - 1}} {
			w.step(1, ignored)
		}
		if b := w.step(2, report); b.Phase != phase || len(b.Reported) != 1 {
			t.Fatalf("in phase %d: %+v", phase, b)
		}
		w.step(1, report)
	}
	w.alterTier(1, tiermsg.AlterTierRequest{SetOldest: true, OldestAt: 2})
	b := w.step(1, tiermsg.Step{Kind: tiermsg.Finish, Number: 2, Partial: true})
	if b.Phase != tier.Idle || len(b.Packs) != 2 || b.Oldest != 1 || b.Complete.Number != 1 ||
		b.Newest != (tier.Stored{Number: 2, Time: 40, Partial: true}) {
		t.Fatalf("finished: %+v", b)
	}
	w.alterTier(1, tiermsg.AlterTierRequest{SetOldest: true, Oldest: 2, OldestAt: 2})
	w.alterTier(1, tiermsg.AlterTierRequest{SetOldest: true, Oldest: 1, OldestAt: 2})
	w.step(1, tiermsg.Step{Kind: tiermsg.Begin, Number: 3})
	if b = w.step(2, tiermsg.Step{Kind: tiermsg.Abandon, Number: 3}); b.Phase != tier.Idle || b.Oldest != 2 ||
		b.Complete.Number != 0 {
		t.Fatalf("abandoned: %+v", b)
	}
	w.step(1, tiermsg.Step{Kind: tiermsg.Begin, Number: 4})
	if w.silence(2); w.img.Backup().Phase != tier.Idle {
		t.Errorf("after a leader change: %+v", w.img.Backup())
	}
}
