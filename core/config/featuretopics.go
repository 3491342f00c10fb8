package config

import (
	"fmt"

	"odradek/core/image"
)

// TopicBlocked returns why a coordinator's topic must not be created yet, or "" if it can be: a broker that does not
// implement the coordinator could become the leader of one of its partitions.
func TopicBlocked(img *image.Image, topic string) string {
	kind, ok := CoordinatorOfTopic(topic)
	if !ok {
		return ""
	}
	return FeatureBlocked(img, Coordinators[kind].Feature, 1)
}

// FeatureBlocked names a broker that lacks the marker for a level of a feature. It returns "" if there is none.
func FeatureBlocked(img *image.Image, feature string, level int16) string {
	b := img.BrokerWithoutMarker(feature, level)
	if b == nil {
		return ""
	}
	return fmt.Sprintf("Broker %d runs an Odradek release that does not implement %s. Upgrade the broker, or "+
		"unregister it if you have removed it.", b.ID, feature)
}

// FeatureInUse reports whether the cluster relies on all brokers to implement a feature that has a marker: the feature
// is enabled, its topic exists if it has one, and no upgrade from a release without the marker is in progress.
func FeatureInUse(img *image.Image, feature string) bool {
	for _, c := range Coordinators {
		if _, exists := img.Topic(c.Topic); c.Feature == feature && !exists {
			return false
		}
	}
	level := img.Feature(feature)
	return level > 0 && img.BrokerWithoutMarker(feature, level) == nil
}
