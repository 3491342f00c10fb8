package config

import (
	"reflect"
	"strings"
	"testing"

	"odradek/core/image"
)

func TestStreamsGroupOfClampsStoredValues(t *testing.T) {
	node, err := ParseNode([]Entry{{Key: "group.streams.initial.rebalance.delay.ms", Value: "7"}})
	if err != nil {
		t.Fatal(err)
	}
	var records []image.Record
	for _, e := range []Entry{{StreamsStandbys, "9"}, {StreamsSession, "1"}, {StreamsTaskOffsets, "1"},
		{StreamsHeartbeat, "soon"}, {StreamsRackTags, "zone, rack"}, {StreamsRecoveryLag, "5000000000"}} {
		records = append(records, &image.ConfigRecord{ResourceType: image.ResourceGroup, ResourceName: "g", Name: e.Key,
			Value: &e.Value})
	}
	img, err := image.Empty().Replay(records, image.At{Offset: 1, Epoch: 1})
	if err != nil {
		t.Fatal(err)
	}
	want := StreamsGroup{SessionMs: 45000, HeartbeatMs: 5000, AssignMs: 1000, InitialDelayMs: 7, Standbys: 2,
		TaskOffsetMs: 15000, RecoveryLag: 5000000000, RackTags: []string{"zone", "rack"}}
	if got := StreamsGroupOf(node, img, "g"); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestStreamsGroupChanges(t *testing.T) {
	node, _ := ParseNode(nil)
	for _, c := range [][3]string{
		{StreamsStandbys, "2", ""},
		{StreamsStandbys, "3", "less than or equal to 2"},
		{StreamsStandbys, "-1", "must be between"},
		{StreamsTaskOffsets, "100", "greater than or equal to 15000"},
		{StreamsSession, "100", "range 45000 to 60000"},
		{StreamsAssignor, "custom", "not a registered task assignor"},
		{StreamsRackTags, "", ""},
		{StreamsRackTags, "zone, rack", ""},
		{StreamsRackTags, "zone,zone", "duplicate"},
	} {
		err := CheckGroupChange(node, nil, []Entry{{c[0], c[1]}})
		if (err == nil) != (c[2] == "") || err != nil && !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s=%s: got %v, want %q", c[0], c[1], err, c[2])
		}
	}
}
