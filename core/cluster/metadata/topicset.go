package metadata

import (
	"odradek/core/image"
	"odradek/core/record"
)

// topicSet lists each topic once, in the order of first mention. A batch can name 10,000 topics, so
// add does not search the list.
type topicSet struct {
	ids  []record.UUID
	seen map[record.UUID]bool
}

func (s *topicSet) add(id record.UUID) {
	if s.seen[id] {
		return
	}
	if s.seen == nil {
		s.seen = map[record.UUID]bool{}
	}
	s.seen[id], s.ids = true, append(s.ids, id)
}

// addNamed adds the topic of that name, or all topics if the name is empty.
func (s *topicSet) addNamed(img *image.Image, name string) {
	if name == "" {
		for t := range img.Topics() {
			s.add(t.ID)
		}
	} else if t, ok := img.Topic(name); ok {
		s.add(t.ID)
	}
}
