// Package jobs executes the core's tiered storage and backup jobs (contract.TierJob) on an object store. Production and
// the simulator run the same code: it starts no goroutines, reads no clock, and holds no lock during a request. Start
// reading at Runner.Do.
//
// The package uses these terms:
//
//   - A manifest lists the segment objects of one partition. The tier pointer in the cluster metadata references it.
//   - A restore point is a consistent backup of the cluster. Its cut for a partition is the partition's end offset.
//   - A pack holds the batches of a restore point that are not yet in segment objects.
//   - A borrowed object belongs to the cluster from which a partition was restored, and has not been copied yet.
//   - A claim is the operator's request that this cluster become the owner of the store.
package jobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"odradek/core/base/limit"
	"odradek/core/contract"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object"
	"odradek/disk/segment"
	"odradek/disk/vfs"
)

// CacheDir is the directory of the read cache within a log directory. Apache Kafka ignores a directory of this name.
const CacheDir = "remote-log-index-cache"

// Config holds the dependencies and settings of a Runner.
type Config struct {
	Store  object.Store
	Prefix string // prefix of all keys; empty, or it ends with a slash
	Keys   object.Keyring
	Random io.Reader // for salts

	// Logs gives access to local logs. A job never holds a view during a request, except while Put reads its body,
	// and then only within one call of ReadAt.
	Logs   segment.Views
	Cache  vfs.FS // the log directory that holds CacheDir
	Codec  segment.Decompressor
	Limits limit.Scale // scales the sizes of chunks, pages and packs

	// Parallel is set if each job has its own goroutine. A restore job then waits for another one that is downloading
	// the same index.
	Parallel bool
}

// These are the production sizes, which Config.Limits scales.
const (
	chunkBytes  = 4 << 20
	partBytes   = 128 << 20
	pageEntries = 1000
)

// summaryBytes is the size of the summary cache. It is enough for the packs of about 100 brokers at the default
// intervals.
const summaryBytes = 16 << 20

// Runner executes jobs. It is safe for concurrent use.
type Runner struct {
	Config
	bucket  *object.Bucket
	sources *object.Cache // see points.Reader.Cache
	// summaries caches, by object key, the information that the store coordinator needs about each retained restore
	// point and pack.
	summaries *object.Cache
	files     fileCache
	buffers   sync.Pool // of *[]byte, for chunks
}

// New returns a Runner with an empty read cache. It makes no request.
func New(c Config) *Runner {
	return &Runner{Config: c, bucket: object.NewBucket(c.Store, c.Keys), sources: newSourceCache(c.Parallel),
		summaries: object.NewCache(summaryBytes),
		files:     fileCache{fs: c.Cache, files: map[uint32]*cacheFile{}},
		buffers:   sync.Pool{New: func() any { return new([]byte) }}}
}

// task is one execution of a job.
type task struct {
	*Runner
	ctx       context.Context
	job       *contract.TierJob
	root      object.Root
	partition object.Partition
	result    contract.TierDone
}

var handlers = [...]func(*task) error{
	contract.TierCheck: (*task).checkOwner, contract.TierOwn: (*task).writeOwner,
	contract.TierConflict: (*task).writeConflict,
	contract.TierUpload:   (*task).upload, contract.TierExpire: (*task).expire, contract.TierPurge: (*task).purge,
	contract.TierAudit: (*task).audit, contract.TierDropTopic: (*task).dropTopic,
	contract.TierRead: (*task).read, contract.TierEvict: (*task).evict, contract.TierFindTime: (*task).findTime,
	contract.TierLoadState: (*task).loadState,
	contract.TierPack:      (*task).pack, contract.TierWritePoint: (*task).writePoint,
	contract.TierExpirePoints: (*task).expirePoints,
	contract.TierAdopt:        (*task).adopt, contract.TierCopy: (*task).copyBorrowed,
	contract.TierRestore: (*task).restore,
	contract.TierSurvey:  (*task).survey, contract.TierSweep: (*task).sweep, contract.TierConfirm: (*task).confirm,
	contract.TierScrub: (*task).scrub, contract.TierCheckPoint: (*task).checkPoint,
	contract.TierCountKeys: (*task).countKeys, contract.TierTrim: (*task).trim,
	contract.TierCheckExpiry: (*task).checkExpiry,
}

// Do executes a JobTier and returns its EvTier event.
func (r *Runner) Do(ctx context.Context, job *contract.Job) contract.Event {
	t := task{Runner: r, ctx: ctx, job: job.Tier, root: object.Root{Prefix: r.Prefix, Store: job.Tier.Store}}
	t.partition = t.root.Partition(t.job.Stream)
	done := contract.TierDone{Stream: t.job.Stream}
	if err := handlers[t.job.Kind](&t); err != nil {
		setFailure(&done, err)
	} else {
		done, done.Stream = t.result, t.job.Stream
	}
	return contract.Event{Kind: contract.EvTier, Job: job.ID, Tier: &done}
}

// localError is a failure of a local log or of the read cache.
type localError struct {
	error
	stream stream.ID
	damage []contract.OffsetRange
}

func setFailure(done *contract.TierDone, err error) {
	var local *localError
	var missing *object.Missing
	var kept *lastCopyError
	done.Failure, done.Reason, done.UnknownKey = contract.TierUnavailable, err.Error(), object.IsUnknownKey(err)
	switch {
	case errors.As(err, &local):
		done.Failure, done.Stream, done.Lost = contract.TierLocalError, local.stream, local.damage
		if done.Lost != nil {
			done.Failure = contract.TierLocalDamage
		}
	case errors.As(err, &kept):
		done.Stream = kept.stream
	case errors.As(err, &missing):
		if done.Failure = contract.TierMissing; missing.Lost.From < missing.Lost.To {
			done.Lost = []contract.OffsetRange{{From: missing.Lost.From, To: missing.Lost.To, Why: done.Reason}}
		}
	}
}

// runSteps calls the steps of a job until one fails.
func runSteps(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// index loads the manifest of the job's pointer.
func (t *task) index() (*object.Index, error) {
	return t.bucket.Index(t.ctx, t.partition, &t.job.Pointer)
}

// save uploads an object without chunks.
func (t *task) save(key string, v object.Content) error {
	_, err := t.bucket.Save(t.ctx, key, v, t.Random)
	return err
}

// random returns the random part of the name of the job's nth object of a kind.
func (t *task) random(n int) uint64 {
	const odd = 0x9e3779b97f4a7c15
	return t.job.Random + uint64(t.job.Pointer.Sequence+1)*odd + uint64(n)
}

func (r *Runner) decompress(dst, src []byte, id record.CodecID, limit int) ([]byte, error) {
	if r.Codec == nil {
		return nil, fmt.Errorf("no codec is available to decompress %s", id)
	}
	return r.Codec.Decompress(dst, src, id, limit)
}
