package memory

import (
	"fmt"
	"slices"
)

// Backup is a copy of a directory tree at one point in time. The zero value is an empty directory.
type Backup struct{ root *node }

// Backup copies a directory as processes see it, like tar.
func (d *Disk) Backup(path string) (Backup, error) {
	n, err := d.root.find(path)
	if err != nil {
		return Backup{}, err
	}
	return Backup{n.clone(path, false, map[*node]*node{})}, nil
}

// Snapshot copies what is synced of a directory, like a snapshot of the block device.
func (d *Disk) Snapshot(path string) Backup {
	n := d.root.durable(path)
	if n == nil {
		return Backup{}
	}
	return Backup{n.clone(path, true, map[*node]*node{})}
}

// Restore durably replaces the contents of a directory with a backup. Call it after PowerLoss.
func (d *Disk) Restore(path string, b Backup) error {
	if err := d.Wipe(path); err != nil {
		return fmt.Errorf("cannot restore a backup: %w", err)
	}
	if b.root != nil {
		to, from := d.root.durable(path), b.root.clone(path, false, map[*node]*node{})
		to.names, to.stable = from.names, from.stable
	}
	return nil
}

// clone returns a fully synced copy of a tree. seen preserves hard links.
func (n *node) clone(path string, synced bool, seen map[*node]*node) *node {
	if c := seen[n]; c != nil {
		return c
	}
	data, names := n.data, n.names
	if synced {
		data, names = n.disk, n.stable
	}
	if !n.dir {
		seen[n] = &node{path: path, data: slices.Clone(data), disk: slices.Clone(data)}
		return seen[n]
	}
	c := newDir(path)
	if path != "" {
		path += "/"
	}
	for _, name := range sortedNames(names) { // a file with several names keeps the first as its path
		c.names[name] = names[name].clone(path+name, synced, seen)
		c.stable[name] = c.names[name]
	}
	return c
}
