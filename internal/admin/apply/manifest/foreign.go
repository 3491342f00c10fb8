package manifest

import (
	"slices"

	"odradek/core/config"
	"odradek/internal/base/input/lazyregexp"
)

var (
	// The core API group of Kubernetes has no name.
	groupVersion = lazyregexp.New(`^(?:([a-z0-9.-]+)/)?v\d+(?:(?:alpha|beta)\d+)?$`)
	// managedKinds define resources that --prune can delete, or contain such definitions.
	managedKinds = append([]string{"KafkaTopic", "KafkaUser", "KafkaTopicList", "KafkaUserList", "List"},
		nativeKinds...)
)

// isForeign reports whether a document is a Kubernetes resource of an unrelated application, which odradek apply skips.
// It returns false for a document that could be a misspelled topic, user, ACL or quota, because skipping that document
// would prune its resource.
func isForeign(kind, version string) bool {
	m := groupVersion().FindStringSubmatch(version)
	if m == nil {
		return false
	}
	switch group := m[1]; {
	case slices.Contains(managedKinds, kind), kind == "Secret" && group == "":
		return false
	case group == "kafka.strimzi.io" || group == "odradek":
		return false
	case group == "" || config.Near(group, []string{"kafka.strimzi.io", "odradek"}) != "":
		return config.Near(kind[:min(len(kind), 100)], append([]string{"Secret"}, managedKinds...)) == ""
	}
	return true
}
