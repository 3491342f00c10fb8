package tiercheck

import (
	"context"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/disk/object"
	"odradek/sim/mark"
	"odradek/sim/oracle"
)

// Orphan returns an object below topics/ that has no reason to stay, or "" (O4). An object may stay if the committed
// manifest needs it, if retained points may need it, or if it may have the only copy of a batch. The last reason also
// keeps the partition's unknown manifests and pages, without which a review could not adopt the object, and the later
// objects of a fenced history.
func (o *Objects) Orphan(backups bool) string {
	keep := map[string]bool{}
	for id, p := range o.pointers {
		list, _ := o.needed(id, p)
		for _, n := range list {
			keep[n.key] = n.To == 0 || n.To > p.LogStart
		}
		if backups {
			o.keepSuperseded(keep, id, p)
		}
	}
	unknown := slices.DeleteFunc(o.store.Keys(), func(key string) bool {
		return keep[key] || !strings.HasPrefix(key, o.Root().TopicsKey())
	})
	unique := map[stream.ID]bool{}
	for _, key := range unknown {
		if id, name, _ := o.Root().ParseKey(key); name.Kind == object.KindSegment {
			follows := unique[id] && name.Epoch < o.Image.TierPointer(id.Topic, id.Partition).Fence
			if !follows && !o.mayBeOnlyCopy(id, name, key) {
				return key
			}
			unique[id] = true
			o.run.Reach(mark.TierUnknownKept)
		}
	}
	for _, key := range unknown {
		if id, _, _ := o.Root().ParseKey(key); !unique[id] {
			return key
		}
	}
	return ""
}

// keepSuperseded adds what the chain of manifests has superseded, because retained points may need it.
func (o *Objects) keepSuperseded(keep map[string]bool, id stream.ID, p *tier.Pointer) {
	part := o.Root().Partition(id)
	for name := p.Manifest; name != (tier.Name{}); {
		key := part.Key(object.ManifestName(name))
		m, _, err := object.Fetch[object.Manifest](context.Background(), o.bucket, key)
		if err != nil {
			return
		}
		for _, pending := range m.Pending {
			keep[part.Key(pending)] = true
		}
		keep[key], name = true, m.Previous
	}
}

// mayBeOnlyCopy reports whether an unknown segment object is unreadable, or has a batch that is neither in an intact
// listed object nor in the committed log above the tier end. Batches below the log start offset count only in the
// leader epochs that a review has fenced, because those may belong to another history.
func (o *Objects) mayBeOnlyCopy(id stream.ID, name object.Name, key string) bool {
	p, l := o.Image.TierPointer(id.Topic, id.Partition), o.byID[id]
	switch t, exists := o.Image.TopicByID(id.Topic); {
	case !exists:
		return false
	case oracle.Compacts(o.Image, t.Name): // another history of a user's topic may not have been compacted
		return name.Epoch < p.Fence && !config.InternalTopic(t.Name)
	case o.removed[key]:
		return true
	}
	start := p.LogStart
	if l != nil && !p.Tiered { // the pointer of a backup follows the log start only with an upload
		start = max(start, l.Start)
	}
	list := slices.DeleteFunc(slices.Clone(o.batchesIn(o.store, key)), func(b batchID) bool {
		if b.next <= start {
			return name.Epoch >= p.Fence
		}
		return l != nil && b.base >= p.End && slices.ContainsFunc(l.batches, func(x *batch) bool {
			return o.idOf(id, &x.Batch) == b
		})
	})
	listed, _ := o.needed(id, &p)
	for _, n := range listed {
		if !o.removed[n.key] && n.To > p.LogStart {
			list = without(list, o.batchesIn(o.store, n.key))
		}
	}
	return len(list) > 0
}
