package group

import (
	"slices"

	"odradek/core/coordinator"
	"odradek/core/group/records"
	"odradek/core/image"
	"odradek/core/record"
)

// sharePartitions tracks for which partitions the share coordinators have state of a group. The group coordinator
// stores its intent here before it sends them a request, so that a failover cannot leave state behind unnoticed.
// Methods return modified copies.
type sharePartitions struct {
	initializing []place
	initialized  []place // only these are assigned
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

// pair encodes the lists without the topics that no longer exist. Share coordinators delete their state unasked.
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

// topics returns the topics of all three lists. It can repeat some.
func (p sharePartitions) topics() []record.UUID {
	ids := slices.Clone(p.deleting)
	for _, t := range byTopic(joinPlaces(p.initialized, p.initializing)) {
		ids = append(ids, t.id)
	}
	return ids
}

// splitAdded separates uninitialized partitions into those of the group's first subscription to their topic, and the
// others, which the group must read from offset 0. Callers leave the others out of the initializing list, so that a
// retry after a failover distinguishes them too. Their topic is listed already, which is all that a deletion needs.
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
	return p.endDeleting(set) // the initialization replaces whatever an unfinished deletion has left
}

func (p sharePartitions) endInitializing(set []place) sharePartitions {
	p.initialized = joinPlaces(p.initialized, set)
	_, p.initializing = splitPlaces(p.initializing, set)
	return p
}

// beginDeleting takes all partitions of some topics.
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

// allPlaces returns every partition of those topics that exist.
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

// dropDeletedTopics rewrites a share group's lists if they name a deleted topic. Readers skip such topics anyway.
func dropDeletedTopics(in *coordinator.In, g *group, out *coordinator.Out) {
	for _, id := range g.shared.topics() {
		if _, exists := in.Image.TopicByID(id); !exists && !g.shared.unreadable {
			writeBatch(in, g.id, out, g.shared.pair(in.Image, g.id))
			return
		}
	}
}
