package writepath

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Positions in struct seccomp_data. Those of the arguments are their lower halves on a little-endian CPU.
const (
	syscallNumber  = 0
	secondArgument = 24
	thirdArgument  = 32
)

// condition compares a word of struct seccomp_data with a value. test is BPF_JEQ or BPF_JSET.
type condition struct {
	position uint32
	test     uint16
	value    uint32
}

func disableAIO() error {
	return reject(unix.ENOSYS, [4]uintptr{unix.SYS_IO_SETUP},
		condition{syscallNumber, unix.BPF_JEQ, unix.SYS_IO_SETUP})
}

func disableDirectIO() error {
	return reject(unix.EINVAL, [4]uintptr{unix.SYS_FCNTL, ^uintptr(0), unix.F_SETFL, unix.O_DIRECT},
		condition{syscallNumber, unix.BPF_JEQ, unix.SYS_FCNTL}, condition{secondArgument, unix.BPF_JEQ, unix.F_SETFL},
		condition{thirdArgument, unix.BPF_JSET, unix.O_DIRECT})
}

func disableHugePages() error { return unix.Prctl(unix.PR_SET_THP_DISABLE, 1, 0, 0, 0) }

// reject installs a seccomp filter for the calling thread. System calls that meet all conditions then fail with errno.
// To verify the filter, reject makes the invalid system call probe, which must now fail with errno.
func reject(errno unix.Errno, probe [4]uintptr, conditions ...condition) error {
	var filter []unix.SockFilter
	for i, c := range conditions {
		toAllow := uint8(2*(len(conditions)-i) - 1)
		filter = append(filter, unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: c.position},
			unix.SockFilter{Code: unix.BPF_JMP | c.test | unix.BPF_K, K: c.value, Jf: toAllow})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(errno)},
		unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, e := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER,
		uintptr(unsafe.Pointer(&program))); e != 0 {
		return e
	}
	if _, _, e := unix.Syscall(probe[0], probe[1], probe[2], probe[3]); e != errno {
		return fmt.Errorf("the seccomp filter has no effect: the probe returned %v, want %v", e, errno)
	}
	return nil
}
