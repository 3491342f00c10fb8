package controller

import (
	"slices"

	"odradek/core/config"
	"odradek/core/image"
)

// syncLevel specifies which records a replica must fsync before they count as replicated: none, only transaction
// markers, or all.
type syncLevel int

const (
	syncsNothing syncLevel = iota
	syncsMarkers
	syncsAll
)

// syncLevelKeys are the topic properties that can raise a syncLevel.
var syncLevelKeys = []string{"flush.messages", "cleanup.policy", config.RemoteStorageKey}

// syncLevels compares the sync levels of topics in two metadata images.
type syncLevels struct {
	before, after *image.Image
	// The node configuration before and after the change, for each flush default that brokers use.
	defaults [][2]*config.Node
}

// syncLevels prepares the comparison of two metadata images. It uses the defaults of flush.messages that the brokers
// have registered, because a dedicated controller may be configured with a different default.
func (s *State) syncLevels(before, after *image.Image) syncLevels {
	var flushDefaults []bool
	for b := range before.Brokers() {
		if flushes := flushesEach(b); !slices.Contains(flushDefaults, flushes) {
			flushDefaults = append(flushDefaults, flushes)
		}
	}
	levels := syncLevels{before: before, after: after}
	for _, flushes := range flushDefaults {
		node := s.Config.Peer(s.Config.NodeID, flushes)
		levels.defaults = append(levels.defaults, [2]*config.Node{node.At(before), node.At(after)})
	}
	return levels
}

// increased reports whether any broker must fsync more of a topic's records than before the change.
func (l syncLevels) increased(topic string) bool {
	return slices.ContainsFunc(l.defaults, func(node [2]*config.Node) bool {
		return syncLevelOf(node[1], l.after, topic) > syncLevelOf(node[0], l.before, topic)
	})
}

func syncLevelOf(node *config.Node, img *image.Image, topic string) syncLevel {
	entries := config.Entries(img, image.ResourceTopic, topic)
	switch cfg, _ := config.StoredTopic(node, entries); {
	case cfg.Durable():
		return syncsAll
	// Check the entries directly, because a controller may have no object store configured.
	case cfg.Compacted || config.EnablesTiering(entries):
		return syncsMarkers
	}
	return syncsNothing
}
