package cluster

import (
	"slices"
	"strconv"

	"odradek/core/config"
	"odradek/core/image"
)

// configCache holds a process's configuration under one metadata image.
type configCache struct {
	image *image.Image
	node  *config.Node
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
