package testcluster

import (
	"os"

	"odradek/disk/vfs/osfs"
)

// The balancer places no replica on a disk that is over 85% full, and cluster health warns from 90%. The code in this
// file keeps tests independent of how full the machine's own disk is.

// emptyDisk wraps a log directory, and reports its free space as the size of its file system, so that the disk appears
// empty.
type emptyDisk struct{ *osfs.FS }

func (d emptyDisk) Total() (int64, error) { return d.Free() }

// RoomyDir returns a data directory with enough free space for the balancer to accept it. It returns dir, unless that
// file system is over 80% full and shared memory has space. Call remove after the nodes have stopped.
func RoomyDir(dir string) (roomy string, remove func()) {
	const sharedMemory, leastFree = "/dev/shm", 2 << 30
	hasRoom := func(dir string) bool {
		free, total, err := osfs.Space(dir)
		return err == nil && free >= leastFree && free > total/5
	}
	if !hasRoom(dir) && hasRoom(sharedMemory) {
		if roomy, err := os.MkdirTemp(sharedMemory, "odradek-"); err == nil {
			return roomy, func() { _ = os.RemoveAll(roomy) }
		}
	}
	return dir, func() {}
}
