package memory

import (
	"slices"

	"odradek/disk/vfs"
)

// setName binds a name in a directory's map, or removes it if child is nil. It updates the sorted list of the map's
// names in place, unless that list is nil.
func setName(names map[string]*node, sorted *[]string, name string, child *node) {
	at, found := slices.BinarySearch(*sorted, name)
	if child == nil {
		if delete(names, name); found {
			*sorted = slices.Delete(*sorted, at, at+1)
		}
	} else if names[name] = child; !found && *sorted != nil {
		*sorted = slices.Insert(*sorted, at, name)
	}
}

// set binds or removes a name in the page cache.
func (n *node) set(name string, child *node) { setName(n.names, &n.listed, name, child) }

// setStable binds or removes a durable name.
func (n *node) setStable(name string, child *node) {
	if n.sortedAt == n.carried { // A caller of DurableNames may still hold the list.
		n.sorted = slices.Clone(n.sorted)
	}
	n.carried++
	setName(n.stable, &n.sorted, name, child)
}

// sortedNames returns the names in a directory's map. The result is never nil.
func sortedNames(names map[string]*node) []string {
	list := make([]string, 0, len(names))
	for name := range names { // any order: sorted below
		list = append(list, name)
	}
	slices.Sort(list)
	return list
}

// list returns a copy of a directory's sorted names in the page cache.
func (n *node) list() []string {
	if n.listed == nil {
		n.listed = sortedNames(n.names)
	}
	return slices.Clone(n.listed)
}

// missingError is vfs.ErrNotExist with a prefix. It is formatted on demand, because most callers only test for it.
type missingError string

func (e missingError) Error() string { return string(e) + ": " + vfs.ErrNotExist.Error() }

func (missingError) Unwrap() error { return vfs.ErrNotExist }
