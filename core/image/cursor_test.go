package image

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/core/record"
)

// TestSnapshotAndTail: whatever the records and wherever the cut, the image there, written as a snapshot in pieces of any size and read back, and then the records
// after the cut, are the image of all records.
func TestSnapshotAndTail(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := NewReplayer(Empty())
		var accepted []Record
		for range rapid.IntRange(0, 40).Draw(t, "steps") {
			img, err := all.Image()
			if err != nil {
				t.Fatal(err)
			}
			records := world{img}.draw(t)
			if _, err := img.Replay(records, img.At()); err != nil {
				continue
			}
			for _, r := range records {
				if err := all.Apply(r, At{Offset: record.Offset(len(accepted)), Epoch: 1}); err != nil {
					t.Fatal(err)
				}
				accepted = append(accepted, r)
			}
		}
		want, err := all.Image()
		if err != nil {
			t.Fatal(err)
		}
		cut := rapid.IntRange(0, len(accepted)).Draw(t, "cut")
		head, err := Empty().Replay(accepted[:cut], At{Offset: record.Offset(cut) - 1, Epoch: 1})
		if err != nil {
			t.Skip("the cut lies within a batch")
		}
		p := NewReplayer(Empty())
		var pieces []Record
		for cursor := head.Cursor(); ; {
			n := rapid.IntRange(1, 9).Draw(t, "piece")
			piece := cursor.Next(n)
			if len(piece) > n {
				t.Fatalf("%d records in a piece of %d", len(piece), n)
			}
			if len(piece) == 0 {
				break
			}
			pieces = append(pieces, piece...)
		}
		records := slices.Collect(head.Records())
		sortUserRecords(records)
		if !reflect.DeepEqual(pieces, records) {
			t.Fatal("the pieces are not the records")
		}
		for _, r := range pieces {
			value, err := AppendRecord(nil, r, VersionFor(r, MetadataVersionLatest))
			if err != nil {
				t.Fatal(err)
			}
			back, _, err := ParseRecord(value)
			if err == nil {
				err = p.Apply(back, head.At())
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		for i, r := range accepted[cut:] {
			if err := p.Apply(r, At{Offset: record.Offset(cut + i), Epoch: 1}); err != nil {
				t.Fatal(err)
			}
		}
		p.Skip(want.At())
		got, err := p.Image()
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%v: snapshot at %d and the rest make\n%s\nwant\n%s", err, cut, dump(got), dump(want))
		}
	})
}

// A replay has masked user names, which sort differently. Its snapshots must still split into the same batches.
func TestRecordSizesDoNotDependOnTheOrderOfNames(t *testing.T) {
	sizes := func(names ...string) (list []int) {
		var records []Record
		for _, name := range names {
			records = append(records,
				&UserScramCredentialRecord{Name: name, Mechanism: 1, Salt: []byte("salt"), Iterations: 4096},
				&ClientQuotaRecord{Entity: []QuotaEntity{{Type: "user", Name: &name}}, Key: "producer_byte_rate"})
		}
		img, err := Empty().Replay(records, At{Epoch: 1})
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range img.Cursor().Next(100) {
			value, err := AppendRecord(nil, r, VersionFor(r, MetadataVersionLatest))
			if err != nil {
				t.Fatal(err)
			}
			list = append(list, len(value))
		}
		return list
	}
	plain, masked := sizes("alice", "bob", "caroline"), sizes("zqxjk", "mwv", "btrpldfg")
	if len(plain) != 6 || !slices.Equal(plain, masked) {
		t.Errorf("the records have the sizes %v, but %v with masked names", plain, masked)
	}
}
