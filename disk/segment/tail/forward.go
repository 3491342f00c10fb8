package tail

import (
	"errors"

	"odradek/disk/vfs"
)

// This file has the methods that do not involve the tail's memory, including the optional ones of package vfs.

// Hold returns no descriptor, because the kernel does not have the tail. Use Stored to get the underlying file.
func (f *File) Hold() (uintptr, bool) { return 0, false }

// Drop is never needed, because Hold fails.
func (f *File) Drop() {}

// Map is not supported, because a mapping would not show the tail.
func (f *File) Map(int64) (vfs.Mapping, error) { return nil, errors.ErrUnsupported }

// Displaced implements vfs.Tracked. It does not expect the underlying file to have the tail.
func (f *File) Displaced(size int64) bool {
	tracked, ok := f.under().(vfs.Tracked)
	_, stored := f.Stored(0, size)
	return ok && tracked.Displaced(stored)
}

// Reconcile implements vfs.Reconciler.
func (f *File) Reconcile(from int64) (vfs.Reconciled, error) { return vfs.Reconcile(f.under(), from) }

// Modified implements vfs.Dated. It returns 0 if the underlying file has no such time.
func (f *File) Modified() (int64, error) {
	if dated, ok := f.under().(vfs.Dated); ok {
		return dated.Modified()
	}
	return 0, nil
}

// Links implements vfs.Linked.
func (f *File) Links() (int, error) {
	if linked, ok := f.under().(vfs.Linked); ok {
		return linked.Links()
	}
	return 0, errors.ErrUnsupported
}

// Allocate implements vfs.Allocator.
func (f *File) Allocate(at, length int64) error {
	if allocator, ok := f.under().(vfs.Allocator); ok {
		return allocator.Allocate(at, length)
	}
	return errors.ErrUnsupported
}

// Flush implements vfs.Flusher.
func (f *File) Flush(at, length int64) error {
	if flusher, ok := f.under().(vfs.Flusher); ok {
		return flusher.Flush(at, length)
	}
	return nil
}

// Hasten implements vfs.Hastener.
func (f *File) Hasten(at, length int64) {
	if hastener, ok := f.under().(vfs.Hastener); ok {
		hastener.Hasten(at, length)
	}
}
