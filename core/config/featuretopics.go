package config

import (
	"fmt"

	"odradek/core/image"
)

// TopicBlocked returns the reason why a coordinator's topic must not be created yet, or "" if it can be created. The
// topic is blocked while any broker does not implement the coordinator, because that broker could become the leader of
// one of its partitions.
func TopicBlocked(img *image.Image, topic string) string {
	kind, ok := CoordinatorOfTopic(topic)
	if !ok {
		return ""
	}
	return FeatureBlocked(img, Coordinators[kind].Feature, 1)
}

// FeatureBlocked returns an error message that names a broker which does not implement a level of a feature, as shown
// by its marker feature (see image.HasMarker). It returns "" if there is no such broker.
func FeatureBlocked(img *image.Image, feature string, level int16) string {
	b := img.BrokerWithoutMarker(feature, level)
	if b == nil {
		return ""
	}
	return fmt.Sprintf("Broker %d runs an Odradek release that does not implement %s. Upgrade the broker, or "+
		"unregister it if you have removed it.", b.ID, feature)
}

// FeatureInUse reports whether all brokers must implement a feature that has a marker. That is the case if the feature
// is enabled, its internal topic exists (if it has one), and every registered broker already implements it.
func FeatureInUse(img *image.Image, feature string) bool {
	for _, c := range Coordinators {
		if _, exists := img.Topic(c.Topic); c.Feature == feature && !exists {
			return false
		}
	}
	level := img.Feature(feature)
	return level > 0 && img.BrokerWithoutMarker(feature, level) == nil
}
