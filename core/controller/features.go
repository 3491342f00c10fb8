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

// kafkaFeatures are the features that Kafka has besides metadata.version. A directory of Kafka's may have any of them finalized: what this release does not run can be turned off.
var kafkaFeatures = []string{image.EligibleLeaders, image.GroupVersion, kraftVersion, image.ShareVersion,
	image.StreamsVersion, image.TransactionVersion}

// kraftVersion is the level of the quorum's own protocol. The quorum keeps it, not the image.
const kraftVersion = image.KRaftFeature

// What a request may do to a level.
const (
	upgrade         int8 = 1
	safeDowngrade   int8 = 2
	unsafeDowngrade int8 = 3
)

// UpdateFeatures returns the records that finalize other levels of features (KIP-584): all that are asked for, or none. Kafka's words.
func (s *State) UpdateFeatures(img *image.Image, req *kmsg.UpdateFeaturesRequest) ([]image.Record, *kmsg.UpdateFeaturesResponse) {
	response := req.ResponseKind().(*kmsg.UpdateFeaturesResponse)
	proposed := map[string]int16{} // of several updates of one feature the last counts
	for _, u := range req.FeatureUpdates {
		proposed[u.Feature] = u.MaxVersionLevel
	}
	var records []image.Record
	for i, u := range req.FeatureUpdates {
		if slices.ContainsFunc(req.FeatureUpdates[i+1:], func(later kmsg.UpdateFeaturesRequestFeatureUpdate) bool { return later.Feature == u.Feature }) {
			continue
		}
		if req.Version == 0 {
			u.UpgradeType = upgrade // Kafka does not read AllowDowngrade any more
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

// updateFeature returns the records that finalize one level, or why it cannot be.
func (s *State) updateFeature(img *image.Image, u *kmsg.UpdateFeaturesRequestFeatureUpdate, proposed map[string]int16) (records []image.Record, why string) {
	name, level, current := u.Feature, u.MaxVersionLevel, img.Feature(u.Feature)
	switch name {
	case tier.Feature:
		return updateOwnFeature(img, u, "tiered storage or backup", whyTierIsInUse)
	case mirror.Feature:
		return updateOwnFeature(img, u, "a mirror", whyMirrorsAreInUse)
	}
	if name == kraftVersion {
		current = s.KRaftVersion
	}
	invalid := func(format string, args ...any) ([]image.Record, string) {
		return nil, fmt.Sprintf("Invalid update version %d for feature %s. ", level, name) + fmt.Sprintf(format, args...)
	}
	lacking := ""
	if level > current && u.UpgradeType == upgrade && ofRelease(name, proposed) {
		return nil, ""
	}
	if level >= 0 {
		lacking = s.whoLacks(img, name, level)
	}
	if lacking == "" && level > current {
		lacking = config.FeatureBlocked(img, name, level)
	}
	switch {
	case u.UpgradeType < upgrade || u.UpgradeType > unsafeDowngrade:
		return invalid("The controller does not support the given upgrade type.")
	case level < 0:
		return invalid("A feature version cannot be less than 0.")
	case lacking != "":
		return invalid("%s", lacking)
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

// ofRelease reports whether a feature is passed over: no release here runs it, and it is asked for
// beside metadata.version. kafka-features upgrade --release-version names all features of a release
// in one request, and would fail for all of them. Who asks for that feature alone hears that it is
// not there. So is kraft.version: there is no way back from it, and so it is raised by itself.
func ofRelease(name string, proposed map[string]int16) bool {
	_, whole := proposed[image.MetadataVersion]
	runs := slices.ContainsFunc(image.Supported(), func(f image.FeatureRange) bool { return f.Name == name })
	return whole && (!runs || name == kraftVersion) && slices.Contains(kafkaFeatures, name)
}

// switchElr returns what goes before the record that turns eligible leader replicas on or off, or why that cannot be.
func (s *State) switchElr(img *image.Image, level int16, proposed map[string]int16) ([]image.Record, string) {
	if level > 0 {
		metadata, changes := proposed[image.MetadataVersion]
		if !changes {
			metadata = img.Feature(image.MetadataVersion)
		}
		if metadata < image.MetadataVersionElr {
			return nil, fmt.Sprintf("%s could not be set to %d because it depends on %s level %d", image.EligibleLeaders, level, image.MetadataVersion, image.MetadataVersionElr)
		}
		return s.oneMinInsync(img), ""
	}
	// What the ELR says counts only as long as it is kept up. It goes with the feature, so somebody else must know what is committed.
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

// whoLacks names a node that cannot run a level: this one, a registered broker, or a controller. A controller that has not registered may lack it, too.
func (s *State) whoLacks(img *image.Image, feature string, level int16) string {
	lacks := func(who string, features []image.FeatureRange) string {
		var has image.FeatureRange // Kafka's DISABLED: level 0 alone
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
	if why := lacks(fmt.Sprintf("Local controller %d", s.Self), image.Supported()); why != "" {
		return why
	}
	for b := range img.Brokers() {
		if why := lacks(fmt.Sprintf("Broker %d", b.ID), b.Features); why != "" {
			return why
		}
	}
	if img.Feature(image.MetadataVersion) < image.MetadataVersionControllers {
		return "" // controllers do not register
	}
	found := []record.NodeID{s.Self}
	for c := range img.Controllers() {
		if c.ControllerID == s.Self {
			continue
		}
		if why := lacks(fmt.Sprintf("Controller %d", c.ControllerID), c.Features); why != "" {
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
