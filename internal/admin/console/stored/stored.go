// Package stored decodes the records that coordinators write to __consumer_offsets and __transaction_state into text
// for the console. The formats are Kafka's. Start reading at Record.
package stored

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	groupsTopic       = "__consumer_offsets"
	transactionsTopic = "__transaction_state"
)

// Coordinators reports whether a topic is one of the internal topics to which coordinators write.
func Coordinators(topic string) bool { return topic == groupsTopic || topic == transactionsTopic }

// Record returns the subject of a record, taken from its key, and one line for each part of its value. If it cannot
// decode the key, about is empty and lines is nil.
func Record(topic string, key, value []byte) (about string, lines []string) {
	if len(key) < 2 {
		return "", nil
	}
	kind := binary.BigEndian.Uint16(key) // the key's version identifies the record type
	switch {
	case topic == transactionsTopic && kind == 0:
		return describeTransaction(key, value)
	case topic == groupsTopic && kind <= 1:
		return describeOffsetCommit(key, value)
	case topic == groupsTopic && kind == 2:
		return describeClassicGroup(key, value)
	case topic == groupsTopic:
		return describeConsumerGroup(kind, key, value)
	}
	return "", nil
}

// formatTime formats a timestamp as the console does.
func formatTime(ms int64) string {
	return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000")
}

func describeOffsetCommit(key, value []byte) (about string, lines []string) {
	var k kmsg.OffsetCommitKey
	if k.ReadFrom(key) != nil {
		return "", nil
	}
	about = fmt.Sprintf("group %s, %s-%d", k.Group, k.Topic, k.Partition)
	var v kmsg.OffsetCommitValue
	if len(value) < 2 || v.ReadFrom(value) != nil {
		return about, nil
	}
	lines = []string{"offset " + strconv.FormatInt(v.Offset, 10), "committed " + formatTime(v.CommitTimestamp)}
	if v.Version == 1 && v.ExpireTimestamp >= 0 {
		lines = append(lines, "expires "+formatTime(v.ExpireTimestamp))
	}
	if v.Metadata != "" {
		lines = append(lines, "metadata "+strconv.Quote(v.Metadata))
	}
	return about, lines
}

func describeClassicGroup(key, value []byte) (about string, lines []string) {
	var k kmsg.GroupMetadataKey
	if k.ReadFrom(key) != nil {
		return "", nil
	}
	about = "group " + k.Group
	var v kmsg.GroupMetadataValue
	if len(value) < 2 || v.ReadFrom(value) != nil {
		return about, nil
	}
	lines = []string{fmt.Sprintf("generation %d", v.Generation), strconv.Itoa(len(v.Members)) + " members"}
	if len(v.Members) == 1 {
		lines[1] = "1 member"
	}
	if v.Protocol != nil && *v.Protocol != "" {
		lines = append(lines, "assignor "+*v.Protocol)
	}
	for i := range v.Members {
		m := &v.Members[i]
		line := m.ClientID + " at " + host(m.ClientHost)
		var assignment kmsg.ConsumerMemberAssignment
		if v.ProtocolType == "consumer" && assignment.ReadFrom(m.Assignment) == nil {
			line += ": " + formatAssignment(assignment.Topics)
		}
		lines = append(lines, line)
	}
	return about, lines
}

// host removes the leading slash that Java adds to an address.
func host(address string) string { return strings.TrimPrefix(address, "/") }

func formatAssignment(topics []kmsg.ConsumerMemberAssignmentTopic) string {
	var out []string
	for _, t := range topics {
		out = append(out, formatPartitions(t.Topic, t.Partitions))
	}
	if out == nil {
		return "no partitions"
	}
	return strings.Join(out, "; ")
}

// formatPartitions formats partitions of a topic like "orders 0, 1, 2".
func formatPartitions(topic string, partitions []int32) string {
	out := topic
	for i, p := range partitions {
		if i > 0 {
			out += ","
		}
		out += " " + strconv.Itoa(int(p))
	}
	return out
}

func describeTransaction(key, value []byte) (about string, lines []string) {
	var k kmsg.TxnMetadataKey
	if k.ReadFrom(key) != nil {
		return "", nil
	}
	about = "transactional id " + k.TransactionalID
	var v kmsg.TxnMetadataValue
	if len(value) < 2 || v.ReadFrom(value) != nil {
		return about, nil
	}
	lines = []string{v.State.String(), "changed " + formatTime(v.LastUpdateTimestamp),
		fmt.Sprintf("producer %d, epoch %d", v.ProducerID, v.ProducerEpoch),
		"timeout " + (time.Duration(v.TimeoutMillis) * time.Millisecond).String()}
	if v.StartTimestamp > 0 {
		lines = append(lines, "started "+formatTime(v.StartTimestamp))
	}
	for _, t := range v.Topics {
		lines = append(lines, formatPartitions(t.Topic, t.Partitions))
	}
	return about, lines
}
