package osfs

import (
	"unsafe"

	"golang.org/x/sys/windows"
)

func mapFile(fd uintptr, length int64) ([]byte, error) {
	section, err := windows.CreateFileMapping(windows.Handle(fd), nil, windows.PAGE_READWRITE, 0, 0, nil)
	if err != nil {
		return nil, err
	}
	defer windows.CloseHandle(section) // the mapped view holds its own reference
	at, err := windows.MapViewOfFile(section, windows.FILE_MAP_WRITE, 0, 0, uintptr(length))
	if err != nil {
		return nil, err
	}
	return unsafe.Slice((*byte)(unsafe.Add(nil, at)), length), nil
}

func unmapFile(p []byte) error { return windows.UnmapViewOfFile(uintptr(unsafe.Pointer(&p[0]))) }
