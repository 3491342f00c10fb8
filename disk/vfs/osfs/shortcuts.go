//go:build linux && !portable

package osfs

import "golang.org/x/sys/unix"

// shortcuts are the methods other than fsync that are known to make data durable on a file system (design record 113).
// The zero value allows none of them.
//
// Asynchronous syncs need no entry, because the kernel runs the file system's fsync for them. Neither does direct I/O,
// which never counts as durable by itself.
type shortcuts struct {
	// syncedWrite means that an asynchronous direct write with RWF_DSYNC is durable when it completes. FUSE, for
	// example, only passes the flag to its server, which may ignore it.
	syncedWrite bool
	// syncfs means that syncfs writes every file and reports every failure. A layer over other file systems, such as
	// overlayfs or FUSE, may not learn of them.
	syncfs bool
	// syncfsFlushes means that syncfs always flushes the drive's cache. XFS skips the flush if its own log has nothing
	// new, as after a write to blocks that a file already has.
	syncfsFlushes bool
}

// shortcutsAt returns the shortcuts of the file system that holds path. An unknown file system has none.
func shortcutsAt(path string) shortcuts {
	var st unix.Statfs_t
	if unix.Statfs(path, &st) != nil {
		return shortcuts{}
	}
	switch uint32(st.Type) {
	case unix.EXT4_SUPER_MAGIC:
		return shortcuts{syncedWrite: true, syncfs: true, syncfsFlushes: true}
	case unix.XFS_SUPER_MAGIC:
		return shortcuts{syncedWrite: true, syncfs: true}
	case unix.BTRFS_SUPER_MAGIC:
		return shortcuts{syncfs: true}
	}
	return shortcuts{}
}
