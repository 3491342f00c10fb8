package timeline

import (
	"fmt"
	"strconv"
	"strings"

	"odradek/core"
	"odradek/core/producer"
	"odradek/core/record"
	"odradek/core/stream"
)

// maxListed is the number of leader epochs and of producers that the state of a partition lists.
const maxListed = 8

// describeState describes a partition, a group or the metadata quorum. It returns nil if the node has nothing of that
// name.
func describeState(c *core.Core, name string) []string {
	if c == nil || c.Committed == nil {
		return nil
	}
	at := strings.LastIndexByte(name, '-')
	if number, err := strconv.ParseInt(name[at+1:], 10, 32); at > 0 && err == nil {
		if t, ok := c.Committed.Topic(name[:at]); ok {
			return describePartition(c, stream.ID{Topic: t.ID, Partition: int32(number)})
		}
		if id, err := record.ParseUUID(name[:at]); err == nil { // some reports have the topic's ID instead
			if _, ok := c.Committed.TopicByID(id); ok {
				return describePartition(c, stream.ID{Topic: id, Partition: int32(number)})
			}
		}
	}
	lines := c.ExplainGroup(name)
	if lines == nil && name == "quorum" || name == stream.MetadataName+"-0" {
		return describeQuorum(c.Quorum())
	}
	return lines
}

func describeQuorum(q core.QuorumState) []string {
	kind := "voter"
	if q.Observer {
		kind = "observer"
	}
	return []string{
		fmt.Sprintf("%s, %v in quorum epoch %d; leader: %s; vote: %s", kind, q.Role, q.Epoch, nodeOrNone(q.Leader),
			nodeOrNone(q.Voted)),
		fmt.Sprintf("metadata log end offset %d, high watermark %d, applied up to offset %d", q.LogEnd, q.HighWatermark,
			q.Applied)}
}

func describePartition(c *core.Core, id stream.ID) []string {
	lines := c.ExplainPartition(id)
	if lines == nil {
		return nil
	}
	var starts []string
	epochs := c.Epochs(id)
	for _, e := range epochs[max(0, len(epochs)-maxListed):] {
		starts = append(starts, fmt.Sprintf("%d from offset %d", e.Epoch, e.Start))
	}
	if len(starts) > 0 {
		lines = append(lines, "latest leader epochs: "+strings.Join(starts, ", "))
	}
	lines = append(lines, fmt.Sprintf("last stable offset %d", c.LastStable(id)))
	producers := c.Producers(id)
	if more := len(producers) - maxListed; more > 0 {
		lines, producers = append(lines, formatCount(more, "older producer")+" not shown"), producers[more:]
	}
	for i := range producers {
		lines = append(lines, describeProducer(&producers[i]))
	}
	return lines
}

func describeProducer(e *producer.Entry) string {
	text := fmt.Sprintf("producer %d in epoch %d", e.ID, e.Epoch)
	if e.Count > 0 {
		last := &e.Batches[e.Count-1]
		text += fmt.Sprintf(": last batch has sequences %d to %d at offset %d", last.FirstSequence, last.LastSequence,
			last.BaseOffset)
	}
	if e.Open {
		text += fmt.Sprintf("; its transaction is open from offset %d", e.TxnFirst)
	}
	return text
}
