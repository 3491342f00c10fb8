package precondition

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/evidence"
	"odradek/core/image"
	"odradek/core/record"
)

// KIP-631, and KIP-858 for log directories. A process may amend its own registration, and then keeps its epoch.
func registerBroker(d *decision, r *image.RegisterBrokerRecord) {
	d.require(r.BrokerID >= 0 && len(r.EndPoints) > 0, "a broker has an ID and a listener")
	old, registered := d.before.Broker(r.BrokerID)
	if registered && old.Epoch == r.BrokerEpoch {
		d.require(old.Incarnation == r.IncarnationID, "a new process gets a new broker epoch")
		d.require(old.Fenced == r.Fenced && old.InControlledShutdown == r.InControlledShutdown,
			"an amended registration keeps the broker's state")
		// It gains log directories only when metadata.version starts to support them, as in Kafka.
		d.require(len(old.LogDirs) == 0 || subset(r.LogDirs, old.LogDirs), "only a new process adds a log directory")
		d.require(slices.Equal(old.Endpoints, r.EndPoints), "only a new process has other listeners")
	} else {
		d.require(!registered || r.BrokerEpoch > old.Epoch, "broker epochs increase")
		d.require(r.Fenced && !r.InControlledShutdown, "a new process starts fenced")
		d.requireDeparture(r.BrokerID)
		d.requireLossOfEligibility(old)
	}
	for feature, level := range d.before.Features() {
		d.require(supports(r.Features, feature, level), "the broker supports level %d of %s", level, feature)
	}
	d.require(len(r.LogDirs) > 0 || d.before.Feature(image.MetadataVersion) < levelDirectories,
		"a broker has a log directory")
	d.require(distinct(r.LogDirs) && subset(r.CordonedLogDirs, r.LogDirs),
		"the log directories are distinct, and include the cordoned ones")
	d.require(!slices.ContainsFunc(r.LogDirs, isReserved), "no log directory has a reserved ID")
	for other := range d.before.Brokers() {
		d.require(other.ID == r.BrokerID || len(without(r.LogDirs, other.LogDirs)) == len(r.LogDirs),
			"no log directory also belongs to broker %d", other.ID)
	}
}

// isReserved reports whether a directory ID is one of the first hundred (KIP-858).
func isReserved(dir record.UUID) bool { return dir == record.UUID{15: dir[15]} && dir[15] < 100 }

// KIP-631.
func unregisterBroker(d *decision, r *image.UnregisterBrokerRecord) {
	d.requireRegistration(r.BrokerID, r.BrokerEpoch)
	d.requireDeparture(r.BrokerID)
}

// KIP-746, KIP-841 for controlled shutdown, and KIP-858 for failed log directories.
func changeBroker(d *decision, r *image.BrokerRegistrationChangeRecord) {
	old := d.requireRegistration(r.BrokerID, r.BrokerEpoch)
	if old == nil {
		return
	}
	d.require(r.Fenced == 0 || old.Fenced != (r.Fenced > 0), "the broker is not already in that state")
	d.require(r.InControlledShutdown == 0 || !old.Fenced && !old.InControlledShutdown,
		"only an active broker starts a controlled shutdown")
	d.require(len(r.LogDirs) == 0 || subset(r.LogDirs, old.LogDirs) && len(r.LogDirs) < len(old.LogDirs),
		"a change only removes log directories")
	d.require(r.Fenced != 0 || r.InControlledShutdown != 0 || len(r.LogDirs) > 0 || r.CordonedLogDirs != nil,
		"it changes something")
	d.requireDeparture(r.BrokerID)
}

// requireRegistration returns the registration that a record names, or nil.
func (d *decision) requireRegistration(id record.NodeID, epoch int64) *image.Broker {
	b, ok := d.before.Broker(id)
	if !d.require(ok && b.Epoch == epoch, "broker %d is registered with epoch %d", id, epoch) {
		return nil
	}
	return b
}

// requireDeparture requires that each replica of a broker that can no longer serve gives up its leadership, and leaves
// the ISR unless it is the last member.
func (d *decision) requireDeparture(id record.NodeID) {
	for t := range d.end.Topics() {
		for i, p := range t.Partitions {
			if (p.Leader == id || len(p.Isr) > 1 && slices.Contains(p.Isr, id)) && !serves(d.end, p, id) {
				d.require(false, "a replica that cannot serve leaves the ISR and leads no more; %s-%d is %+v",
					t.Name, i, *p)
			}
		}
	}
}

// serves reports whether a replica may lead or join the ISR (KIP-841 and KIP-858).
func serves(img *image.Image, p *image.Partition, id record.NodeID) bool {
	b, ok := img.Broker(id)
	return ok && !b.Fenced && !b.InControlledShutdown && image.DirOnline(p.DirectoryOf(id), b.LogDirs)
}

// KIP-919.
func registerController(d *decision, r *image.RegisterControllerRecord) {
	d.requireLevel(image.MetadataVersion, levelControllers)
	d.require(r.ControllerID >= 0 && r.IncarnationID != record.UUID{}, "a controller has an ID and an incarnation")
	req, requested := d.request.(*kmsg.ControllerRegistrationRequest)
	if old := d.before.Controller(r.ControllerID); requested && old != nil && evidence.Level(old.Features) > 0 {
		dir, catchingUp := evidence.MetadataDirectory(req)
		d.require(!catchingUp || slices.Contains(dir.Incarnations, old.IncarnationID),
			"a registration that proves a restore stays until the controller has caught up (design record 36)")
	}
}

func unregisterController(d *decision, r *image.UnregisterControllerRecord) {
	d.requireLevel(image.MetadataVersion, levelUnregisterController)
	d.require(d.before.HasController(r.ControllerID), "the controller is registered")
}

// KIP-584 and KIP-778. KIP-853 keeps kraft.version in control records.
func setFeatureLevel(d *decision, r *image.FeatureLevelRecord) {
	d.require(r.Level >= 0 && r.Name != "kraft.version", "the feature and its level are valid")
	for b := range d.before.Brokers() {
		d.require(supports(b.Features, r.Name, r.Level), "broker %d supports the level", b.ID)
	}
	if old := d.before.Feature(r.Name); r.Name == image.MetadataVersion && r.Level < old {
		for _, level := range []int16{levelMigration, levelSCRAM, levelTransactions, levelTokens, levelControllers,
			levelDirectories, levelELR, levelCordoned, levelCIDR, levelUnregisterController} {
			d.require(level <= r.Level || old < level, "a downgrade loses no metadata")
		}
	}
	if r.Name == image.EligibleLeaders {
		d.requireELRFeature(r.Level > 0)
	}
}

// requireELRFeature states what is due when ELRs are enabled or disabled (KIP-966).
func (d *decision) requireELRFeature(enabled bool) {
	if !enabled {
		for t := range d.end.Topics() {
			d.require(!slices.ContainsFunc(t.Partitions, func(p *image.Partition) bool { return len(p.Elr) > 0 }),
				"topic %s keeps no ELR", t.Name)
		}
		return
	}
	d.require(d.end.Feature(image.MetadataVersion) >= levelELR, "metadata.version supports ELRs")
	for _, broker := range d.end.Configured(image.ResourceBroker) {
		_, set := d.end.ConfigValue(image.ResourceBroker, broker, minInSyncKey)
		d.require(!set || broker == "", "only the cluster has a value for %s", minInSyncKey)
	}
}

// supports reports whether a node supports a feature level. A feature that it does not list has only level 0.
func supports(features []image.FeatureRange, name string, level int16) bool {
	for _, f := range features {
		if f.Name == name {
			return f.Min <= level && level <= f.Max
		}
	}
	return level == 0
}

// KIP-730. After a restore, a block without a broker epoch skips the IDs that the lost metadata may have allocated.
func allocateProducerIDs(d *decision, r *image.ProducerIDsRecord) {
	if r.BrokerEpoch != -1 {
		d.requireRegistration(r.BrokerID, r.BrokerEpoch)
	}
	d.require(r.NextProducerID > d.before.NextProducerID(), "blocks of producer IDs do not overlap")
}
