package runtime

import "odradek/core/stream"

// countShared counts the records of a ShareFetch response as outgoing bytes.
func (n *Node) countShared(records [][]stream.Extent) {
	for _, extents := range records {
		if len(extents) == 0 {
			continue
		}
		if topic, ok := n.Image().TopicByID(extents[0].Stream.Topic); ok {
			n.countPartition(topic.Name, Traffic{BytesOut: stream.SizeOf(extents)})
		}
	}
}
