package replica

import (
	"strings"

	"odradek/core/contract"
	"odradek/core/env"
	"odradek/core/image"
	"odradek/core/stream"
)

// collidesByCase reports whether a new replica would share its directory with another one because the disk ignores
// letter case. If so, it marks the replica as offline. A controller on such a disk rejects the topic, but a controller
// on another machine cannot detect the problem.
func (l *Logs) collidesByCase(id stream.ID, t *image.Topic) bool {
	if !l.Config.IgnoreCase {
		return false
	}
	other := ""
	consider := func(of stream.ID, topic string) {
		if of.Partition == id.Partition && topic != t.Name && strings.EqualFold(topic, t.Name) {
			other = max(other, topic)
		}
	}
	for of, rep := range l.Replicas { // any order: the greatest name is reported
		consider(of, rep.Topic)
	}
	for of, o := range l.Opened { // any order: the greatest name is reported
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
