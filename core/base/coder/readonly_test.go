//go:build unix

package coder

import (
	"errors"
	"runtime/debug"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/core/record"
)

type everyField struct {
	flag  bool
	i8    int8
	i16   int16
	u16   uint16
	i32   int32
	u32   uint32
	i64   int64
	u64   uint64
	id    record.UUID
	text  string
	null  *string
	bytes []byte
	nodes []record.NodeID
	ids   []record.UUID
	texts []string
}

// Several goroutines encode and read the records of one metadata image. The test encodes each type of field from
// read-only memory, in which a store panics.
func TestWriterDoesNotStoreToFields(t *testing.T) {
	page, err := unix.Mmap(-1, 0, unix.Getpagesize(), unix.PROT_READ, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(page)
	v := (*everyField)(unsafe.Pointer(&page[0]))
	c := (&Format{Malformed: errors.New("malformed")}).Writer(nil)
	for name, encode := range map[string]func(){
		"Bool":        func() { c.Bool(&v.flag) },
		"Int8":        func() { c.Int8(&v.i8) },
		"Int16":       func() { c.Int16(&v.i16) },
		"Uint16":      func() { c.Uint16(&v.u16) },
		"Int32":       func() { Int32(c, &v.i32) },
		"Uvarint":     func() { c.Uvarint(&v.u32) },
		"Int64":       func() { Int64(c, &v.i64) },
		"Uint64":      func() { c.Uint64(&v.u64) },
		"UUID":        func() { c.UUID(&v.id) },
		"String":      func() { c.String(&v.text) },
		"KeyString":   func() { c.KeyString(&v.text) },
		"NullString":  func() { c.NullString(&v.null) },
		"NullStruct":  func() { NullStruct(c, &v.null, func(s *string, c *Coder) { c.String(s) }) },
		"Bytes":       func() { c.Bytes(&v.bytes) },
		"SharedBytes": func() { c.SharedBytes(&v.bytes) },
		"Array":       func() { c.Strings(&v.texts) },
		"OptNodes":    func() { c.OptNodes(&v.nodes) },
		"OptUUIDs":    func() { c.OptUUIDs(&v.ids) },
	} {
		t.Run(name, func(t *testing.T) {
			debug.SetPanicOnFault(true)
			defer func() {
				if fault := recover(); fault != nil {
					t.Errorf("the writer stores to the field: %v", fault)
				}
			}()
			encode()
		})
	}
}
