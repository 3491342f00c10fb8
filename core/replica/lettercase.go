package replica

import (
	"strings"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/stream"
)

// collides reports whether a new replica would share its directory with another one because the
// disk ignores letter case, and marks it as offline. A controller on such a disk rejects the topic,
// but one on another machine does not know this broker's disk.
func (l *Logs) collides(id stream.ID, t *image.Topic) bool {
	if !l.Config.IgnoreCase {
		return false
	}
	other := ""
	consider := func(of stream.ID, topic string) {
		if of.Partition == id.Partition && topic != t.Name && strings.EqualFold(topic, t.Name) {
			other = max(other, topic)
		}
	}
	for of, rep := range l.Replicas { // any order: the greatest name counts
		consider(of, rep.Topic)
	}
	for of, o := range l.Opened { // any order: the greatest name counts
		consider(of, o.Topic)
	}
	if other != "" && !l.offline[id] {
		l.SetOffline(id, true)
		l.Note(contract.NoteCaseCollision, env.Text("topic", t.Name), env.Number("partition", id.Partition),
			env.Text("other", other), env.Text("hint", "this broker's disk ignores letter case, so the replica stays "+
				"offline: delete one of the two topics, or reassign it to another broker"))
	}
	return other != ""
}
