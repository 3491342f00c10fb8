package health

import (
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/internal/base/trouble"
	"odradek/internal/base/units"
)

const (
	tierPage   = "docs/operations/tiered-storage.md"
	backupPage = "docs/operations/continuous-backup.md"

	// storeFailureGrace is how long requests to the object store may fail before the cluster counts as unhealthy.
	// Object stores reject occasional requests in normal operation.
	storeFailureGrace = 10 * time.Second
	// backupGrace is added to three backup intervals to get the age at which a backup counts as behind. It leaves time
	// for a leader election if the interval is short.
	backupGrace = time.Minute
)

// objectStore asks the brokers for the state of their object store. It omits brokers that have no store or do not
// respond.
func (l *Checker) objectStore(ctx context.Context, s *State) {
	ctx, cancel := l.Client.Admin().WithTimeout(ctx, l.Patience)
	defer cancel()
	s.Tier, _ = l.Client.Admin().TierStatus(ctx)
}

func (a *assessment) objectStore() {
	a.storeErrors()
	if slices.ContainsFunc(a.Tier, func(b clientlib.TierStatus) bool { return b.Conflict }) {
		a.add(Trouble{Urgency: Soon, Broker: -1, Key: "store-conflict",
			Text:   "this cluster was restored, or a clone uses its part of the object store",
			Effect: "uploads and deletions have stopped",
			Next:   "after a restore, run odradek tier claim; after a clone, stop it and add --keep-log-end"})
	}
	a.storedPartitions()
	a.backup()
}

// storeTrouble is one cause of object store failures, which may affect several brokers.
type storeTrouble struct {
	clientlib.StoreFailure // the oldest
	brokers                []int32
	pending                int64
}

// storeFailures returns a broker's failures. If the broker may not write to the store, the reason is included as a
// failure without an operation.
func storeFailures(b *clientlib.TierStatus) []clientlib.StoreFailure {
	if b.StoreError == "" || b.Conflict || b.FailingFor > 0 && len(b.Failures) > 0 {
		return b.Failures
	}
	return append([]clientlib.StoreFailure{{Reason: b.StoreError, For: b.FailingFor}}, b.Failures...)
}

// failureEffects describes the effect of a failure for those operations where it does more than delay uploads.
var failureEffects = map[string]string{
	"audit":     "the brokers cannot check their objects, and keep uploaded segments on disk",
	"copy":      "restored topics still depend on the objects of their source",
	"delete":    "expired records and restore points stay in the store",
	"download":  "consumers of tiered records and new replicas wait",
	"expiry":    "restore points stay in the store beyond backup.retention.ms",
	"point":     "the brokers cannot create restore points",
	"restore":   "a restore makes no progress",
	"retention": "expired records stay in the store",
}

// storeErrors reports each kind of operation separately.
func (a *assessment) storeErrors() {
	var all []*storeTrouble
	for i := range a.Tier {
		b := &a.Tier[i]
		for _, f := range storeFailures(b) {
			at := slices.IndexFunc(all, func(t *storeTrouble) bool { return t.Operation == f.Operation })
			if at < 0 {
				at, all = len(all), append(all, &storeTrouble{StoreFailure: f})
			}
			t := all[at]
			if t.brokers = append(t.brokers, b.Broker); f.For > t.For {
				t.StoreFailure = f
			}
			for j := range b.Partitions {
				t.pending += b.Partitions[j].PendingBytes
			}
		}
	}
	for i, s := range all {
		t := Trouble{Urgency: Soon, Broker: -1, Key: "store", Next: tierPage, Since: a.At.Add(-s.For),
			Text:   fmt.Sprintf("%s cannot use the object store: %s", trouble.Brokers(s.brokers), s.Reason),
			Effect: "pending uploads: " + units.Size(s.pending)}
		if s.Operation == "expiry" { // the object store itself may be working
			t.Text = s.Reason
		}
		if i > 0 {
			t.Key += " " + s.Operation
		}
		if effect := failureEffects[s.Operation]; effect != "" {
			t.Effect = effect
		}
		if s.For > 0 && s.For < storeFailureGrace {
			t.Urgency = Watch
		}
		a.add(t)
	}
}

// storedPartitions reports lost and unknown objects for each topic, and restores that are in progress.
func (a *assessment) storedPartitions() {
	partitions := clientlib.TierPartitions(a.Tier)
	restoring := 0
	for i := 0; i < len(partitions); {
		topic, tiered := partitions[i].Topic, partitions[i].Tiered
		if partitions[i].Restoring {
			restoring++
		}
		var damaged, kept int
		for ; i < len(partitions) && partitions[i].Topic == topic; i++ {
			if damaged += int(partitions[i].DamagedOffsets); partitions[i].Kept {
				kept += int(partitions[i].UnknownObjects)
			}
		}
		if kept > 0 {
			a.add(Trouble{Urgency: Watch, Broker: -1, Key: "store-kept " + topic,
				Next: trouble.RecoveryPage + "#kept-objects",
				Text: fmt.Sprintf("the object store keeps %s of topic %s that the log does not use",
					trouble.Plural(kept, "object"), topic),
				Effect: "they may be the only copy of some records, so retention does not delete them"})
		}
		if damaged == 0 {
			continue
		}
		t := Trouble{Urgency: Now, Broker: -1, Key: "store-damage " + topic, Next: "odradek tier verify " + topic,
			Text: fmt.Sprintf("the object store lacks %s of topic %s, because objects were lost or the only replica "+
				"was corrupt before the upload", trouble.Plural(damaged, "offset"), topic),
			Effect: "consumers get CORRUPT_MESSAGE for these offsets"}
		if !tiered {
			t.Urgency, t.Effect = Soon, "the topic's backup is incomplete"
		}
		a.add(t)
	}
	if restoring > 0 {
		a.add(Trouble{Urgency: Watch, Broker: -1, Key: "restore",
			Text:   "a restore of " + trouble.Plural(restoring, "topic") + " is in progress",
			Effect: "clients cannot use these topics yet", Next: "if odradek restore was interrupted, run it again"})
	}
}

// backup reports a backup that is damaged or has fallen behind.
func (a *assessment) backup() {
	var b *clientlib.BackupStatus
	for i := range a.Tier {
		if s := &a.Tier[i]; s.Backup.Enabled && (b == nil || s.Broker == s.Coordinator) {
			b = &s.Backup
		}
	}
	if b != nil && b.Newest.Damaged {
		a.add(Trouble{Urgency: Soon, Broker: -1, Key: "backup-damaged", Next: "odradek tier verify",
			Text:   fmt.Sprintf("the newest restore point, %d, may lack objects in the store", b.Newest.Number),
			Effect: "a restore may fail, or lack records"})
	}
	if b == nil || (b.Age-backupGrace)/3 <= b.Interval {
		return
	}
	t := Trouble{Urgency: Soon, Broker: -1, Key: "backup", Next: backupPage + "#troubleshooting",
		Text:   "the backup has fallen behind",
		Effect: "the newest complete restore point is " + units.Seconds(b.Age.Seconds()) + " old"}
	if b.Complete.Number == 0 {
		t.Effect = "there is no complete restore point"
	}
	if why := clientlib.BackupDelay(a.Tier); why != "" {
		t.Text += ": " + why
	}
	a.add(t)
}
