package image

import "slices"

// Earlier releases register some of Kafka's features without implementing them, so that Kafka's controllers admit
// them. A broker that does implement such a feature also registers a marker feature with the same range. Markers are
// never finalized, so every controller stores them and ignores them.

// featuresWithMarker lists the features that have a marker.
var featuresWithMarker = []string{ShareVersion, StreamsVersion}

// HasMarker reports whether a feature has a marker, without which an Odradek broker is not considered to implement the
// feature.
func HasMarker(feature string) bool { return slices.Contains(featuresWithMarker, feature) }

func markerOf(feature string) string { return "odradek.serves." + feature }

// Markers returns the marker features that a broker of this release registers.
func Markers() (list []FeatureRange) {
	for _, f := range Supported() {
		if HasMarker(f.Name) {
			list = append(list, FeatureRange{Name: markerOf(f.Name), Max: f.Max})
		}
	}
	return list
}

// LacksMarker reports whether the broker runs a release of Odradek that does not implement a level of a feature.
func (b *Broker) LacksMarker(feature string, level int16) bool {
	return level > 0 && HasMarker(feature) && b.Ours() && !slices.ContainsFunc(b.Features, func(f FeatureRange) bool {
		return f.Name == markerOf(feature) && f.Max >= level
	})
}

// BrokerWithoutMarker returns a registered broker for which LacksMarker is true, or nil.
func (img *Image) BrokerWithoutMarker(feature string, level int16) *Broker {
	for b := range img.Brokers() {
		if b.LacksMarker(feature, level) {
			return b
		}
	}
	return nil
}
