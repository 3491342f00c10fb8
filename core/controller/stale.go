package controller

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// A stale replica is one that is known to have lost records which it had acknowledged. The controller removes it from
// the ISR, from the ELR and from the last known ELR, even if no other replica is eligible. In that case, the partition
// stays offline until the operator accepts the data loss.

// StaleReplicas counts the stale replicas that the controller found while it handled one request.
type StaleReplicas struct {
	Count     int
	Offline   int // the number of stale replicas whose partition has no other eligible replica
	Broker    record.NodeID
	Topic     string // Topic and Partition identify one of the stale replicas as an example
	Partition int
}

// staleReplicaPredicate returns a function that reports whether a registration request shows the broker's replica of a
// partition to be stale. old is the broker's previous registration, or nil.
func staleReplicaPredicate(old *image.Broker, req *kmsg.BrokerRegistrationRequest) func(*image.Partition) bool {
	dirs := evidence.Directories(req)
	if old == nil || evidence.Level(old.Features) == 0 || dirs == nil {
		// The directories' incarnation histories are not available, so the only sign of a restore is a clean shutdown
		// marker with an old broker epoch. A delayed request from a process that has since died looks the same, so the
		// last eligible replica is never treated as stale.
		earlier := old != nil && req.PreviousBrokerEpoch > 0 && req.PreviousBrokerEpoch < old.Epoch
		return func(p *image.Partition) bool { return earlier && othersEligible(p, old.ID) }
	}
	stale := staleDirectories(old, req.IncarnationID, dirs)
	return func(p *image.Partition) bool { return len(stale) > 0 && image.DirOnline(p.DirectoryOf(old.ID), stale) }
}

// staleDirectories returns the log directories that were restored from an earlier copy. A directory of the previous
// registration is stale if its history lacks the incarnation ID of that registration.
//
// A directory that has failed is no longer registered, so it may lack that ID without having been restored. Such a
// directory is stale only if its last incarnation is also the last incarnation of a stale directory, which shows that
// both were restored from the same backup.
func staleDirectories(old *image.Broker, current record.UUID, dirs []evidence.Directory) (stale []record.UUID) {
	lastIncarnation := func(d evidence.Directory) record.UUID {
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
			stale, copiedFrom = append(stale, d.ID), append(copiedFrom, lastIncarnation(d))
		default:
			failed = append(failed, d)
		}
	}
	for _, d := range failed {
		if slices.Contains(copiedFrom, lastIncarnation(d)) {
			stale = append(stale, d.ID)
		}
	}
	return stale
}

// isEarlierIncarnation reports whether a process used a broker's disks before the currently registered process did. A
// delayed registration request from such a process would otherwise look like the request of a restored broker.
func (v *Sessions) isEarlierIncarnation(registered *image.Broker, incarnation record.UUID) bool {
	return incarnation != registered.Incarnation && slices.ContainsFunc(v.histories[registered.ID],
		func(d evidence.Directory) bool { return slices.Contains(d.Incarnations, incarnation) })
}

// electable reports whether a replica can become leader without catching up first.
func electable(p *image.Partition, id record.NodeID) bool {
	return slices.Contains(p.Isr, id) || slices.Contains(p.Elr, id) || slices.Contains(p.LastKnownElr, id)
}

// disqualify returns the record that removes a stale replica from the ISR, the ELR and the last known ELR.
func (e *election) disqualify(t *image.Topic, partition int, id record.NodeID) *image.PartitionChangeRecord {
	found := e.stale
	found.Broker, found.Topic, found.Partition = id, t.Name, partition
	if found.Count++; !othersEligible(t.Partitions[partition], id) {
		found.Offline++
	}
	return e.change(t, partition, ask{leaves: &id, lost: true, stale: true})
}

// changesOnReregistration returns the partition changes for a broker that registers again. stale reports whether the
// broker's replica is known to have lost records, and lost reports whether it may have lost records.
func (e *election) changesOnReregistration(id record.NodeID, stale func(*image.Partition) bool,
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

// markUnverifiedIfDisksChanged marks a registration as unverified if the broker's previous process ran on other disks,
// or if the broker has no previous registration. Even after a clean shutdown, the controller cannot determine whether
// the current disks are the up-to-date ones or a backup.
func markUnverifiedIfDisksChanged(
	r *image.RegisterBrokerRecord, old *image.Broker, req *kmsg.BrokerRegistrationRequest,
) {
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

// lostProducerIDs is the number of producer IDs to skip after metadata was lost. It exceeds the number of IDs that the
// lost part of the metadata log can have allocated.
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

// provesRestore reports whether a controller's disk was restored from a backup: the disk's history lacks the
// incarnation ID of the controller's previous registration. The other voters can detect the restore only from that
// registration, so it must not be replaced until the controller has caught up. After catching up, the controller sends
// its registration request without a history.
func provesRestore(previous *image.RegisterControllerRecord, req *kmsg.ControllerRegistrationRequest) bool {
	dir, ok := evidence.MetadataDirectory(req)
	return ok && previous != nil && evidence.Level(previous.Features) > 0 &&
		!slices.Contains(dir.Incarnations, previous.IncarnationID)
}
