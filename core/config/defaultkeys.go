package config

// DefaultKey is a broker property that provides the default of a topic property.
type DefaultKey struct {
	Name string
	Unit int64 // the factor that converts a value to the unit of the topic property
}

// DefaultKeys returns the broker properties that provide the default of a topic property. The first one that is set
// applies, whatever its source.
func DefaultKeys(topicKey string) []DefaultKey {
	name, ok := synonymOf(topicKey)
	if !ok {
		return nil
	}
	keys := []DefaultKey{{name, 1}}
	for _, c := range coarser[name] {
		keys = append(keys, DefaultKey{c.Name, max(c.unit, 1)})
	}
	return keys
}
