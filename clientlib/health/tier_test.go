package health

import (
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/core/tier/tiermsg"
)

func TestObjectStoreTroubles(t *testing.T) {
	pending := []clientlib.TierPartition{{PendingBytes: 2048}}
	backup := func(age time.Duration, blocked string) clientlib.BackupStatus {
		return clientlib.BackupStatus{Enabled: true, Interval: time.Minute, Age: age, Blocked: blocked,
			Complete: clientlib.RestorePoint{Number: 1}}
	}
	for _, c := range []struct {
		brokers []clientlib.TierStatus
		urgency Urgency
		want    string
	}{
		{[]clientlib.TierStatus{{Backup: backup(4*time.Minute, ""), Partitions: pending}}, Watch, ""},
		{[]clientlib.TierStatus{{Broker: 1, StoreError: "503", FailingFor: time.Second}}, Watch, "503"},
		{[]clientlib.TierStatus{{Broker: 1, StoreError: "503", Partitions: pending},
			{Broker: 2, StoreError: "403", FailingFor: time.Minute, Partitions: pending}}, Soon,
			"cannot use the object store: 403; pending uploads: 4"},
		{[]clientlib.TierStatus{{Conflict: true, StoreError: "conflict"}}, Soon, "odradek tier claim"},
		{[]clientlib.TierStatus{{Partitions: []clientlib.TierPartition{{Tiered: true, DamagedOffsets: 3}}}}, Now,
			"lacks 3 offsets of topic , because objects were lost or the only replica was corrupt"},
		{[]clientlib.TierStatus{{Broker: 2, Coordinator: 1, Backup: backup(time.Hour, "")},
			{Broker: 1, Coordinator: 1, Backup: backup(time.Hour, "a cause")}}, Soon, "fallen behind: a cause"},
		{[]clientlib.TierStatus{{Broker: 1, Coordinator: 1, Backup: backup(time.Hour, tiermsg.AbandonedElsewhere)},
			{Broker: 2, Coordinator: 1, Backup: backup(time.Hour, "a cause")}}, Soon, "fallen behind: a cause"},
	} {
		s := &State{Tier: c.brokers}
		a := &assessment{State: s, report: &Report{State: s}}
		a.objectStore()
		got := a.report.Troubles
		if c.want == "" && len(got) == 0 {
			continue
		}
		if len(got) != 1 || got[0].Urgency != c.urgency || c.want == "" || !strings.Contains(got[0].Line(), c.want) {
			t.Errorf("got %+v, want %v and %q", got, c.urgency, c.want)
		}
	}
}
