package controller

import (
	"strings"

	"odradek/core/errcode"
	"odradek/core/image"
)

// checkCase rejects a name that differs only in case from an existing topic, or from one that records is about to
// create. On a case-insensitive file system, as on macOS, both would share the same directories.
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
