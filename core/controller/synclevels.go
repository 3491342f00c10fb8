package controller

import (
	"slices"

	"odradek/core/config"
	"odradek/core/image"
)

// syncLevel specifies what the replicas of a topic must sync before it counts as replicated.
type syncLevel int

const (
	syncsNothing syncLevel = iota
	syncsMarkers
	syncsAll
)

// hardeningKeys are the topic properties that can raise a syncLevel.
var hardeningKeys = []string{"flush.messages", "cleanup.policy", config.RemoteStorageKey}

// syncLevels compares the sync levels of topics in two images.
type syncLevels struct {
	before, after *image.Image
	defaults      [][2]*config.Node // the topic defaults of each kind of broker, before and after
}

// syncLevels uses the default of flush.messages that the brokers have registered, because the configuration of a
// dedicated controller may have another one.
func (s *State) syncLevels(before, after *image.Image) syncLevels {
	var kinds []bool
	for b := range before.Brokers() {
		flushes := s.Config.FlushesEach()
		for _, f := range b.Features {
			if f.Name == image.FlushesEach {
				flushes = f.Max > 0
			}
		}
		if !slices.Contains(kinds, flushes) {
			kinds = append(kinds, flushes)
		}
	}
	levels := syncLevels{before: before, after: after}
	for _, flushes := range kinds {
		node := s.Config.Peer(s.Config.NodeID, flushes)
		levels.defaults = append(levels.defaults, [2]*config.Node{node.At(before), node.At(after)})
	}
	return levels
}

// rise reports whether any broker must sync more of a topic than before.
func (l syncLevels) rise(topic string) bool {
	return slices.ContainsFunc(l.defaults, func(node [2]*config.Node) bool {
		return syncLevelOf(node[1], l.after, topic) > syncLevelOf(node[0], l.before, topic)
	})
}

func syncLevelOf(node *config.Node, img *image.Image, topic string) syncLevel {
	entries := config.Entries(img, image.ResourceTopic, topic)
	switch cfg, _ := config.StoredTopic(node, entries); {
	case cfg.Durable():
		return syncsAll
	case cfg.Compacted || config.EnablesTiering(entries): // a controller need not have an object store itself
		return syncsMarkers
	}
	return syncsNothing
}
