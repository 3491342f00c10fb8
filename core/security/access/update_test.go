package access

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"odradek/core/image"
)

func numberedACL(id int, name, principal string) *image.AccessControlEntryRecord {
	a := &image.AccessControlEntryRecord{ResourceType: int8(topic), ResourceName: name, Principal: principal, Host: "*",
		PatternType: int8(kmsg.ACLResourcePatternTypeLiteral), Operation: int8(read),
		PermissionType: int8(kmsg.ACLPermissionTypeAllow)}
	binary.LittleEndian.PutUint64(a.ID[:], uint64(id)*0x9e3779b97f4a7c15)
	return a
}

func replayed(t rapid.TB, img *image.Image, records ...image.Record) *image.Image {
	next, err := img.Replay(records, image.At{Offset: img.Offset() + 1})
	if err != nil {
		t.Fatal(err)
	}
	return next
}

func drawACL(t *rapid.T, id int) *image.AccessControlEntryRecord {
	a := numberedACL(id, rapid.SampledFrom([]string{"a", "ab", "abc", "*"}).Draw(t, "name"),
		rapid.SampledFrom([]string{"User:u", "User:v", "Group:g", "Group:h"}).Draw(t, "principal"))
	switch rapid.IntRange(0, 3).Draw(t, "kind") {
	case 0:
		a.PatternType = int8(kmsg.ACLResourcePatternTypePrefixed)
	case 1:
		a.PermissionType = int8(kmsg.ACLPermissionTypeDeny)
	case 2:
		member := MembershipRecord("u", a.Principal[len(a.Principal)-1:])
		member.ID = a.ID
		return &member
	}
	return a
}

func TestUpdatedRulesEqualNewRules(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		images, id := []*image.Image{image.Empty()}, 0
		rules := []*Rules{NewRules(&Settings{}, images[0], true)}
		for step := range 10 {
			var records []image.Record
			for a := range images[step].ACLs() {
				if rapid.IntRange(0, 4).Draw(t, "removal") == 3 {
					records = append(records, &image.RemoveAccessControlEntryRecord{ID: a.ID})
				}
			}
			for range rapid.IntRange(1, 12).Draw(t, "additions") {
				id++
				records = append(records, drawACL(t, id))
			}
			images = append(images, replayed(t, images[step], records...))
			rules = append(rules, rules[step].Updated(images[step], images[step+1]))
		}
		for i, got := range rules { // comparing at the end also shows that no update modifies earlier rules
			want := NewRules(&Settings{}, images[i], true)
			for _, n := range want.lengths[topic] {
				if !slices.Contains(got.lengths[topic], n) || !slices.IsSorted(got.lengths[topic]) {
					t.Fatalf("the prefix lengths are %v, expected %v", got.lengths, want.lengths)
				}
			}
			want.lengths = got.lengths
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("after %d changes, the rules are\n%+v, expected\n%+v", i, got, want)
			}
		}
	})
}

func TestOneACLIndexesOnlyItsResource(t *testing.T) {
	var records []image.Record
	for i := range 20_000 {
		records = append(records, numberedACL(i+2, fmt.Sprint(i/4), fmt.Sprint("User:", i)))
	}
	old := replayed(t, image.Empty(), records...)
	img, rules := replayed(t, old, numberedACL(1, "7", "User:new")), NewRules(&Settings{}, old, true)
	if n := testing.AllocsPerRun(1, func() { rules.Updated(old, img) }); n > 100 {
		t.Errorf("adding one ACL takes %.0f allocations", n)
	}
}
