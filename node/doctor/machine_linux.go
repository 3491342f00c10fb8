package doctor

import (
	"os"

	"golang.org/x/sys/unix"
)

// clock asks the kernel whether somebody keeps its clock right. Records and their retention go by
// it.
func clock() Finding {
	const unsynchronized = 0x40 // STA_UNSYNC
	var t unix.Timex            // asks for no change
	if _, err := unix.Adjtimex(&t); err != nil || t.Status&unsynchronized == 0 {
		return well("clock", "the system clock is synchronized")
	}
	return Finding{"clock", false, "the system clock is not synchronized, so records can get wrong timestamps and be " +
		"deleted too early or too late", "timedatectl set-ntp true"}
}

// fileSystems are those on which logs are not safe, or not quick.
var fileSystems = map[int64]string{0x6969: "NFS", 0xff534d42: "CIFS", 0x01021994: "tmpfs (data is lost at reboot)",
	0x794c7630: "overlay (data is lost when the container is removed)"}

// unfitFileSystem names the file system of a directory, if logs should not lie there.
func unfitFileSystem(dir string) (string, error) {
	var s unix.Statfs_t
	err := unix.Statfs(dir, &s)
	return fileSystems[int64(s.Type)], err
}

func nameless(dir string) (*os.File, error) {
	fd, err := unix.Open(dir, unix.O_TMPFILE|unix.O_WRONLY|unix.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), dir), nil
}

func syncData(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }
