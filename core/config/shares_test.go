package config

import (
	"fmt"
	"testing"

	"odradek/core/image"
)

func TestShareGroupOf(t *testing.T) {
	node, err := ParseNode([]Entry{{"group.share.delivery.count.limit", "3"}})
	if err != nil {
		t.Fatal(err)
	}
	for level, topic := range []string{"", "", "dlq.jobs"} {
		records := []image.Record{&image.FeatureLevelRecord{Name: image.ShareVersion, Level: int16(level)}}
		for _, e := range []Entry{{ShareLockDuration, "1"}, {ShareMaxLocks, "300"}, {ShareIsolation, "invalid"},
			{ShareOffsetReset, "by_duration:PT1M"}, {ShareBackoff, "400000"}, {ShareDeadLetterTopic, "dlq.jobs"},
			{ShareRenew, "FALSE"}} {
			records = append(records, &image.ConfigRecord{ResourceType: image.ResourceGroup, ResourceName: "g",
				Name: e.Key, Value: &e.Value})
		}
		img, err := image.Empty().Replay(records, image.At{Offset: 1, Epoch: 1})
		if err != nil {
			t.Fatal(err)
		}
		want := ShareGroup{SessionMs: 45_000, HeartbeatMs: 5000, AssignMs: 1000, LockMs: 15_000, DeliveryLimit: 3,
			MaxLocks: 300, Reset: ResetByDuration, ResetMs: 60_000, DeadLetterTopic: topic, BackoffMs: 400_000,
			BackoffMaxMs: 400_000, WindowUnfinished: true, DeadLetterRequired: true}
		if got := ShareGroupOf(node, img, "g"); got != want {
			t.Errorf("level %d: got %+v, want %+v", level, got, want)
		}
	}
	for _, e := range []Entry{{ShareLockDuration, "1"}, {ShareDeliveryLimit, "11"}, {ShareDeadLetterTopic, "__x"},
		{ShareWindow, "all"}, {ShareBackoff, "-1"}, {ShareOffsetReset, "none"}, {ShareOffsetReset, "by_duration:-PT1S"},
		{ShareOffsetReset, "by_duration:PT"}, {ShareOffsetReset, "by_duration:P"}, {ShareOffsetReset, "by_duration:"},
		{ShareOffsetReset, "by_duration:P1M"}, {ShareOffsetReset, "by_duration:P999999999999999D"}} {
		if CheckGroupChange(node, nil, []Entry{e}) == nil {
			t.Errorf("%v is accepted", e)
		}
	}
}

func FuzzISODuration(f *testing.F) {
	for _, text := range []string{"P2D", "pt1h-5m", "PT0,5S", "-P-1DT2.123456789S", "P1DT"} {
		f.Add(text, uint32(len(text))*77_777_777)
	}
	f.Fuzz(func(t *testing.T, text string, ms uint32) {
		if n, ok := parseISODuration(text); ok && text[0] == 'P' {
			if negated, _ := parseISODuration("-" + text); negated != -n {
				t.Errorf("%q is %d ms, and its negation %d", text, n, negated)
			}
		}
		text = fmt.Sprintf("P%dDT%dH%dM%d.%03dS", ms/86_400_000, ms/3_600_000%24, ms/60_000%60, ms/1000%60, ms%1000)
		if got, ok := parseISODuration(text); !ok || got != int64(ms) {
			t.Errorf("%q: got %d, %v, want %d", text, got, ok, ms)
		}
	})
}

func TestDeadLetterTopicNeedsValidName(t *testing.T) {
	node, _ := ParseNode(nil)
	for name, valid := range map[string]bool{"": true, "dlq.jobs": true, "dlq.my jobs": false} { // any order
		if err := CheckGroupChange(node, nil, []Entry{{ShareDeadLetterTopic, name}}); (err == nil) != valid {
			t.Errorf("%q: %v", name, err)
		}
	}
}
