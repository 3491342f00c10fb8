package controller

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/tier"
)

// tierSupport is the range of tier.Feature levels that this release implements. It is not in image.Supported, because
// the feature is finalized only when it is first used, and because a broker without a tier.url does not support it.
var tierSupport = image.FeatureRange{Name: tier.Feature, Max: 1}

// tierFeatures returns the features with which a broker's registration describes its object store settings.
func tierFeatures(t *config.Tier) (list []image.FeatureRange) {
	if t.URL != "" {
		list = append(list, tierSupport)
	}
	if t.Enabled {
		list = append(list, image.FeatureRange{Name: image.TieringMarker, Max: 1})
	}
	if t.Backup {
		list = append(list, image.FeatureRange{Name: image.BackupMarker, Max: 1})
	}
	return list
}

// enableTier returns the records that finalize tier.Feature and create the store ID. If a node does not support the
// feature, it returns an error message instead. It returns neither if the feature is already finalized.
func (s *State) enableTier(img *image.Image) (records []image.Record, why string) {
	if img.Feature(tier.Feature) > 0 {
		return nil, ""
	}
	if why = s.missingTierSupport(img); why != "" {
		return nil, why
	}
	return []image.Record{&image.FeatureLevelRecord{Name: tier.Feature, Level: 1},
		&image.TierStoreRecord{Store: tier.Store{ID: s.NewID()}}}, ""
}

func (s *State) missingTierSupport(img *image.Image) string {
	return s.missingFeatureSupport(img, tier.Feature, "Tiered storage and backup require", " with "+config.TierURLKey,
		"")
}

// missingFeatureSupport checks a feature that is finalized when it is first used. It returns an error message that
// names a node without the feature and explains the fix, or "" if all nodes support it.
func (s *State) missingFeatureSupport(img *image.Image, feature, subject, brokerNeeds, controllerNeeds string) string {
	needs := subject + " the feature " + feature + " on all nodes, but "
	for b := range img.Brokers() {
		if !image.Offers(b.Features, feature) {
			return fmt.Sprintf("%sbroker %d lacks it. Run this release of Odradek%s on that broker, or "+
				"unregister the broker if you have removed it.", needs, b.ID, brokerNeeds)
		}
	}
	for c := range img.Controllers() {
		if c.ControllerID != s.Self && !image.Offers(c.Features, feature) {
			return fmt.Sprintf("%scontroller %d lacks it. Run this release of Odradek%s on that controller, or "+
				"unregister the controller if you have removed it.", needs, c.ControllerID, controllerNeeds)
		}
	}
	for _, id := range s.voters() {
		if id == s.Self || img.HasController(id) {
			continue
		}
		fix := "Start that controller."
		if img.Feature(image.MetadataVersion) < image.MetadataVersionControllers {
			fix = "Raise metadata.version with: odradek cluster features upgrade"
		}
		return fmt.Sprintf("%scontroller %d has not registered, and may lack it. %s", needs, id, fix)
	}
	return ""
}

// checkTiering rejects a topic config change that enables tiered storage while a node cannot support it.
func (s *State) checkTiering(img *image.Image, name string, before, after []config.Entry) *Problem {
	was, is := config.EnablesTiering(before), config.EnablesTiering(after)
	if t, ok := img.Topic(name); ok && was != is && img.Restoring(t.ID) != nil {
		return problem(errcode.InvalidConfig, "cannot change %s while topic %s is being restored: wait until the "+
			"restore has finished", config.RemoteStorageKey, name)
	}
	if was || !is {
		return nil
	}
	if config.InternalTopic(name) {
		return problem(errcode.InvalidConfig, "Remote log storage is unsupported for the internal topic %s.", name)
	}
	for b := range img.Brokers() {
		if !image.Offers(b.Features, image.TieringMarker) {
			return problem(errcode.InvalidConfig, "Tiered Storage functionality is disabled in the broker. Topic "+
				"cannot be configured with remote log storage. Broker %d must run this release of Odradek with "+
				"%s=true and %s.", b.ID, config.TierSystemKey, config.TierURLKey)
		}
	}
	if img.Feature(tier.Feature) > 0 {
		return nil
	}
	if why := s.missingTierSupport(img); why != "" {
		return problem(errcode.InvalidConfig, "%s", why)
	}
	return nil
}

// prependEnableTier prepends the records of enableTier if any of the records enables tiered storage for a topic.
func (s *State) prependEnableTier(img *image.Image, records []image.Record) []image.Record {
	enables := func(r image.Record) bool {
		c, ok := r.(*image.ConfigRecord)
		return ok && c.ResourceType == image.ResourceTopic && c.Value != nil &&
			config.EnablesTiering([]config.Entry{{Key: c.Name, Value: *c.Value}})
	}
	if !slices.ContainsFunc(records, enables) {
		return records
	}
	first, _ := s.enableTier(img) // checkTiering has already rejected the change if a node lacks support
	return append(first, records...)
}

// updateFirstUseFeature is like updateFeature for a feature that is finalized when it is first used. A request can only
// lower such a feature to 0.
func updateFirstUseFeature(img *image.Image, u *kmsg.UpdateFeaturesRequestFeatureUpdate, use string,
	whyInUse func(*image.Image) string) ([]image.Record, string) {
	level, why := u.MaxVersionLevel, ""
	switch current := img.Feature(u.Feature); {
	case level == current:
		return nil, ""
	case level != 0:
		why = "The controller sets this feature to 1 when you first use " + use + ". You can only lower it to 0."
	case u.UpgradeType != safeDowngrade && u.UpgradeType != unsafeDowngrade:
		why = "Can't downgrade the version of this feature without setting the upgrade type to either safe or " +
			"unsafe downgrade."
	default:
		why = whyInUse(img)
	}
	if why != "" {
		return nil, fmt.Sprintf("Invalid update version %d for feature %s. %s", level, u.Feature, why)
	}
	return []image.Record{&image.FeatureLevelRecord{Name: u.Feature}}, ""
}

// whyTierIsInUse returns the next step that the operator must take before tier.Feature can be lowered, or "".
func whyTierIsInUse(img *image.Image) string {
	for b := range img.Brokers() {
		if image.Offers(b.Features, image.BackupMarker) {
			return fmt.Sprintf("Broker %d has %s=true. Restart all brokers without it, but keep %s.", b.ID,
				config.BackupKey, config.TierURLKey)
		}
	}
	for t := range img.Restores() {
		return fmt.Sprintf("Topic %s is being restored. Finish the restore, or delete the topic.", t.Name)
	}
	if name := tieredTopic(img); name != "" {
		return fmt.Sprintf("Topic %s uses tiered storage. Set %s=false and remote.log.delete.on.disable=true, "+
			"which deletes its tiered data, or delete the topic.", name, config.RemoteStorageKey)
	}
	if img.Backup().Oldest != 0 {
		return "Restore points still exist. Wait until they have expired, or lower backup.retention.ms."
	}
	for t := range img.Topics() {
		for i := range t.Partitions {
			if p := img.TierPointer(t.ID, int32(i)); p.InUse() && p.Keeps() {
				return fmt.Sprintf("Partition %s-%d keeps objects that the metadata does not know. Delete them with: "+
					"odradek tier delete-kept", t.Name, i)
			} else if p.InUse() {
				return fmt.Sprintf("Partition %s-%d still has objects in the store. Wait until its leader has "+
					"deleted them: odradek tier status shows the progress.", t.Name, i)
			}
		}
	}
	for t := range img.Tombstones() {
		return fmt.Sprintf("The deleted topic %s still has objects in the store. Wait until the brokers have "+
			"deleted them.", t.Topic)
	}
	return ""
}

// tieredTopic returns the first topic with remote.storage.enable, or "".
func tieredTopic(img *image.Image) string {
	for _, name := range img.Configured(image.ResourceTopic) {
		if config.EnablesTiering(config.Entries(img, image.ResourceTopic, name)) {
			return name
		}
	}
	return ""
}
