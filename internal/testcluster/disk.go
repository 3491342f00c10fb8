package testcluster

import (
	"os"

	"odradek/disk/vfs/osfs"
)

// The balancer places no replica on a disk that is over 85% full, and cluster health warns from 90%. The code in this
// file keeps tests independent of how full the machine's own disk is.

// emptyDisk is a log directory whose file system seems to consist of its free space.
type emptyDisk struct{ *osfs.FS }

func (d emptyDisk) Total() (int64, error) { return d.Free() }

// RoomyDir returns a directory for the data of node processes that the balancer will accept. That is dir, unless its
// file system is over 80% full and shared memory has space. Call remove when the nodes have stopped.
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
