package image

import (
	"bytes"
	"slices"
)

type aclList = []pair[uuidKey, *AccessControlEntryRecord]

// SortACLs sorts entries by ID, which is the order of Image.ACLs.
func SortACLs(list []*AccessControlEntryRecord) {
	slices.SortFunc(list, func(a, b *AccessControlEntryRecord) int { return bytes.Compare(a.ID[:], b.ID[:]) })
}

// SelectACLs returns the entries that match, sorted by ID. Unlike ACLs, it neither copies nor sorts the others.
func (img *Image) SelectACLs(match func(*AccessControlEntryRecord) bool) (found []*AccessControlEntryRecord) {
	for _, list := range img.aclLists() {
		for _, p := range list {
			if match(p.value) {
				found = append(found, p.value)
			}
		}
	}
	SortACLs(found)
	return found
}

// ExistingACLs returns the set of those entries that the image has under any ID. The entries must have no ID.
func (img *Image) ExistingACLs(entries []AccessControlEntryRecord) map[AccessControlEntryRecord]bool {
	names, existing := map[string]bool{}, map[AccessControlEntryRecord]bool{}
	for _, a := range entries {
		names[a.ResourceName], existing[a] = true, false
	}
	for _, a := range img.SelectACLs(func(a *AccessControlEntryRecord) bool { return names[a.ResourceName] }) {
		key := *a
		clear(key.ID[:])
		if _, asked := existing[key]; asked {
			existing[key] = true
		}
	}
	return existing
}

// ACLsNotIn returns the entries that another image lacks. If one image derives from the other, the cost follows the
// size of the change.
func (img *Image) ACLsNotIn(other *Image) (found []*AccessControlEntryRecord) {
	theirs := other.aclLists()
	for i, list := range img.aclLists() {
		if len(list) == 0 || i < len(theirs) && len(list) == len(theirs[i]) && &list[0] == &theirs[i][0] {
			continue
		}
		for _, p := range list {
			if a, ok := lookup(&other.acls, p.key); !ok || a != p.value && *a != *p.value {
				found = append(found, p.value)
			}
		}
	}
	return found
}

func (img *Image) aclLists() []aclList {
	if img.acls.top == nil {
		return []aclList{img.acls.few}
	}
	return img.acls.top[:]
}
