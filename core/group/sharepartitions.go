package group

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/group/records"
	"odradek/core/image"
	"odradek/core/record"
)

// sharePartitions tracks the partitions for which the share coordinators store state of a group. The group coordinator
// records each initialization or deletion here before it sends the request, so that a failover cannot leave untracked
// state behind. The methods return modified copies.
type sharePartitions struct {
	initializing []partitionID
	initialized  []partitionID // only these partitions are assigned to members
	deleting     []record.UUID
}

func storedSharePartitions(r *records.SharePartitions) sharePartitions {
	places := func(topics []records.ShareTopic) (list []partitionID) {
		for _, t := range topics {
			for _, partition := range t.Partitions {
				list = append(list, partitionID{t.ID, partition})
			}
		}
		return sortedPartitions(list)
	}
	p := sharePartitions{initializing: places(r.Initializing), initialized: places(r.Initialized)}
	for _, t := range r.Deleting {
		p.deleting = append(p.deleting, t.ID)
	}
	return p
}

// pair encodes the lists as a record. It omits deleted topics, because the share coordinators delete the state of those
// topics on their own.
func (p sharePartitions) pair(img *image.Image, group string) coordinator.Pair {
	var r records.SharePartitions
	add := func(list *[]records.ShareTopic, id record.UUID, partitions []int32) {
		if t, ok := img.TopicByID(id); ok {
			*list = append(*list, records.ShareTopic{ID: id, Name: t.Name, Partitions: partitions})
		}
	}
	for _, t := range byTopic(p.initializing) {
		add(&r.Initializing, t.id, t.partitions)
	}
	for _, t := range byTopic(p.initialized) {
		add(&r.Initialized, t.id, t.partitions)
	}
	for _, id := range p.deleting {
		add(&r.Deleting, id, nil)
	}
	return recordPair(records.TypeSharePartitions, &r, group)
}

// topics returns the topics of all three lists. The result can contain duplicates.
func (p sharePartitions) topics() []record.UUID {
	ids := slices.Clone(p.deleting)
	for _, t := range byTopic(unionPartitions(p.initialized, p.initializing)) {
		ids = append(ids, t.id)
	}
	return ids
}

// splitAdded divides uninitialized partitions into two sets. The set first holds the partitions that existed when the
// group first subscribed to their topic. The set added holds the partitions that were added later, which the group must
// read from offset 0.
//
// Callers do not put added partitions in the initializing list, so that a retry after a failover can distinguish the
// two sets. A deletion still finds their state, because their topic is already listed.
func (p sharePartitions) splitAdded(missing []partitionID) (first, added []partitionID) {
	for _, at := range missing {
		known := len(partitionsOfTopic(p.initialized, at.topic))+len(partitionsOfTopic(p.initializing, at.topic)) > 0
		if _, begun := slices.BinarySearchFunc(p.initializing, at, comparePartitions); known && !begun {
			added = append(added, at)
		} else {
			first = append(first, at)
		}
	}
	return first, added
}

func (p sharePartitions) beginInitializing(set []partitionID) sharePartitions {
	_, p.initializing = splitPartitions(unionPartitions(p.initializing, set), p.initialized)
	return p.endDeleting(set) // the initialization overwrites any state left by an unfinished deletion
}

func (p sharePartitions) endInitializing(set []partitionID) sharePartitions {
	p.initialized = unionPartitions(p.initialized, set)
	_, p.initializing = splitPartitions(p.initializing, set)
	return p
}

// beginDeleting moves topics to the deleting list. The set must contain all partitions of those topics.
func (p sharePartitions) beginDeleting(set []partitionID) sharePartitions {
	_, p.initializing = splitPartitions(p.initializing, set)
	_, p.initialized = splitPartitions(p.initialized, set)
	p = p.endDeleting(set)
	for _, t := range byTopic(set) {
		p.deleting = append(p.deleting, t.id)
	}
	return p
}

func (p sharePartitions) endDeleting(set []partitionID) sharePartitions {
	p.deleting = slices.DeleteFunc(slices.Clone(p.deleting), func(id record.UUID) bool {
		return len(partitionsOfTopic(set, id)) > 0
	})
	return p
}

// partitionsOfTopic returns the part of a set that belongs to a topic.
func partitionsOfTopic(set []partitionID, id record.UUID) []partitionID {
	from, _ := slices.BinarySearchFunc(set, partitionID{id, 0}, comparePartitions)
	to, _ := slices.BinarySearchFunc(set, partitionID{id, 1<<31 - 1}, comparePartitions)
	return set[from:to]
}

// allPartitions returns all partitions of the given topics. It skips topics that do not exist.
func allPartitions(img *image.Image, ids []record.UUID) (set []partitionID) {
	seen := map[record.UUID]bool{}
	for _, id := range ids {
		if t, ok := img.TopicByID(id); ok && !seen[id] {
			seen[id] = true
			for i := range t.Partitions {
				set = append(set, partitionID{id, int32(i)})
			}
		}
	}
	return sortedPartitions(set)
}

// dropDeletedTopics rewrites a share group's partition lists if they contain a deleted topic. This is only a cleanup,
// because the code that uses the lists skips such topics.
func dropDeletedTopics(in *coordinator.In, g *group, out *coordinator.Out) {
	for _, id := range g.share.topics() {
		if _, exists := in.Image.TopicByID(id); !exists && !g.share.unreadable {
			writeBatch(in, g.id, out, g.share.pair(in.Image, g.id))
			return
		}
	}
}
