package controller

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
)

func restoreOf(names ...string) *tiermsg.RestoreBackupRequest {
	req := &tiermsg.RestoreBackupRequest{Action: tiermsg.RestoreCreate, NextProducerID: 7000}
	for _, name := range names {
		req.Topics = append(req.Topics, tiermsg.RestoreTopic{Name: name, ReplicationFactor: 2, LeaderEpoch: 8,
			Configs: []image.ConfigEntry{{Name: "retention.ms", Value: "5"}},
			Restore: tier.Restore{Source: tier.Source{Prefix: "p/", Store: record.UUID{1}, Point: 3,
				Topic: record.UUID{2}}, Partitions: []tier.RestoredPartition{{End: 4}, {}}}})
	}
	return req
}

func (w *world) restore(req *tiermsg.RestoreBackupRequest) (*tiermsg.RestoreBackupResponse, int) {
	w.t.Helper()
	records, resp := w.s.RestoreBackup(w.img, req)
	return resp, w.take(records)
}

func TestRestoreContinuesAndFinishes(t *testing.T) {
	w, req := newTierCluster(t, withStore), restoreOf("a", "b")
	req.ValidateOnly = true
	if resp, n := w.restore(req); resp.ErrorCode != errcode.None || n > 0 {
		t.Fatalf("validation: %+v, %d records", resp, n)
	}
	first, _ := w.restore(restoreOf("a"))
	both, _ := w.restore(restoreOf("a", "b"))
	a, _ := w.img.Topic("a")
	if !both.Topics[0].Continued || both.Topics[1].Continued || both.Topics[0].ID != a.ID ||
		first.Topics[0].ID != a.ID || a.Partitions[1].LeaderEpoch != 8 ||
		w.img.NextProducerID() <= 7000 || w.img.Feature(tier.Feature) != 1 {
		t.Fatalf("%+v, then %+v", first, both)
	}
	if _, n := w.restore(restoreOf("a", "b")); n > 0 {
		t.Errorf("a repeated request writes %d records", n)
	}
	if resp, _ := w.restore(&tiermsg.RestoreBackupRequest{}); len(resp.Topics) != 2 ||
		resp.Topics[0].Source.Point != 3 {
		t.Errorf("described: %+v", resp)
	}
	later := restoreOf("c", "a")
	later.Topics[1].Restore.Source.Point++
	if resp, n := w.restore(later); resp.ErrorCode != errcode.TopicAlreadyExists || n > 0 {
		t.Errorf("another point: %+v, %d records", resp, n)
	}
	more := &kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "a", Count: 3}}}
	added, _ := w.s.CreatePartitions(w.img, more)
	altered, _ := w.s.IncrementalAlterConfigs(w.img,
		steps(kmsg.ConfigResourceTypeTopic, "a", step(config.RemoteStorageKey, set1, "true")))
	if len(added)+len(altered) > 0 {
		t.Errorf("a topic is changed during its restore: %v %v", added, altered)
	}
	finish := &tiermsg.RestoreBackupRequest{Action: tiermsg.RestoreFinish,
		Finish: []record.UUID{a.ID, both.Topics[1].ID, a.ID}}
	_, n := w.restore(finish)
	if resp, again := w.restore(finish); n != 1 || again != 0 || resp.ErrorCode != errcode.None || w.img.Borrows() {
		t.Errorf("finishing writes %d records, and then %d: %+v", n, again, resp)
	}
	if resp, _ := w.restore(restoreOf("a")); resp.ErrorCode != errcode.TopicAlreadyExists {
		t.Errorf("after the restore: %+v", resp)
	}
}

func TestRestoreRejects(t *testing.T) {
	w := newTierCluster(t, config.Tier{URL: "file:///t"})
	for want, change := range map[string]func(*tiermsg.RestoreTopic){
		"internal topic":       func(t *tiermsg.RestoreTopic) { t.Name = config.GroupsTopic },
		"Duplicate topic name": func(t *tiermsg.RestoreTopic) { t.Name = "a" },
		"replication factor":   func(t *tiermsg.RestoreTopic) { t.ReplicationFactor = 3 },
		"must be positive":     func(t *tiermsg.RestoreTopic) { t.Restore.Partitions = nil },
		"invalid source":       func(t *tiermsg.RestoreTopic) { t.Restore.Source.Prefix = "../" },
		"invalid offsets":      func(t *tiermsg.RestoreTopic) { t.Restore.Partitions[0].Start = 2 },
		"invalid leader epoch": func(t *tiermsg.RestoreTopic) { t.LeaderEpoch = math.MaxInt32 },
		"more than 32767":      func(t *tiermsg.RestoreTopic) { t.Configs[0].Value += strings.Repeat(" ", 40000) },
		"at most": func(t *tiermsg.RestoreTopic) {
			t.Restore.Committed = make([]record.ProducerID, 200_000)
		},
		"Tiered Storage functionality is disabled": func(t *tiermsg.RestoreTopic) {
			t.Configs[0] = image.ConfigEntry{Name: config.RemoteStorageKey, Value: "true"}
		},
	} {
		req := restoreOf("a", "b")
		change(&req.Topics[1])
		if resp, n := w.restore(req); n > 0 || !strings.Contains(resp.Message, want) {
			t.Errorf("got %d records and %q, want %q", n, resp.Message, want)
		}
	}
	w.up(3)
	if resp, n := w.restore(restoreOf("a")); n > 0 || !strings.Contains(resp.Message, "broker 3 lacks it") {
		t.Errorf("with a broker without a store: %+v", resp)
	}
}

func TestRestoreNeverOverwritesSettings(t *testing.T) {
	w := newWorld(t, false)
	w.take([]image.Record{&image.RegisterControllerRecord{ControllerID: 1,
		Features: append(image.Supported(), tierSupport)}})
	w.s.Config.Authorizer = true // the settings include an ACL
	w.restartWith(withStore, 1, 2)
	settings := func(n byte) []image.Record {
		value, user := "100"+string('0'+n), "alice"
		return []image.Record{
			&image.UserScramCredentialRecord{Name: user, Mechanism: 1, Salt: []byte{1}, StoredKey: []byte{n},
				Iterations: 4096},
			&image.ClientQuotaRecord{Entity: []image.QuotaEntity{{Type: "user", Name: &user}},
				Key: "producer_byte_rate", ValueBits: math.Float64bits(float64(n))},
			&image.ConfigRecord{ResourceType: image.ResourceBroker, Name: "min.insync.replicas", Value: &value},
			&image.AccessControlEntryRecord{ID: record.UUID{n}, ResourceType: 2, ResourceName: "a", PatternType: 3,
				Principal: "User:alice", Host: "*", Operation: 3, PermissionType: 3},
			&image.ConfigRecord{ResourceType: image.ResourceGroup, ResourceName: "g", Name: "unknown", Value: &value},
		}
	}
	const added, present, different, invalid = tiermsg.SettingAdded, tiermsg.SettingPresent, tiermsg.SettingDifferent,
		tiermsg.SettingInvalid
	for i, want := range [][]tiermsg.SettingOutcome{{added, added, added, added, invalid},
		{present, present, present, present, invalid}, {different, different, different, present, invalid}} {
		resp, n := w.restore(&tiermsg.RestoreBackupRequest{Action: tiermsg.RestoreCreate,
			Settings: settings(byte(1 + i/2))})
		var got []tiermsg.SettingOutcome
		for _, s := range resp.Settings {
			got = append(got, s.Outcome)
		}
		if !slices.Equal(got, want) || (n > 0) != (i == 0) || resp.ErrorCode != errcode.None {
			t.Errorf("request %d: %d records, %+v", i, n, resp)
		}
	}
	req := restoreOf("a")
	req.Settings = []image.Record{&image.AccessControlEntryRecord{ResourceName: "a"}}
	if resp, n := w.restore(req); n > 0 || !strings.Contains(resp.Message, "AccessControlEntry") {
		t.Errorf("an invalid ACL gives %d records and %+v", n, resp)
	}
}

func TestRestoreAcceptsFurtherLosses(t *testing.T) {
	w := newTierCluster(t, withStore)
	losing := func(lost ...tier.LostRange) (errcode.Code, int) {
		req := restoreOf("a")
		req.Topics[0].Restore.Salvage, req.Topics[0].Restore.Lost = true, lost
		resp, n := w.restore(req)
		return resp.ErrorCode, n
	}
	for _, started := range []bool{false, true} {
		for _, invalid := range []tier.LostRange{{Partition: 2, To: 1}, {Partition: -1, To: 1},
			{From: -1, To: 1}, {To: 5}} {
			if code, n := losing(invalid); code != errcode.InvalidRequest || n > 0 {
				t.Errorf("%+v, started %t: %s and %d records", invalid, started, code, n)
			}
		}
		w.restore(restoreOf("a"))
	}
	losing(tier.LostRange{From: 1, To: 2})
	losing(tier.LostRange{From: 2, To: 4})
	_, repeated := losing(tier.LostRange{From: 1, To: 2})
	resp, _ := w.restore(&tiermsg.RestoreBackupRequest{})
	if repeated > 0 || len(resp.Lost) != 1 || !slices.Equal(resp.Lost[0].Ranges, []tier.LostRange{{From: 1, To: 4}}) {
		t.Errorf("a repetition writes %d records, and the restore skips %+v", repeated, resp.Lost)
	}
}
