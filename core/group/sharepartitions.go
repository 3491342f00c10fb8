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
	initializing []place
	initialized  []place // only these partitions are assigned to members
	deleting     []record.UUID
}

func storedSharePartitions(r *records.SharePartitions) sharePartitions {
	places := func(topics []records.ShareTopic) (list []place) {
		for _, t := range topics {
			for _, partition := range t.Partitions {
				list = append(list, place{t.ID, partition})
			}
		}
		return sortedPlaces(list)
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
	for _, t := range byTopic(joinPlaces(p.initialized, p.initializing)) {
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
func (p sharePartitions) splitAdded(missing []place) (first, added []place) {
	for _, at := range missing {
		known := len(placesOfTopic(p.initialized, at.topic))+len(placesOfTopic(p.initializing, at.topic)) > 0
		if _, begun := slices.BinarySearchFunc(p.initializing, at, comparePlaces); known && !begun {
			added = append(added, at)
		} else {
			first = append(first, at)
		}
	}
	return first, added
}

func (p sharePartitions) beginInitializing(set []place) sharePartitions {
	_, p.initializing = splitPlaces(joinPlaces(p.initializing, set), p.initialized)
	return p.endDeleting(set) // the initialization overwrites any state left by an unfinished deletion
}

func (p sharePartitions) endInitializing(set []place) sharePartitions {
	p.initialized = joinPlaces(p.initialized, set)
	_, p.initializing = splitPlaces(p.initializing, set)
	return p
}

// beginDeleting moves topics to the deleting list. The set must contain all partitions of those topics.
func (p sharePartitions) beginDeleting(set []place) sharePartitions {
	_, p.initializing = splitPlaces(p.initializing, set)
	_, p.initialized = splitPlaces(p.initialized, set)
	p = p.endDeleting(set)
	for _, t := range byTopic(set) {
		p.deleting = append(p.deleting, t.id)
	}
	return p
}

func (p sharePartitions) endDeleting(set []place) sharePartitions {
	p.deleting = slices.DeleteFunc(slices.Clone(p.deleting), func(id record.UUID) bool {
		return len(placesOfTopic(set, id)) > 0
	})
	return p
}

// placesOfTopic returns the part of a set that belongs to a topic.
func placesOfTopic(set []place, id record.UUID) []place {
	from, _ := slices.BinarySearchFunc(set, place{id, 0}, comparePlaces)
	to, _ := slices.BinarySearchFunc(set, place{id, 1<<31 - 1}, comparePlaces)
	return set[from:to]
}

// allPlaces returns all partitions of the given topics. It skips topics that do not exist.
func allPlaces(img *image.Image, ids []record.UUID) (set []place) {
	seen := map[record.UUID]bool{}
	for _, id := range ids {
		if t, ok := img.TopicByID(id); ok && !seen[id] {
			seen[id] = true
			for i := range t.Partitions {
				set = append(set, place{id, int32(i)})
			}
		}
	}
	return sortedPlaces(set)
}

// dropDeletedTopics rewrites a share group's partition lists if they contain a deleted topic. This is only a cleanup,
// because the code that uses the lists skips such topics.
func dropDeletedTopics(in *coordinator.In, g *group, out *coordinator.Out) {
	for _, id := range g.shared.topics() {
		if _, exists := in.Image.TopicByID(id); !exists && !g.shared.unreadable {
			writeBatch(in, g.id, out, g.shared.pair(in.Image, g.id))
			return
		}
	}
}
