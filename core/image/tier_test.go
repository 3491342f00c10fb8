package image

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/record"
	"odradek/core/tier"
)

// tier applies a record to the model's object store state. It runs before the record's other effects.
func (n *naive) tier(r Record) error {
	drop := func(prefix string) (found bool) {
		for k := range n.lines { // any order: every key is checked
			if strings.HasPrefix(k, "tier "+prefix) {
				found = true
				delete(n.lines, k)
			}
		}
		return found
	}
	set := func(key string, value any) { n.lines["tier "+key] = fmt.Sprintf("%+v", value) }
	abandons := false
	switch r := r.(type) {
	case *TierStoreRecord:
		set("store", r.Store)
	case *BackupRecord:
		n.backup = r.Backup
	case *TierPointerRecord:
		set(fmt.Sprint("pointer ", r.TopicID, r.PartitionID), r.Pointer)
		_, ok := n.parts[n.ids[r.TopicID]][r.PartitionID]
		return when(!ok)
	case *TierTombstoneRecord:
		if r.Remove {
			return when(!drop("tombstone " + r.Topic.String()))
		}
		set("tombstone "+r.Topic.String(), r.Point)
	case *RestoreRecord:
		set("restore "+r.TopicID.String(), r.Restore)
		if s := r.Restore.Source; strings.Contains(n.lines["tier store"], "ID:"+s.Store.String()) &&
			!slices.Contains(n.backup.Sources, s.Point) {
			n.backup.Sources = slices.Concat(n.backup.Sources, []int64{s.Point})
		}
		_, ok := n.ids[r.TopicID]
		return when(!ok)
	case *EndRestoreRecord:
		return when(!drop("restore " + r.TopicIDs[0].String()))
	case *FeatureLevelRecord:
		if r.Name == tier.Feature && r.Level == 0 {
			drop("")
			n.backup = tier.Backup{}
		}
	case *RemoveTopicRecord:
		stored, restoring := drop("pointer "+r.TopicID.String()), drop("restore "+r.TopicID.String())
		if abandons = true; stored || restoring {
			set("tombstone "+r.TopicID.String(), n.backup.Number)
		}
	case *TopicRecord, *PartitionRecord:
		abandons = true
	case *PartitionChangeRecord:
		abandons = r.Leader != -2
	}
	if p := n.backup.Phase; abandons && (p == tier.Transactions || p == tier.Offsets || p == tier.Data) {
		n.backup.Phase = tier.Idle
	}
	return nil
}

func (n *naive) tierLines() []string {
	borrows := false
	for k, v := range n.lines { // any order: one match is enough
		borrows = borrows || strings.HasPrefix(k, "tier restore") || strings.Contains(v, "Borrowed:1")
	}
	return []string{fmt.Sprintf("backup %+v %t", n.backup, borrows)}
}

func tierLines(img *Image) []string {
	out := []string{fmt.Sprintf("backup %+v %t", *img.Backup(), img.Borrows())}
	if s := img.TierStore(); s.ID != (record.UUID{}) {
		out = append(out, fmt.Sprintf("tier store = %+v", *s))
	}
	for t := range img.Topics() {
		for i := range t.Partitions {
			if p := img.TierPointer(t.ID, int32(i)); p.Sequence != 0 {
				out = append(out, fmt.Sprintf("tier pointer %s %d = %+v", t.ID, i, p))
			}
		}
		if r := img.Restoring(t.ID); r != nil {
			out = append(out, fmt.Sprintf("tier restore %s = %+v", t.ID, *r))
		}
	}
	for t := range img.Tombstones() {
		out = append(out, fmt.Sprintf("tier tombstone %s = %d", t.Topic, t.Point))
	}
	return out
}

func (w world) randomTier(t *rapid.T) Record {
	id, small := w.topicID(t), func() int64 { return rapid.Int64Range(0, 2).Draw(t, "small") }
	switch rapid.IntRange(0, 11).Draw(t, "tier record") {
	case 0:
		return &TierStoreRecord{tier.Store{ID: uid(1), Tokens: []record.UUID{uid(int(small()))}}}
	case 1, 2:
		return &BackupRecord{tier.Backup{Number: small(), Phase: tier.Phase(rapid.IntRange(0, 5).Draw(t, "phase"))}}
	case 3:
		return &TierTombstoneRecord{tier.Tombstone{Topic: uid(int(small())), Point: small()}, small() > 0}
	case 4:
		return &RestoreRecord{id, tier.Restore{Source: tier.Source{Store: uid(int(small())), Point: small()}}}
	case 5:
		return &EndRestoreRecord{[]record.UUID{id}}
	case 6:
		return &FeatureLevelRecord{tier.Feature, int16(small() % 2)}
	}
	return &TierPointerRecord{id, int32(small()), tier.Pointer{Sequence: 1 + small(), Borrowed: small() % 2}}
}

func TestTierRecordsRoundTrip(t *testing.T) {
	for i, k := range tierKinds {
		t.Run(k.name, rapid.MakeCheck(func(t *rapid.T) {
			r := k.make()
			if r.Type() != TypeTierStore+Type(i) || r.Type().String() != k.name {
				t.Fatalf("the row makes a record of %v", r.Type())
			}
			fill(t, reflect.ValueOf(r).Elem(), false)
			value, err := AppendRecord(nil, r, 0)
			if err != nil {
				t.Fatal(err)
			}
			if back, _, err := ParseRecord(value); err != nil || !reflect.DeepEqual(back, r) {
				t.Fatalf("wrote %+v, read %+v, %v", r, back, err)
			}
			if _, _, err := ParseRecord(value[:rapid.IntRange(0, len(value)-1).Draw(t, "cut")]); err == nil {
				t.Fatal("a truncated record was accepted")
			}
		}))
	}
}

func TestPointerUpdateSharesTheRest(t *testing.T) {
	id := uid(1)
	old, err := Empty().Replay([]Record{&TopicRecord{Name: "a", ID: id}, &PartitionRecord{TopicID: id},
		&BackupRecord{tier.Backup{Number: 1, Phase: tier.Data}}}, At{})
	if err != nil {
		t.Fatal(err)
	}
	img, err := old.Replay([]Record{&TierPointerRecord{id, 0, tier.Pointer{Sequence: 1}}}, At{Offset: 1})
	if err != nil {
		t.Fatal(err)
	}
	before, _ := old.Topic("a")
	if after, _ := img.Topic("a"); after != before || !img.SameTier(old) || img.Backup() != old.Backup() {
		t.Error("a pointer has changed more than itself")
	}
	if gone, _ := img.Replay([]Record{&RemoveTopicRecord{id}}, At{Offset: 2}); gone.SameTier(img) {
		t.Error("SameTier misses a tombstone and an abandoned point")
	}
}
