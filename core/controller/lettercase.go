package controller

import (
	"strings"

	"odradek/core/errcode"
	"odradek/core/image"
)

// checkCase refuses a name that differs in letter case alone from that of a topic which is there,
// or which records are about to make. On macOS both would have the same folders.
func checkCase(img *image.Image, records []image.Record, name string) *Problem {
	var taken []string
	for t := range img.Topics() {
		taken = append(taken, t.Name)
	}
	for _, r := range records {
		if t, ok := r.(*image.TopicRecord); ok {
			taken = append(taken, t.Name)
		}
	}
	for _, other := range taken {
		if strings.EqualFold(other, name) {
			return problem(errcode.InvalidTopicException, "Topic '%s' collides with existing topic: %s. The node's "+
				"file system is case-insensitive: choose a different name", name, other)
		}
	}
	return nil
}
