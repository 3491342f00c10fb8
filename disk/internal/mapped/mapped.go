// Package mapped accesses memory that may be mapped from a file. If the kernel cannot read a page, or the file has
// become shorter, it raises SIGBUS, which ends the process. The functions of this package survive that in any
// goroutine (design record 113).
package mapped

import (
	"runtime/debug"

	"odradek/disk/internal/badblock"
)

// Read copies src to dst, which has the same length. If a page is unreadable, dst gets badblock.Filler instead.
func Read(dst, src []byte) {
	if !tryCopy(dst, src) {
		badblock.Fill(dst)
	}
}

// Clone returns a copy of src on the heap, as Read makes it.
func Clone(src []byte) []byte {
	dst := make([]byte, len(src))
	Read(dst, src)
	return dst
}

// Append is like append, but returns dst unchanged if a page of its spare capacity is inaccessible.
func Append(dst []byte, src ...byte) (result []byte) {
	result = dst
	defer endGuard(debug.SetPanicOnFault(true))
	return append(dst, src...)
}

func tryCopy(dst, src []byte) (copied bool) {
	defer endGuard(debug.SetPanicOnFault(true))
	copy(dst, src)
	return true
}

// endGuard restores the goroutine's setting, and recovers from a memory fault but from no other panic.
func endGuard(previous bool) {
	debug.SetPanicOnFault(previous)
	cause := recover()
	if _, isFault := cause.(interface{ Addr() uintptr }); cause != nil && !isFault {
		panic(cause)
	}
}
