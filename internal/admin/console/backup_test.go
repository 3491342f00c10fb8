package console

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/health"
)

// TestBackupStates renders each state of a backup. The browser test shows the healthy and the damaged one on a node.
func TestBackupStates(t *testing.T) {
	point := func(number int64, partial, damaged bool) clientlib.RestorePoint {
		return clientlib.RestorePoint{Number: number, Time: time.Now().Add(-time.Hour),
			Partial: partial, Damaged: damaged}
	}
	status := func(newest, complete clientlib.RestorePoint) clientlib.BackupStatus {
		return clientlib.BackupStatus{Enabled: true, Age: 90 * time.Second, Newest: newest, Complete: complete}
	}
	brokers := make([]clientlib.Registered, 3)
	for i := range brokers {
		brokers[i].ID = int32(i + 1)
	}
	whole, lost := point(7, false, false), point(7, false, true)
	for _, test := range []struct {
		status     clientlib.BackupStatus
		restorable bool
		want       string
	}{
		{clientlib.BackupStatus{}, false, "not enabled. Set backup.enable=true"},
		{clientlib.BackupStatus{Enabled: true, Blocked: hostile[0]}, false, "no complete restore point yet"},
		{status(point(1, true, false), clientlib.RestorePoint{}), false, "needs --allow-partial"},
		{status(whole, whole), true, "Point 7 was taken at"},
		{status(point(8, true, false), whole), true, "Point 7 was taken at"},
		{status(lost, lost), false, "Point 7 and earlier points may lack records"},
		{status(point(8, true, false), lost), false, "newest complete restore point is damaged"},
	} {
		partitions := []clientlib.TierPartition{{TopicPartition: clientlib.TopicPartition{Topic: "__consumer_offsets"}},
			{TopicPartition: clientlib.TopicPartition{Topic: "a"}},
			{TopicPartition: clientlib.TopicPartition{Topic: "b"}, Error: hostile[1]},
			{TopicPartition: clientlib.TopicPartition{Topic: "c", Partition: 3}, DamagedOffsets: 20,
				Missing: []clientlib.OffsetRange{{From: 40, To: 60}}}}
		state := &health.State{Brokers: brokers, Tier: []clientlib.TierStatus{
			{Broker: 1, Coordinator: 2, Backup: clientlib.BackupStatus{Enabled: test.status.Enabled}, URL: "s3://b"},
			{Broker: 2, Coordinator: 2, Backup: test.status, URL: "s3://u:" + sampleSecret + "@b",
				Partitions: partitions}}}
		w, p := httptest.NewRecorder(), &browser{t: t}
		_ = new(Console).show(w, httptest.NewRequest("GET", "/backup", nil), nil, "backup", "Backup",
			backupOf(&health.Report{State: state}))
		page := w.Body.String()
		p.wantEscaped(page)
		p.wantText(page, test.want, "Brokers that did not report: 3.",
			"State c 1 0 B 0 B Lost offsets: 20 partition 3: "+
				"offsets 40 to 59 b 1 0 B 0 B "+hostile[1]+" a 1 0 B 0 B no known damage __consumer_offsets")
		if strings.Contains(page, "newest restorable point is") != test.restorable ||
			strings.Contains(page, sampleSecret) {
			t.Errorf("%+v: %s", test.status, visibleText(page))
		}
	}
}
