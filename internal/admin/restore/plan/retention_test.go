package plan

import (
	"context"
	"maps"
	"strings"
	"testing"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object/points"
)

// Oldest dates all records at time 0.
func (f *fakePoint) Oldest(context.Context, stream.ID) (record.UnixMillis, error) { return 0, nil }

func TestDeletionWarnings(t *testing.T) {
	type configs = map[string]string
	const day = 24 * hourMs
	for _, c := range []struct {
		own, defaults configs
		age           record.UnixMillis
		want          string
	}{
		{age: 5 * day},
		{age: 30 * day, want: "default retention (log.retention.hours) deletes them 7 days after the restore"},
		{age: 7*day - 3*hourMs, want: "deletes them 7 days after"},
		{age: 30 * day, defaults: configs{retentionMs: "-1"}},
		{age: 30 * day, defaults: configs{retentionHours: "-1"}},
		{defaults: configs{retentionMinutes: "5"}, want: "(log.retention.minutes) deletes them 5 minutes after"},
		{age: 30 * day, own: configs{"retention.ms": "-1"}},
		{own: configs{"retention.ms": "60000"}},
		{age: day, own: configs{"retention.ms": "60000"}},
		{age: 30 * day, own: configs{"cleanup.policy": "compact"}, defaults: configs{retentionBytes: "1"}},
		{age: 30 * day, own: configs{"cleanup.policy": "compact,delete"}, want: "-c retention.ms=-1"},
		{defaults: configs{retentionBytes: "999"}, want: "default log.retention.bytes=999"},
		{defaults: configs{retentionBytes: "1000"}},
		{defaults: configs{retentionBytes: "999"}, own: configs{"retention.bytes": "-1"}},
		{defaults: configs{cleanupPolicy: "compact"}, want: "-c cleanup.policy=delete"},
		{defaults: configs{cleanupPolicy: "compact"}, own: configs{"cleanup.policy": "delete"}},
		{defaults: configs{offsetsRetention: "60"}, want: "offsets.retention.minutes=60"},
	} {
		f := newPoint(t)
		f.topic("a", c.own, points.Partition{}, points.Partition{End: 5, Bytes: 1000})
		f.topic("empty", nil, points.Partition{})
		p := f.plan(Options{})
		p.Groups = []Group{{ID: "g"}}
		d := Defaults{retentionHours: "168", retentionBytes: "-1", cleanupPolicy: "delete", offsetsRetention: "10080"}
		maps.Copy(d, c.defaults)
		got, err := p.DeletionWarnings(t.Context(), f, d, c.age)
		if err != nil || len(got) != min(len(c.want), 1) || !strings.Contains(strings.Join(got, ""), c.want) {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}
