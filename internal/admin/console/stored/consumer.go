package stored

import (
	"fmt"
	"strings"

	"odradek/core/group/records"
)

// describeConsumerGroup describes a record of a group that uses the consumer protocol (KIP-848).
func describeConsumerGroup(kind uint16, key, value []byte) (about string, lines []string) {
	group, name, err := records.ParseKey(key)
	if err != nil {
		return "", nil
	}
	about = "group " + group
	switch kind {
	case records.TypeGroupMetadata:
		return about, describeEpoch("group epoch %d", value)
	case records.TypeTargetMetadata:
		return about, describeEpoch("target assignment epoch %d", value)
	case records.TypeCurrentAssignment:
		return about + ", member " + name, describeEpoch("member epoch %d", value)
	case records.TypeTargetAssignment:
		return about + ", member " + name, describeTargetAssignment(value)
	case records.TypeMemberMetadata:
		return about + ", member " + name, describeMember(value)
	case records.TypeRegularExpression:
		return about + ", pattern " + name, nil
	}
	return "", nil
}

func describeEpoch(format string, value []byte) []string {
	var e records.Epoch
	if records.Decode(value, &e) != nil {
		return nil
	}
	return []string{fmt.Sprintf(format, e)}
}

func describeTargetAssignment(value []byte) []string {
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

func describeMember(value []byte) []string {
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
