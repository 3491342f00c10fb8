package precondition

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/image"
	"odradek/core/record"
)

// proposal returns a request of the leader of a.b-0.
func proposal(partitionEpoch int32, isr ...record.NodeID) *kmsg.AlterPartitionRequest {
	p := kmsg.AlterPartitionRequestTopicPartition{PartitionEpoch: partitionEpoch}
	for _, id := range isr {
		p.NewEpochISR = append(p.NewEpochISR,
			kmsg.AlterPartitionRequestTopicPartitionNewEpochISR{BrokerID: int32(id), BrokerEpoch: int64(id)})
	}
	return &kmsg.AlterPartitionRequest{BrokerID: 1, BrokerEpoch: 1, Topics: []kmsg.AlterPartitionRequestTopic{
		{TopicID: topicID, Partitions: []kmsg.AlterPartitionRequestTopicPartition{p}}}}
}

func TestOutdatedProposals(t *testing.T) {
	earlierLeader, earlierFollower := proposal(0, 1, 2, 3), proposal(0, 1, 2, 3)
	earlierLeader.BrokerEpoch--
	earlierFollower.Topics[0].Partitions[0].NewEpochISR[2].BrokerEpoch--
	for i, req := range []kmsg.Request{proposal(-1, 1, 2, 3), proposal(0, 1, 2), earlierLeader, earlierFollower} {
		err := (&Checker{latest: cluster(t), request: req}).check(records{change(same, nodes{1, 2, 3}, nil)}, 100)
		if err == nil || !strings.Contains(err.Error(), "replica 3 enters Isr") {
			t.Errorf("proposal %d: got %v, want a rejection of replica 3", i, err)
		}
	}
}

// Each field that names replicas needs a rule for both directions, which rejects a change without any cause.
func TestEveryRoleHasRules(t *testing.T) {
	img := cluster(t)
	topic, _ := img.TopicByID(topicID)
	for _, field := range reflect.VisibleFields(reflect.TypeFor[image.Partition]()) {
		if field.Type != reflect.TypeFor[nodes]() && field.Type != reflect.TypeFor[record.NodeID]() {
			continue
		}
		if !slices.ContainsFunc(roles, func(r role) bool { return r.field == field.Name }) {
			t.Errorf("the field %s of a partition needs a row in roles", field.Name)
			continue
		}
		for _, verb := range []string{"enters", "leaves"} {
			was, is := uncausedChange(field.Name, verb)
			d := &decision{start: img, end: img}
			if d.requireRoles(topic, 0, &was, &is); !strings.Contains(d.broken, verb+" "+field.Name) {
				t.Errorf("no rule rejects that a replica %s %s without a cause: got %q", verb, field.Name, d.broken)
			}
		}
	}
}

func uncausedChange(field, verb string) (was, is image.Partition) {
	was = image.Partition{Replicas: nodes{1, 2, 4}, Isr: nodes{1}, Leader: 1}
	id := record.NodeID(2)
	switch field {
	case "Leader":
		is = was
		is.Leader = map[string]record.NodeID{"enters": 4, "leaves": 2}[verb] // broker 4 is fenced
		return was, is
	case "Replicas":
		id = 3
	case "Unflushed":
		id = 1
	case "LastKnownElr":
		was.Leader, was.Isr, was.Elr = record.NoNode, nil, nodes{1}
	}
	is = was
	list := reflect.ValueOf(&is).Elem().FieldByName(field)
	list.Set(reflect.Append(list, reflect.ValueOf(id)))
	if verb == "leaves" {
		return is, was
	}
	return was, is
}
