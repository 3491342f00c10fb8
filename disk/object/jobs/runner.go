// Package jobs executes the core's tiered storage and backup jobs (contract.TierJob) on an object store. Production
// and the simulator run the same code: it starts no goroutines, reads no clock, and holds no lock during a request.
package jobs

import (
	"context"
	"io"

	"odradek/core/contract"
	"odradek/core/limit"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/segment"
	"odradek/disk/vfs"
)

// CacheDir is the directory of the read cache within a log directory. Apache Kafka ignores a directory of this name.
const CacheDir = "remote-log-index-cache"

// Config is what a Runner works with.
type Config struct {
	Store  object.Store
	Prefix string // of all keys; empty, or it ends with a slash
	Keys   object.Keyring
	Random io.Reader // for salts

	// Logs gives access to local logs. A job never holds a view during a request, except while Put reads its body,
	// and then only within one call of ReadAt.
	Logs   segment.Views
	Cache  vfs.FS // the log directory that holds CacheDir
	Codec  segment.Decompressor
	Limits limit.Scale // scales the sizes of chunks, pages and packs
}

// Runner executes jobs. It is safe for concurrent use.
type Runner struct{ Config }

// New returns a Runner with an empty read cache. It makes no request.
func New(c Config) *Runner { return &Runner{c} }

// Do executes a JobTier and returns its EvTier event.
func (r *Runner) Do(ctx context.Context, job *contract.Job) contract.Event { panic("not implemented") }

// Answer executes a job for which contract.Job.ReadsCache is true, and returns its event. It makes no request.
func (r *Runner) Answer(job *contract.Job) contract.Event { panic("not implemented") }

// Pin returns the open cache file that an extent names. The file stays readable until release is called.
func (r *Runner) Pin(x stream.Extent) (file vfs.File, release func(), err error) {
	panic("not implemented")
}

// Close closes the cache files. No job may be running.
func (r *Runner) Close() {}
