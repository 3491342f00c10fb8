// Package object defines the interface to an object store, and the formats of the objects that tiered storage and
// backup keep there. See design record 71. Start reading at Store.
package object

import (
	"context"
	"errors"
	"io"
)

// ErrNotFound is returned, possibly wrapped, for an object that does not exist. A missing bucket or directory is a
// different error, so that a wrong URL is never taken for lost data.
var ErrNotFound = errors.New("the object does not exist")

// ErrExists is returned, possibly wrapped, by Create for an object that exists.
var ErrExists = errors.New("the object already exists")

// ErrNoDirectory matches the error of a file:// store whose directory has not been created yet, or is not mounted.
var ErrNoDirectory = errors.New("the store's directory does not exist")

// Creator is a Store that supports conditional creation.
type Creator interface {
	Store
	// Create is like Put, but returns ErrExists instead of replacing an object. At most one of several concurrent calls
	// succeeds. Some S3-compatible services ignore the condition, so test it before you rely on it.
	Create(ctx context.Context, key string, body io.ReaderAt, size int64) error
}

// Info describes a stored object.
type Info struct {
	Key  string
	Size int64
}

// Store is one bucket. Keys are relative to the bucket, and their parts are separated by slashes. Each call makes one
// attempt, and fails if it makes no progress for the request timeout. A failed call may still take effect later. An
// error names the request, the key and the cause, and contains no secrets. A Store is safe for concurrent use.
type Store interface {
	// Put stores size bytes of body atomically and durably. It may read body more than once, each time from the
	// beginning and in order. An error that body returns is returned wrapped.
	Put(ctx context.Context, key string, body io.ReaderAt, size int64) error
	// Get appends length bytes from offset on to dst, or fewer if the object ends before. A length of -1 means up to
	// the end.
	Get(ctx context.Context, key string, offset, length int64, dst []byte) ([]byte, error)
	// List returns, in ascending order, a page of objects whose keys begin with prefix and sort after the given key.
	// more is set if others follow. With folders set, it returns the next level only: a key that ends with a slash
	// stands for all objects below it. The result may be stale.
	List(ctx context.Context, prefix, after string, dirs bool) (page []Info, more bool, err error)
	// Delete removes an object. It is no error if there is none.
	Delete(ctx context.Context, key string) error
	// Copy duplicates an object within the bucket, if possible without downloading it.
	Copy(ctx context.Context, from, to string) error
}
