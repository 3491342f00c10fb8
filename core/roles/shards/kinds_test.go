package shards

import (
	"slices"
	"testing"

	"odradek/core/config"
	"odradek/core/contract"
)

func TestEveryKindIsComplete(t *testing.T) {
	for i, k := range kinds {
		kind, c := config.CoordinatorKind(i), config.Coordinators[i]
		if c.Topic == "" || c.PartitionsKey == "" || c.ReplicasKey == "" || c.Size == nil || c.TopicConfigs == nil {
			t.Errorf("row %d of config.Coordinators is incomplete", i)
		}
		byType, _ := config.CoordinatorOfKeyType(c.KeyType)
		if byTopic, _ := config.CoordinatorOfTopic(c.Topic); byType != kind || byTopic != kind {
			t.Errorf("%s shares its key type or its topic with another kind", c.Topic)
		}
		if k == nil {
			t.Errorf("%s has no row in kinds", c.Topic)
			continue
		}
		if k.newMachine == nil || k.example == nil || k.diskFloor == 0 ||
			slices.Contains([]string{k.ownerLogKey, k.waiting, k.lost, k.unserved, k.noService}, "") ||
			slices.Contains([]contract.NoteKind{k.damaged, k.unreadable, k.notCreated}, *new(contract.NoteKind)) {
			t.Errorf("the kind of %s lacks a required field", c.Topic)
		}
	}
}
