// Package stored says in words what coordinators write to __consumer_offsets and __transaction_state. The formats are Kafka's.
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
	groups       = "__consumer_offsets"
	transactions = "__transaction_state"
)

// Coordinators reports whether coordinators write to a topic.
func Coordinators(topic string) bool { return topic == groups || topic == transactions }

// Record says what a record is about, and what its value says, a line for each thing. about is empty for a record that nobody here can read; then there are no lines, either.
func Record(topic string, key, value []byte) (about string, lines []string) {
	if len(key) < 2 {
		return "", nil
	}
	kind := binary.BigEndian.Uint16(key) // the version of a key is the type of its record
	switch {
	case topic == transactions && kind == 0:
		return transaction(key, value)
	case topic == groups && kind <= 1:
		return offset(key, value)
	case topic == groups && kind == 2:
		return generation(key, value)
	case topic == groups:
		return consumerGroup(kind, key, value)
	}
	return "", nil
}

// at writes a time as the console does.
func at(ms int64) string {
	return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05.000")
}

func offset(key, value []byte) (about string, lines []string) {
	var k kmsg.OffsetCommitKey
	if k.ReadFrom(key) != nil {
		return "", nil
	}
	about = fmt.Sprintf("group %s, %s-%d", k.Group, k.Topic, k.Partition)
	var v kmsg.OffsetCommitValue
	if len(value) < 2 || v.ReadFrom(value) != nil {
		return about, nil
	}
	lines = []string{"offset " + strconv.FormatInt(v.Offset, 10), "committed " + at(v.CommitTimestamp)}
	if v.Version == 1 && v.ExpireTimestamp >= 0 {
		lines = append(lines, "expires "+at(v.ExpireTimestamp))
	}
	if v.Metadata != "" {
		lines = append(lines, "metadata "+strconv.Quote(v.Metadata))
	}
	return about, lines
}

func generation(key, value []byte) (about string, lines []string) {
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
		var has kmsg.ConsumerMemberAssignment
		if v.ProtocolType == "consumer" && has.ReadFrom(m.Assignment) == nil {
			line += ": " + assigned(has.Topics)
		}
		lines = append(lines, line)
	}
	return about, lines
}

// host is an address without the slash that Java writes before it.
func host(address string) string { return strings.TrimPrefix(address, "/") }

func assigned(topics []kmsg.ConsumerMemberAssignmentTopic) string {
	var out []string
	for _, t := range topics {
		out = append(out, places(t.Topic, t.Partitions))
	}
	if out == nil {
		return "no partitions"
	}
	return strings.Join(out, "; ")
}

// places lists partitions of a topic, as in orders 0, 1, 2.
func places(topic string, partitions []int32) string {
	out := topic
	for i, p := range partitions {
		if i > 0 {
			out += ","
		}
		out += " " + strconv.Itoa(int(p))
	}
	return out
}

func transaction(key, value []byte) (about string, lines []string) {
	var k kmsg.TxnMetadataKey
	if k.ReadFrom(key) != nil {
		return "", nil
	}
	about = "transactional id " + k.TransactionalID
	var v kmsg.TxnMetadataValue
	if len(value) < 2 || v.ReadFrom(value) != nil {
		return about, nil
	}
	lines = []string{v.State.String(), "changed " + at(v.LastUpdateTimestamp), fmt.Sprintf("producer %d, epoch %d", v.ProducerID, v.ProducerEpoch),
		"timeout " + (time.Duration(v.TimeoutMillis) * time.Millisecond).String()}
	if v.StartTimestamp > 0 {
		lines = append(lines, "started "+at(v.StartTimestamp))
	}
	for _, t := range v.Topics {
		lines = append(lines, places(t.Topic, t.Partitions))
	}
	return about, lines
}
