package controller

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// A stale replica is one that is known to have lost records which it had acknowledged. It leaves the
// ISR, the ELR and the last known leader, even if no other replica is eligible then. The partition
// stays offline until the operator accepts the loss.

// StaleReplicas counts the replicas that one decision has found stale.
type StaleReplicas struct {
	Count     int
	Offline   int // of them, those whose partition has no other eligible replica
	Broker    record.NodeID
	Topic     string // an example
	Partition int
}

// staleOn returns which replicas a registration shows to be stale. old is the broker's previous
// registration, or nil.
func staleOn(old *image.Broker, req *kmsg.BrokerRegistrationRequest) func(*image.Partition) bool {
	dirs := evidence.Directories(req)
	if old == nil || evidence.Level(old.Features) == 0 || dirs == nil {
		// Without histories, the record of a clean shutdown is the only evidence. A delayed registration of a dead
		// process also makes that record look old, so the last eligible replica stays eligible.
		earlier := old != nil && req.PreviousBrokerEpoch > 0 && req.PreviousBrokerEpoch < old.Epoch
		return func(p *image.Partition) bool { return earlier && othersEligible(p, old.ID) }
	}
	stale := staleDirectories(old, req.IncarnationID, dirs)
	return func(p *image.Partition) bool { return len(stale) > 0 && image.DirOnline(p.DirectoryOf(old.ID), stale) }
}

// staleDirectories returns the directories that are earlier copies. Each directory of the previous registration must
// list its incarnation. A directory that has failed is no longer in that registration, and may lack the incarnation
// for a good reason. It is stale if the same process has used it last as a stale one: both are from the same copy.
func staleDirectories(old *image.Broker, current record.UUID, dirs []evidence.Directory) (stale []record.UUID) {
	lastUser := func(d evidence.Directory) record.UUID {
		for _, id := range slices.Backward(d.Incarnations) {
			if id != current {
				return id
			}
		}
		return record.UUID{}
	}
	var copiedFrom []record.UUID
	var failed []evidence.Directory
	for i, d := range dirs {
		switch {
		case slices.Contains(d.Incarnations, old.Incarnation):
		case slices.Contains(old.LogDirs, d.ID) || i == 0 && len(old.LogDirs) == 0:
			stale, copiedFrom = append(stale, d.ID), append(copiedFrom, lastUser(d))
		default:
			failed = append(failed, d)
		}
	}
	for _, d := range failed {
		if slices.Contains(copiedFrom, lastUser(d)) {
			stale = append(stale, d.ID)
		}
	}
	return stale
}

// superseded reports whether a process ran on a broker's disks before the registered one. Its late registration request
// would look like that of a restored broker.
func (v *Sessions) superseded(registered *image.Broker, incarnation record.UUID) bool {
	return incarnation != registered.Incarnation && slices.ContainsFunc(v.histories[registered.ID],
		func(d evidence.Directory) bool { return slices.Contains(d.Incarnations, incarnation) })
}

// electable reports whether a replica can become leader without catching up first.
func electable(p *image.Partition, id record.NodeID) bool {
	return slices.Contains(p.Isr, id) || slices.Contains(p.Elr, id) || slices.Contains(p.LastKnownElr, id)
}

// disqualify returns the record that takes a stale replica out of all sets that leaders come from.
func (e *election) disqualify(t *image.Topic, partition int, id record.NodeID) *image.PartitionChangeRecord {
	found := e.stale
	found.Broker, found.Topic, found.Partition = id, t.Name, partition
	if found.Count++; !othersEligible(t.Partitions[partition], id) {
		found.Offline++
	}
	return e.change(t, partition, ask{leaves: &id, lost: true, stale: true})
}

// returned returns the records that follow when a broker registers again. stale and lost describe what it is known to
// have lost, and what it may have lost.
func (e *election) returned(id record.NodeID, stale func(*image.Partition) bool,
	lost func(*image.Topic, *image.Partition) bool) (records []image.Record) {
	for t := range e.img.Topics() {
		for i, p := range t.Partitions {
			var c *image.PartitionChangeRecord
			if electable(p, id) && stale(p) {
				c = e.disqualify(t, i, id)
			} else {
				c = e.depart(t, i, id, lost)
			}
			if c != nil {
				records = append(records, c)
			}
		}
	}
	return records
}

// doubtUnknownDirectories registers a broker as unverified if its previous incarnation ran on other
// disks. These may be the right ones coming back, or a backup, even after a clean shutdown. The same applies
// if the broker was unregistered.
func doubtUnknownDirectories(r *image.RegisterBrokerRecord, old *image.Broker, req *kmsg.BrokerRegistrationRequest) {
	if old != nil && slices.ContainsFunc(evidence.Directories(req), func(d evidence.Directory) bool {
		return slices.Contains(old.LogDirs, d.ID) || len(old.LogDirs) == 0
	}) {
		return
	}
	for i := range r.Features {
		if r.Features[i].Name == evidence.Feature {
			r.Features[i].Max = evidence.Unverified
		}
	}
}

// lostProducerIDs is more than any lost part of the metadata log has allocated.
const lostProducerIDs = 1 << 40

// skipProducerIDs returns the record that skips the producer ids which lost metadata may have
// allocated. A broker would drop the first batch of a new producer with such an id as a duplicate.
func skipProducerIDs(img *image.Image, req *kmsg.BrokerRegistrationRequest) []image.Record {
	lost := func(f kmsg.BrokerRegistrationRequestFeature) bool { return f.Name == evidence.MetadataLost }
	if !slices.ContainsFunc(req.Features, lost) || img.NextProducerID() > math.MaxInt64/2 {
		return nil
	}
	return []image.Record{&image.ProducerIDsRecord{BrokerID: record.NodeID(req.BrokerID), BrokerEpoch: -1,
		NextProducerID: img.NextProducerID() + lostProducerIDs}}
}

// provesRestore reports whether a controller's previous registration names an incarnation that its disk does not list.
// That registration is the other voters' only proof of the restore, so it stays until the controller has caught up. The
// controller then sends its request without a history.
func provesRestore(previous *image.RegisterControllerRecord, req *kmsg.ControllerRegistrationRequest) bool {
	dir, ok := evidence.MetadataDirectory(req)
	return ok && previous != nil && evidence.Level(previous.Features) > 0 &&
		!slices.Contains(dir.Incarnations, previous.IncarnationID)
}
