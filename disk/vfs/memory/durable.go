package memory

import "strings"

// DurableNames returns the names that a directory would have after a power loss that kept nothing pending, sorted; for oracles. ok is false if the
// directory itself would not be there. The names must not be changed.
func (d *Disk) DurableNames(path string) (names []string, ok bool) {
	n := d.root.durable(path)
	if n == nil || !n.dir {
		return nil, false
	}
	if n.sorted == nil {
		n.sorted = sortedNames(n.stable)
	}
	n.sortedAt = n.carried
	return n.sorted, true
}

// DurableData returns what the platter has of a file, under the name it has there; for oracles. The bytes must not be changed.
func (d *Disk) DurableData(path string) (data []byte, ok bool) {
	n := d.root.durable(path)
	if n == nil || n.dir {
		return nil, false
	}
	return n.disk, true
}

// Stamp tells states of the platter apart: while a file or a directory has the same one, DurableData or DurableNames say the same of it.
type Stamp struct {
	node    *node
	carried int
}

// DurableStamp returns the stamp of what a path names on the platter; the zero Stamp if that is nothing.
func (d *Disk) DurableStamp(path string) Stamp {
	n := d.root.durable(path)
	if n == nil {
		return Stamp{}
	}
	return Stamp{n, n.carried}
}

func (n *node) durable(path string) *node {
	at := n
	for path != "" && at != nil {
		end := strings.IndexByte(path, '/')
		if end < 0 {
			return at.stable[path]
		}
		at, path = at.stable[path[:end]], path[end+1:]
	}
	return at
}
