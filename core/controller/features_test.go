package controller

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/record"
)

// clusterAtVersion returns a cluster of controller 1 and brokers 2 and 3 with the given metadata.version.
func clusterAtVersion(t *testing.T, level int16) *world {
	w := &world{t: t, s: state(t)}
	w.img = replay(t, image.Empty(), []image.Record{&image.FeatureLevelRecord{Name: image.MetadataVersion, Level: level}})
	w.register(2, 1, -1)
	w.register(3, 1, -1)
	return w
}

// update sends UpdateFeatures for pairs of a feature name and a level. It returns the records and the error message,
// and checks that a validate-only request gets the same result.
func (w *world) update(kind int8, levels ...any) (records []image.Record, why string) {
	w.t.Helper()
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.Version = 2
	for i := 0; i < len(levels); i += 2 {
		req.FeatureUpdates = append(req.FeatureUpdates, kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: levels[i].(string), MaxVersionLevel: int16(levels[i+1].(int)), UpgradeType: kind})
	}
	records, resp := w.s.UpdateFeatures(w.img, req)
	req.ValidateOnly = true
	if changes, same := w.s.UpdateFeatures(w.img, req); len(changes) > 0 || same.ErrorCode != resp.ErrorCode {
		w.t.Errorf("%v: validation returns %v with %d records, but the update returns %v", levels,
			errcode.Code(same.ErrorCode), len(changes), errcode.Code(resp.ErrorCode))
	}
	if (resp.ErrorCode != 0) != (resp.ErrorMessage != nil) || resp.ErrorCode != 0 && (errcode.Code(resp.ErrorCode) != errcode.InvalidUpdateVersion || records != nil) {
		w.t.Errorf("%v: %v with %d records", levels, errcode.Code(resp.ErrorCode), len(records))
	}
	if resp.ErrorMessage != nil {
		why = strings.TrimPrefix(*resp.ErrorMessage, "The update failed for all features since the following feature had an error: ")
	}
	return records, why
}

const (
	metadata = image.MetadataVersion
	elr      = image.EligibleLeaders
)

// The expected messages are those of Apache Kafka's FeatureControlManager.
func TestUpdateFeatures(t *testing.T) {
	for _, c := range []struct {
		level  int16
		kind   int8
		levels []any
		why    string
	}{
		{29, upgrade, []any{metadata, 30}, ""},
		{29, upgrade, []any{metadata, 30, elr, 1}, ""},
		{29, upgrade, []any{metadata, 29}, ""},
		{29, upgrade, []any{metadata, 34}, "Invalid update version 34 for feature metadata.version. Local controller 1 only supports versions 7-33"},
		{29, upgrade, []any{metadata, 0}, "Invalid update version 0 for feature metadata.version. Local controller 1 only supports versions 7-33"},
		{29, upgrade, []any{metadata, -1}, "Invalid update version -1 for feature metadata.version. A feature version cannot be less than 0."},
		{29, 4, []any{metadata, 30}, "Invalid update version 30 for feature metadata.version. The controller does not support the given upgrade type."},
		{29, upgrade, []any{metadata, 24}, "Invalid update version 24 for feature metadata.version. Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade."},
		{29, safeDowngrade, []any{metadata, 30}, "Invalid update version 30 for feature metadata.version. Can't downgrade to a newer version."},
		{29, safeDowngrade, []any{metadata, 23}, ""},
		{29, safeDowngrade, []any{metadata, 22}, "Unsupported metadata.version downgrade from 29 to 22. Refusing to perform the requested downgrade because it might delete metadata information."},
		{30, unsafeDowngrade, []any{metadata, 29}, "Unsupported metadata.version downgrade from 30 to 29. Unsafe metadata downgrade is not supported in this version."},
		{22, upgrade, []any{elr, 1}, "Invalid update version 1 for feature eligible.leader.replicas.version. eligible.leader.replicas.version could not be set to 1 because it depends on metadata.version level 23"},
		{22, upgrade, []any{elr, 1, metadata, 23}, ""},
		{29, upgrade, []any{"group.version", 1}, ""},
		{29, upgrade, []any{"streams.version", 1}, ""},
		{29, safeDowngrade, []any{"group.version", 0}, ""},
		{29, upgrade, []any{"kraft.version", 0}, ""},
		{29, upgrade, []any{"fluff", 0}, "Invalid update version 0 for feature fluff. Feature fluff not found."},
		{29, upgrade, []any{metadata, 30, "fluff", 1}, "Invalid update version 1 for feature fluff. Local controller 1 does not support this feature."},
	} {
		w := clusterAtVersion(t, c.level)
		records, why := w.update(c.kind, c.levels...)
		if why != c.why {
			t.Errorf("%d to %v: %q, want %q", c.level, c.levels, why, c.why)
		}
		w.take(records)
		for i := 0; i < len(c.levels) && c.why == ""; i += 2 {
			if got := w.img.Feature(c.levels[i].(string)); int(got) != c.levels[i+1].(int) {
				t.Errorf("%v: %s is finalized as %d", c.levels, c.levels[i], got)
			}
		}
	}
}

// kafka-features upgrade --release-version 4.3 raises all implemented features.
func TestUpgradeToARelease(t *testing.T) {
	w := clusterAtVersion(t, 29)
	records, why := w.update(upgrade, metadata, 30, "group.version", 1, "transaction.version", 2, elr, 1,
		"kraft.version", 1, "share.version", 1, "streams.version", 1)
	if why != "" {
		t.Fatal(why)
	}
	w.take(records)
	for name, want := range map[string]int16{metadata: 30, "group.version": 1, "transaction.version": 2, elr: 1,
		"share.version": 1, "streams.version": 1} { // any order: independent cases
		if got := w.img.Feature(name); got != want {
			t.Errorf("%s is finalized as %d, want %d", name, got, want)
		}
	}
}

// A level that a node does not support is rejected, and the error names that node.
func TestUpdateFeaturesNamesUnsupportingNode(t *testing.T) {
	w := clusterAtVersion(t, 29)
	for _, c := range []struct {
		record image.Record
		why    string
	}{
		{&image.RegisterControllerRecord{ControllerID: 7, Features: []image.FeatureRange{{Name: metadata, Min: 7, Max: 29}}}, "Controller 7 only supports versions 7-29"},
		{&image.RegisterBrokerRecord{BrokerID: 3, Features: []image.FeatureRange{{Name: metadata, Min: 7, Max: 7}}}, "Broker 3 only supports versions 7"},
		{&image.RegisterBrokerRecord{BrokerID: 2}, "Broker 2 does not support this feature."},
	} {
		w.take([]image.Record{c.record})
		if _, why := w.update(upgrade, metadata, 30); why != "Invalid update version 30 for feature metadata.version. "+c.why {
			t.Errorf("%q, want %q", why, c.why)
		}
	}
	other := clusterAtVersion(t, 29)
	other.s.Self = 9 // the voter is another node, which has not registered its features
	if _, why := other.update(upgrade, metadata, 30); !strings.HasSuffix(why, "controller 1 has not registered, and may not support this feature") {
		t.Errorf("with an unregistered controller: %q", why)
	}
}

// Disabling the feature clears the ELR, which would be stale when it is enabled again. The feature cannot be disabled
// while a partition has an empty ISR.
func TestDisablingFeatureClearsELR(t *testing.T) {
	w := clusterAtVersion(t, 29)
	w.take([]image.Record{&image.ConfigRecord{ResourceType: image.ResourceBroker, ResourceName: "2", Name: "min.insync.replicas", Value: kmsg.StringPtr("1")}})
	on, why := w.update(upgrade, elr, 1)
	if w.take(on); why != "" || len(w.img.Config(image.ResourceBroker, "2")) != 0 ||
		len(w.img.Config(image.ResourceBroker, "")) != 0 {
		t.Fatalf("on: %q; min.insync.replicas is %v of broker 2 and %v of all", why, w.img.Config(image.ResourceBroker, "2"), w.img.Config(image.ResourceBroker, ""))
	}
	part := &image.PartitionRecord{TopicID: record.UUID{5}, Replicas: []record.NodeID{1, 2}, Elr: []record.NodeID{1, 2}, Leader: record.NoNode}
	w.take([]image.Record{&image.TopicRecord{Name: "t", ID: record.UUID{5}}, part})
	if _, why := w.update(safeDowngrade, elr, 0); !strings.Contains(why, "Partition t-0 has no in-sync replica") ||
		!strings.Contains(why, "start the brokers [1 2] first") {
		t.Errorf("off while only the ELR is known: %q", why)
	}
	c := image.NewPartitionChange()
	c.TopicID, c.Isr, c.Elr, c.Leader = part.TopicID, []record.NodeID{1}, []record.NodeID{2}, 1
	w.take([]image.Record{c})
	off, why := w.update(safeDowngrade, elr, 0)
	w.take(off)
	if topic, _ := w.img.Topic("t"); why != "" || w.img.Feature(elr) != 0 || len(topic.Partitions[0].Elr) != 0 || !slices.Equal(topic.Partitions[0].Isr, []record.NodeID{1}) {
		t.Errorf("off: %q, %+v", why, topic.Partitions[0])
	}
}

// A partition that lost its leader before the feature was enabled still has its last replica in the ISR. After an
// unclean shutdown, that replica is the last known leader and is elected again.
func TestEnablingELRWithLeaderlessPartition(t *testing.T) {
	w := clusterAtVersion(t, 29)
	w.take([]image.Record{&image.TopicRecord{Name: "t", ID: record.UUID{5}}, &image.ConfigRecord{ResourceType: image.ResourceTopic, ResourceName: "t", Name: "flush.messages", Value: kmsg.StringPtr("100")},
		&image.PartitionRecord{TopicID: record.UUID{5}, Replicas: []record.NodeID{2}, Isr: []record.NodeID{2}, Leader: record.NoNode}})
	on, _ := w.update(upgrade, elr, 1)
	w.take(on)
	w.s.Now += ownSession(w.s)
	if _, code := w.register(2, 2, -1); code != errcode.None {
		t.Fatal(code)
	}
	w.heartbeat(2, nil)
	if topic, _ := w.img.Topic("t"); topic.Partitions[0].Leader != 2 {
		t.Errorf("%+v", topic.Partitions[0])
	}
}

// After metadata.version changes, all earlier metadata can still be encoded, as a snapshot requires.
func TestMetadataIsEncodableAtEveryVersion(t *testing.T) {
	w := clusterAtVersion(t, image.MetadataVersionMin)
	w.take([]image.Record{&image.TopicRecord{Name: "t", ID: record.UUID{5}}, &image.PartitionRecord{TopicID: record.UUID{5}, Replicas: []record.NodeID{1}, Isr: []record.NodeID{1}, Leader: 1}})
	for level := image.MetadataVersionMin + 1; level <= image.MetadataVersionLatest; level++ {
		records, why := w.update(upgrade, metadata, int(level))
		if w.take(records); why != "" {
			t.Fatalf("%d: %s", level, why)
		}
		if level == image.MetadataVersionControllers {
			registered, _ := w.s.RegisterController(w.img, ControllerRegistration(w.s.Config, w.s.Incarnation))
			w.take(registered)
		}
		b, _ := w.img.Broker(2)
		lacking := b.LacksDirectories(level)
		if _, code := w.resendRegistration(2); code != errcode.None ||
			lacking != (level == image.MetadataVersionDirectories) {
			t.Errorf("%d: the registration lacks directories: %t; it is amended: %v", level, lacking, code)
		}
		if after, _ := w.img.Broker(2); after.Epoch != b.Epoch || after.Fenced != b.Fenced || after.LacksDirectories(level) {
			t.Errorf("%d: %+v was registered, and is %+v", level, b, after)
		}
		for r := range w.img.Records() {
			if _, err := image.AppendRecord(nil, r, image.VersionFor(r, level)); err != nil {
				t.Errorf("%d: %v", level, err)
			}
		}
		if down, _ := w.update(safeDowngrade, metadata, int(level)-1); (len(down) > 0) != image.SameRecords(level, level-1) {
			t.Errorf("from %d back: %v", level, down)
		}
	}
}

// resendRegistration sends a broker's registration again with the same incarnation.
func (w *world) resendRegistration(id record.NodeID) (int64, errcode.Code) {
	cfg := *w.s.Config
	cfg.NodeID = id
	records, resp := w.s.RegisterBroker(w.img, BrokerRegistration(&cfg, "c", record.UUID{byte(id), 1}, []record.UUID{{8, byte(id)}}, -1))
	w.take(records)
	return resp.BrokerEpoch, errcode.Code(resp.ErrorCode)
}

// staticVoters is a Quorum with a fixed result of WhyStatic.
type staticVoters string

func (staticVoters) VoterIDs() []record.NodeID { return []record.NodeID{1} }
func (why staticVoters) WhyStatic() string     { return string(why) }

// kraft.version is raised only on explicit request, and only if the quorum allows it.
func TestKRaftVersionUpgradeNeedsQuorumApproval(t *testing.T) {
	for _, c := range []struct {
		quorum  staticVoters
		levels  []any
		records int
	}{
		{"", []any{image.KRaftFeature, 1}, 1},
		{"Controller 2 is silent.", []any{image.KRaftFeature, 1}, 0},
		{"", []any{image.KRaftFeature, 1, image.MetadataVersion, 29}, 0},
	} {
		w := clusterAtVersion(t, 29)
		w.s.Quorum = c.quorum
		records, why := w.update(upgrade, c.levels...)
		if len(records) != c.records || (why == "") != (c.quorum == "") || !strings.HasSuffix(why, string(c.quorum)) {
			t.Errorf("%v: %d records, %q", c.levels, len(records), why)
		}
	}
}

// A decommissioned controller blocks feature upgrades until it is unregistered.
func TestUnregisterController(t *testing.T) {
	gone := &image.RegisterControllerRecord{ControllerID: 7,
		Features: []image.FeatureRange{{Name: metadata, Min: 7, Max: 33}}}
	for _, c := range []struct {
		level int16
		id    int32
		want  errcode.Code
	}{
		{33, 7, errcode.None}, {32, 7, errcode.UnsupportedVersion}, {33, 8, errcode.ControllerIDNotRegistered},
		{33, 1, errcode.InvalidRequest},
	} {
		w := clusterAtVersion(t, c.level)
		w.take([]image.Record{gone})
		records, resp := w.s.UnregisterController(w.img, &kmsg.UnregisterControllerRequest{ControllerID: c.id})
		w.take(records)
		_, why := w.update(upgrade, elr, 1)
		if errcode.Code(resp.ErrorCode) != c.want || (why == "") != (c.want == errcode.None) {
			t.Errorf("%+v: %v, and an upgrade got %q", c, errcode.Code(resp.ErrorCode), why)
		}
	}
}

func TestCIDRHostsRequireMetadataVersion(t *testing.T) {
	for _, c := range []struct {
		level int16
		host  string
		want  errcode.Code
	}{
		{32, "10.0.0.0/8", errcode.None}, {32, "2001:db8::/32", errcode.None}, {31, "10.0.0.1", errcode.None},
		{31, "10.0.0.0/8", errcode.UnsupportedVersion}, {32, "10.0.0.0/33", errcode.InvalidRequest},
		{32, "home/8", errcode.InvalidRequest}, {32, "", errcode.InvalidRequest},
	} {
		p := checkACL(&kmsg.CreateACLsRequestCreation{ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: "t",
			ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Principal: "User:a", Host: c.host,
			Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow}, c.level)
		if (p == nil) != (c.want == errcode.None) || p != nil && p.Code != c.want {
			t.Errorf("%+v: %+v", c, p)
		}
	}
}
