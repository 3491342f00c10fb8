package runtime

import (
	"context"
	"time"

	"odradek/disk/vfs/osfs"
	"odradek/internal/base/trouble"
)

// watchInodes counts the free inodes once per second until ctx ends, because a request must not wait for a disk.
func (n *Node) watchInodes(ctx context.Context) {
	for {
		var list []trouble.Inodes
		for _, d := range n.dirs {
			free, total, err := osfs.Inodes(d.path)
			freeBytes, _, spaceErr := osfs.Space(d.path) // d.fs reports no space while a write waits for an inode
			if err == nil && spaceErr == nil && total > 0 {
				list = append(list, trouble.Inodes{Node: int32(n.cfg.NodeID), Path: d.path, Free: free, Total: total,
					FreeBytes: freeBytes})
			}
		}
		n.health.inodes.Store(&list)
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
	}
}

// Inodes returns the latest count for each log directory whose file system limits its inodes.
func (n *Node) Inodes() []trouble.Inodes {
	if list := n.health.inodes.Load(); list != nil {
		return *list
	}
	return nil
}

func (n *Node) inodeTroubles() (list []trouble.Trouble) {
	for _, inodes := range n.Inodes() {
		if t, ok := inodes.Trouble(); ok {
			list = append(list, t)
		}
	}
	return list
}
