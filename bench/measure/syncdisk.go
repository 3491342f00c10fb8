package measure

import (
	"os"

	"golang.org/x/sys/unix"
)

// SyncDisk returns when the file system of dir has written all its dirty pages to the disk.
func SyncDisk(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return os.NewSyscallError("syncfs", unix.Syncfs(int(f.Fd())))
}
