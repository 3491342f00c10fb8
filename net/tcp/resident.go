package tcp

import "odradek/disk/vfs"

// readResident fills p from a pinned file if that needs no disk access, and reports whether it did.
func readResident(pinned vfs.File, p []byte, off int64) bool {
	file, stored := vfs.Stored(pinned, off, int64(len(p)))
	if stored > 0 && !readPageCache(file, p[:stored], off) {
		return false
	}
	tail := p[stored:]
	if len(tail) == 0 {
		return true
	}
	n, _ := pinned.ReadAt(tail, off+stored)
	return n == len(tail)
}

// resident reports whether a file range is in memory. It checks only both ends, because logs enter and leave the page
// cache in order.
func (it *item) resident() bool {
	var probe [1]byte
	file, stored := vfs.Stored(it.pin.File(), it.off, it.n)
	return stored == 0 || readPageCache(file, probe[:], it.off) && readPageCache(file, probe[:], it.off+stored-1)
}

// preferCopies marks the ranges that cost less to copy than to send with a system call and a packet of their own.
func preferCopies(items []item) {
	for i := range items {
		if it := &items[i]; it.n > 0 && it.n <= inlineCopyMax {
			it.copied = true
		}
	}
}
