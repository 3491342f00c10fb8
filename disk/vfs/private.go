package vfs

// PrivateMapper is a File that can be mapped so that a store never waits for the file system. A store to a shared
// Mapping does wait if the file system is frozen or its journal is stalled, and the Go runtime then stops all
// goroutines at its next garbage collection.
type PrivateMapper interface {
	// MapPrivate is like Map, but stores do not reach the file. It may return errors.ErrUnsupported.
	MapPrivate(length int64) (PrivateMapping, error)
}

// PrivateMapping is a copy-on-write mapping. A page that has been stored to takes memory, and no longer shows writes to
// the file.
type PrivateMapping interface {
	Mapping
	// Release frees the memory of the pages that end at or before a position. The last page ends with the mapping. The
	// file must have the same bytes, so concurrent readers see no change.
	Release(before int64)
}
