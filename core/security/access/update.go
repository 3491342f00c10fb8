package access

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/record"
)

// Updated returns the rules of img, given that r has the rules of old. It indexes only the resources whose ACLs have
// changed, and shares the entries of the others with r.
func (r *Rules) Updated(old, img *image.Image) *Rules {
	if old.SameACLs(img) {
		return r
	}
	next := &Rules{settings: r.settings, loaded: r.loaded, literal: maps.Clone(r.literal),
		prefixed: maps.Clone(r.prefixed), lengths: maps.Clone(r.lengths), byGroup: maps.Clone(r.byGroup),
		members: maps.Clone(r.members)}
	var kept []*image.AccessControlEntryRecord
	removed := map[record.UUID]bool{}
	for _, a := range old.ACLsNotIn(img) {
		removed[a.ID] = true
		if user, group, ok := Membership(a); ok {
			next.removeMember(Principal{"User", user}, group)
		}
		kept = next.take(patternOf(a), kept)
	}
	added := img.ACLsNotIn(old)
	for _, a := range added {
		kept = next.take(patternOf(a), kept)
	}
	kept = slices.DeleteFunc(kept, func(a *image.AccessControlEntryRecord) bool { return removed[a.ID] })
	added = append(added, kept...)
	image.SortACLs(added)
	for _, a := range added {
		next.index(a)
	}
	return next
}

func patternOf(a *image.AccessControlEntryRecord) pattern {
	return pattern{resource{kmsg.ACLResourceType(a.ResourceType), a.ResourceName},
		kmsg.ACLResourcePatternType(a.PatternType) == kmsg.ACLResourcePatternTypePrefixed}
}

// take removes a pattern, and appends its ACLs to list. The length of a prefix stays listed, which costs one lookup.
func (r *Rules) take(p pattern, list []*image.AccessControlEntryRecord) []*image.AccessControlEntryRecord {
	for _, e := range r.table(p)[p.resource] {
		list = append(list, e.acl)
	}
	if g := r.byGroup[p]; g != nil {
		for _, entries := range g.byName { // any order: the caller sorts the list
			for _, e := range entries {
				list = append(list, e.acl)
			}
		}
	}
	delete(r.table(p), p.resource)
	delete(r.byGroup, p)
	return list
}

func (r *Rules) removeMember(user Principal, group string) {
	groups := r.members[user]
	i := slices.Index(groups, group)
	r.members[user] = slices.Concat(groups[:i], groups[i+1:])
	if len(groups) == 1 {
		delete(r.members, user)
	}
}

// Cache holds the rules of the last image that was asked for. The zero value is empty.
type Cache struct {
	rules *Rules
	of    *image.Image
}

// Rules returns the rules of an image, or nil if authorization is disabled.
func (c *Cache) Rules(n *config.Node, img *image.Image) *Rules {
	if !n.Authorizer && SettingsAt(n, img) == nil {
		return nil
	}
	if c.rules == nil {
		c.rules, c.of = NewRules(SettingsAt(n, img), img, true), img
	}
	c.rules, c.of = c.rules.Updated(c.of, img), img
	return c.rules
}
