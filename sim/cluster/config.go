package cluster

import (
	"slices"
	"strconv"

	"odradek/core/config"
	"odradek/core/image"
)

// configCache holds a process's configuration under one metadata image.
type configCache struct {
	image  *image.Image
	node   *config.Node
	topics map[string]*topicConfig
}

// topicConfig is a topic's configuration, with the input from which it was parsed.
type topicConfig struct {
	config.Topic
	node    *config.Node
	entries []image.ConfigEntry
}

// configAt returns the process's configuration with the dynamic settings of a metadata image. It parses them again only
// if they have changed. It compares them itself as well, so that a bug in Node.At cannot hide a change.
func (p *process) configAt(img *image.Image) *config.Node {
	c := &p.config
	same := func(broker string) bool {
		return slices.Equal(c.image.Config(image.ResourceBroker, broker), img.Config(image.ResourceBroker, broker))
	}
	if c.image != img && (c.node == nil || !same("") || !same(strconv.Itoa(int(c.node.NodeID))) ||
		c.node.At(img) != c.node) {
		c.node = p.View.Config.At(img)
	}
	c.image = img
	return c.node
}

// topicAt returns a topic's configuration under a metadata image. It parses it again only if the input has changed.
func (p *process) topicAt(img *image.Image, name string) *config.Topic {
	node, entries, t := p.configAt(img), img.Config(image.ResourceTopic, name), p.config.topics[name]
	if t == nil || t.node != node || !slices.Equal(t.entries, entries) {
		t = &topicConfig{node: node, entries: slices.Clone(entries)}
		t.Topic, _ = config.StoredTopic(node, config.Entries(img, image.ResourceTopic, name))
		p.config.topics[name] = t
	}
	return &t.Topic
}
