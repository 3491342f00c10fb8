//go:build unix

package records

import (
	"runtime/debug"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/core/base/coder"
)

// The test encodes an assignment from read-only memory, in which a store panics.
func TestEncodingDoesNotStoreToAnAssignment(t *testing.T) {
	page, err := unix.Mmap(-1, 0, unix.Getpagesize(), unix.PROT_READ, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(page)
	debug.SetPanicOnFault(true)
	defer func() {
		if fault := recover(); fault != nil {
			t.Errorf("the writer stores to a field: %v", fault)
		}
	}()
	codeAssigned(new(coder.Format).Writer(nil), (*TopicPartitions)(unsafe.Pointer(&page[0])))
}
