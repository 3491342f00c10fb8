package controller

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/core/tier"
)

// kafkaFeatures lists Kafka's features other than metadata.version. A data directory from Kafka may have any of them
// finalized, so those that this release does not implement can be disabled.
var kafkaFeatures = []string{image.EligibleLeaders, image.GroupVersion, kraftVersion, image.ShareVersion,
	image.StreamsVersion, image.TransactionVersion}

// kraftVersion is the feature that versions the quorum protocol. The quorum stores its level, not the metadata image.
const kraftVersion = image.KRaftFeature

// These are the upgrade types of UpdateFeatures.
const (
	upgrade         int8 = 1
	safeDowngrade   int8 = 2
	unsafeDowngrade int8 = 3
)

// UpdateFeatures returns the records that finalize new feature levels (KIP-584). It applies all updates or none, and
// uses Kafka's error messages.
func (s *State) UpdateFeatures(img *image.Image, req *kmsg.UpdateFeaturesRequest) ([]image.Record, *kmsg.UpdateFeaturesResponse) {
	response := req.ResponseKind().(*kmsg.UpdateFeaturesResponse)
	proposed := map[string]int16{} // the last update of each feature wins
	for _, u := range req.FeatureUpdates {
		proposed[u.Feature] = u.MaxVersionLevel
	}
	var records []image.Record
	for i, u := range req.FeatureUpdates {
		if slices.ContainsFunc(req.FeatureUpdates[i+1:], func(later kmsg.UpdateFeaturesRequestFeatureUpdate) bool { return later.Feature == u.Feature }) {
			continue
		}
		if req.Version == 0 {
			u.UpgradeType = upgrade // Kafka no longer reads AllowDowngrade
		}
		changes, why := s.updateFeature(img, &u, proposed)
		if why != "" {
			message := "The update failed for all features since the following feature had an error: " + why
			response.ErrorCode, response.ErrorMessage = int16(errcode.InvalidUpdateVersion), &message
			return nil, response
		}
		records = append(records, changes...)
	}
	if req.Version < 2 {
		for _, u := range req.FeatureUpdates {
			out := kmsg.NewUpdateFeaturesResponseResult()
			message := errcode.None.String()
			out.Feature, out.ErrorMessage = u.Feature, &message
			response.Results = append(response.Results, out)
		}
	}
	if req.ValidateOnly {
		return nil, response
	}
	return records, response
}

// updateFeature returns the records that finalize one level, or the reason why the update is invalid.
func (s *State) updateFeature(img *image.Image, u *kmsg.UpdateFeaturesRequestFeatureUpdate, proposed map[string]int16) (records []image.Record, why string) {
	name, level, current := u.Feature, u.MaxVersionLevel, img.Feature(u.Feature)
	switch name {
	case tier.Feature:
		return updateFirstUseFeature(img, u, "tiered storage or backup", whyTierIsInUse)
	case mirror.Feature:
		return updateFirstUseFeature(img, u, "a mirror", whyMirrorsAreInUse)
	}
	if name == kraftVersion {
		current = s.KRaftVersion
	}
	invalid := func(format string, args ...any) ([]image.Record, string) {
		return nil, fmt.Sprintf("Invalid update version %d for feature %s. ", level, name) + fmt.Sprintf(format, args...)
	}
	unsupported := ""
	if level > current && u.UpgradeType == upgrade && skippedInReleaseUpgrade(name, proposed) {
		return nil, ""
	}
	if level >= 0 {
		unsupported = s.checkSupport(img, name, level)
	}
	if unsupported == "" && level > current {
		unsupported = config.FeatureBlocked(img, name, level)
	}
	switch {
	case u.UpgradeType < upgrade || u.UpgradeType > unsafeDowngrade:
		return invalid("The controller does not support the given upgrade type.")
	case level < 0:
		return invalid("A feature version cannot be less than 0.")
	case unsupported != "":
		return invalid("%s", unsupported)
	case level < current && u.UpgradeType == upgrade:
		return invalid("Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.")
	case level > current && u.UpgradeType != upgrade:
		return invalid("Can't downgrade to a newer version.")
	case name == image.MetadataVersion && level < current && !image.SameRecords(current, level):
		reason := "Refusing to perform the requested downgrade because it might delete metadata information."
		if u.UpgradeType == unsafeDowngrade {
			reason = "Unsafe metadata downgrade is not supported in this version."
		}
		return nil, fmt.Sprintf("Unsupported metadata.version downgrade from %d to %d. %s", current, level, reason)
	case name != image.MetadataVersion && !slices.Contains(kafkaFeatures, name):
		return invalid("Feature %s not found.", name)
	case name == kraftVersion && level < current:
		return invalid("Can't downgrade the version of this feature.")
	case level == current:
		return nil, ""
	case name == kraftVersion && s.Quorum != nil && s.Quorum.WhyStatic() != "":
		return invalid("%s", s.Quorum.WhyStatic())
	}
	set := &image.FeatureLevelRecord{Name: name, Level: level}
	if name != image.EligibleLeaders {
		return []image.Record{set}, ""
	}
	if records, why = s.switchElr(img, level, proposed); why != "" {
		return invalid("%s", why)
	}
	return append(records, set), ""
}

// skippedInReleaseUpgrade reports whether to ignore a feature that is requested together with metadata.version. The
// command kafka-features upgrade --release-version requests all features of a release at once, and one unimplemented
// feature would fail them all. Requesting that feature by itself still returns an error. The feature kraft.version is
// also ignored, because its upgrade is irreversible and must be explicit.
func skippedInReleaseUpgrade(name string, proposed map[string]int16) bool {
	_, withMetadataVersion := proposed[image.MetadataVersion]
	implemented := slices.ContainsFunc(image.Supported(), func(f image.FeatureRange) bool { return f.Name == name })
	return withMetadataVersion && (!implemented || name == kraftVersion) && slices.Contains(kafkaFeatures, name)
}

// switchElr returns the records that must precede enabling or disabling eligible leader replicas, or the reason why the
// change is not possible.
func (s *State) switchElr(img *image.Image, level int16, proposed map[string]int16) ([]image.Record, string) {
	if level > 0 {
		metadata, changes := proposed[image.MetadataVersion]
		if !changes {
			metadata = img.Feature(image.MetadataVersion)
		}
		if metadata < image.MetadataVersionElr {
			return nil, fmt.Sprintf("%s could not be set to %d because it depends on %s level %d", image.EligibleLeaders, level, image.MetadataVersion, image.MetadataVersionElr)
		}
		return s.clusterWideMinInsync(img), ""
	}
	// The ELR is valid only while it is maintained, so disabling the feature clears it. Every partition then needs an
	// in-sync replica that has the committed records.
	for t := range img.Topics() {
		for i, p := range t.Partitions {
			if len(p.Isr) == 0 {
				return nil, fmt.Sprintf("Partition %s-%d has no in-sync replica, and only this feature records which "+
					"replicas can become its leader: start the brokers %v first.",
					t.Name, i, slices.Concat(p.Elr, p.LastKnownElr))
			}
		}
	}
	return []image.Record{&image.ClearElrRecord{}}, ""
}

// checkSupport returns a message that names a node that does not support a level, or "" if all do. It checks this node,
// the registered brokers and the controllers. An unregistered controller counts as unsupported.
func (s *State) checkSupport(img *image.Image, feature string, level int16) string {
	checkNode := func(who string, features []image.FeatureRange) string {
		var has image.FeatureRange // the default is level 0 only, like Kafka's DISABLED
		if i := slices.IndexFunc(features, func(f image.FeatureRange) bool { return f.Name == feature }); i >= 0 {
			has = features[i]
		}
		switch {
		case level >= has.Min && level <= has.Max:
			return ""
		case has.Max == 0:
			return who + " does not support this feature."
		case has.Min == has.Max:
			return who + " only supports versions " + strconv.Itoa(int(has.Min))
		}
		return fmt.Sprintf("%s only supports versions %d-%d", who, has.Min, has.Max)
	}
	if why := checkNode(fmt.Sprintf("Local controller %d", s.Self), image.Supported()); why != "" {
		return why
	}
	for b := range img.Brokers() {
		if why := checkNode(fmt.Sprintf("Broker %d", b.ID), b.Features); why != "" {
			return why
		}
	}
	if img.Feature(image.MetadataVersion) < image.MetadataVersionControllers {
		return "" // controllers do not register at this metadata version
	}
	found := []record.NodeID{s.Self}
	for c := range img.Controllers() {
		if c.ControllerID == s.Self {
			continue
		}
		if why := checkNode(fmt.Sprintf("Controller %d", c.ControllerID), c.Features); why != "" {
			return why
		}
		found = append(found, c.ControllerID)
	}
	for _, id := range s.voters() {
		if !slices.Contains(found, id) {
			return fmt.Sprintf("controller %d has not registered, and may not support this feature", id)
		}
	}
	return ""
}
