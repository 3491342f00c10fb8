package health

import (
	"context"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/units"
	"odradek/node/runtime/trouble"
)

const (
	tierPage   = "docs/operations/tiered-storage.md"
	backupPage = "docs/operations/continuous-backup.md"

	// storePatience is how long requests to the store may fail before the cluster counts as unhealthy. Stores reject
	// single requests in normal operation.
	storePatience = 10 * time.Second
	// backupGrace is added to three intervals before a backup counts as behind, so that short intervals allow for a
	// leader election.
	backupGrace = time.Minute
)

// objectStore asks the brokers about their store. Brokers that have none, or do not respond, report nothing here.
func (l *Looker) objectStore(ctx context.Context, s *State) {
	ctx, cancel := context.WithTimeout(ctx, l.Patience)
	defer cancel()
	s.Tier, _ = l.Client.Admin().TierStatus(ctx)
}

func (a *assessment) objectStore() {
	a.storeErrors()
	if slices.ContainsFunc(a.Tier, func(b clientlib.TierStatus) bool { return b.Conflict }) {
		a.tell(Trouble{Urgency: Soon, Broker: -1, Key: "store-conflict",
			Text:   "another cluster, probably a clone, uses this cluster's part of the object store",
			Effect: "uploads and deletions have stopped",
			Next:   "stop the other cluster, then run odradek tier claim"})
	}
	a.storedPartitions()
	a.backup()
}

func (a *assessment) storeErrors() {
	var failing []int32
	var longest *clientlib.TierStatus
	var pending int64
	for i := range a.Tier {
		b := &a.Tier[i]
		if b.StoreError == "" || b.Conflict {
			continue
		}
		if failing = append(failing, b.Broker); longest == nil || b.FailingFor > longest.FailingFor {
			longest = b
		}
		for j := range b.Partitions {
			pending += b.Partitions[j].PendingBytes
		}
	}
	if longest == nil {
		return
	}
	t := Trouble{Urgency: Soon, Broker: -1, Key: "store", Next: tierPage, Since: a.At.Add(-longest.FailingFor),
		Text:   fmt.Sprintf("%s cannot use the object store: %s", trouble.Brokers(failing), longest.StoreError),
		Effect: "pending uploads: " + units.Size(pending)}
	if longest.FailingFor < storePatience {
		t.Urgency = Watch
	}
	a.tell(t)
}

// storedPartitions reports lost objects by topic, and restores.
func (a *assessment) storedPartitions() {
	partitions := clientlib.TierPartitions(a.Tier)
	restoring := 0
	for i := 0; i < len(partitions); {
		topic, tiered := partitions[i].Topic, partitions[i].Tiered
		if partitions[i].Restoring {
			restoring++
		}
		var damaged int
		for ; i < len(partitions) && partitions[i].Topic == topic; i++ {
			damaged += int(partitions[i].DamagedOffsets)
		}
		if damaged == 0 {
			continue
		}
		t := Trouble{Urgency: Now, Broker: -1, Key: "store-damage " + topic, Next: "odradek tier verify " + topic,
			Text:   fmt.Sprintf("the object store has lost %s of topic %s", trouble.Plural(damaged, "offset"), topic),
			Effect: "consumers get CORRUPT_MESSAGE for these offsets"}
		if !tiered {
			t.Urgency, t.Effect = Soon, "the topic's backup is incomplete"
		}
		a.tell(t)
	}
	if restoring > 0 {
		a.tell(Trouble{Urgency: Watch, Broker: -1, Key: "restore",
			Text:   "a restore of " + trouble.Plural(restoring, "topic") + " is in progress",
			Effect: "clients cannot use these topics yet", Next: "if odradek restore was interrupted, run it again"})
	}
}

// backup reports a backup that has fallen behind. The coordinator knows the cause.
func (a *assessment) backup() {
	var b *clientlib.BackupStatus
	for i := range a.Tier {
		if s := &a.Tier[i]; s.Backup.Enabled && (b == nil || s.Broker == s.Coordinator) {
			b = &s.Backup
		}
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
	if b.Blocked != "" {
		t.Text += ": " + b.Blocked
	}
	a.tell(t)
}
