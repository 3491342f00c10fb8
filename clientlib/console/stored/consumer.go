package stored

import (
	"fmt"
	"strings"

	"odradek/core/group/records"
)

// consumerGroup describes a record of a group that uses the consumer protocol (KIP-848).
func consumerGroup(kind uint16, key, value []byte) (about string, lines []string) {
	group, name, err := records.ParseKey(key)
	if err != nil {
		return "", nil
	}
	about = "group " + group
	switch kind {
	case records.TypeGroupMetadata:
		return about, epoch("group epoch %d", value)
	case records.TypeTargetMetadata:
		return about, epoch("target assignment epoch %d", value)
	case records.TypeCurrentAssignment:
		return about + ", member " + name, epoch("member epoch %d", value)
	case records.TypeTargetAssignment:
		return about + ", member " + name, target(value)
	case records.TypeMemberMetadata:
		return about + ", member " + name, subscriber(value)
	case records.TypeRegularExpression:
		return about + ", pattern " + name, nil
	}
	return "", nil
}

func epoch(format string, value []byte) []string {
	var e records.Epoch
	if records.Decode(value, &e) != nil {
		return nil
	}
	return []string{fmt.Sprintf(format, e)}
}

func target(value []byte) []string {
	var r records.TargetAssignment
	if records.Decode(value, &r) != nil {
		return nil
	}
	partitions := 0
	for _, t := range r.Topics {
		partitions += len(t.Partitions)
	}
	return []string{fmt.Sprintf("partitions assigned: %d", partitions)}
}

func subscriber(value []byte) []string {
	var r records.Subscriber
	if records.Decode(value, &r) != nil {
		return nil
	}
	lines := []string{r.ClientID + " at " + host(r.ClientHost)}
	if r.Topics != nil {
		lines = append(lines, "subscribes to "+strings.Join(r.Topics, ", "))
	}
	return lines
}
