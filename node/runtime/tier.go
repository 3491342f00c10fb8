package runtime

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"time"

	"odradek/core/config"
	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/disk/object/connect"
	"odradek/disk/object/jobs"
	"odradek/disk/vfs"
	"odradek/net/tcp"
	"odradek/node/runtime/objects"
)

// tierHost runs the jobs of tiered storage and backup. A node without tier.url has no tierHost.
//
// Each JobTier has its own goroutine, and the core bounds their number. A job that waits for the object store therefore
// delays nothing else. Jobs that only read the local cache send no request, so they run on the log store's reader
// goroutines.
type tierHost struct {
	config jobs.Config
	store  *objects.Counter
	runner *jobs.Runner // nil until the log directories are open

	throttle          *objects.Throttle
	node              *config.Node // with the dynamic properties of the latest metadata image
	restoreCacheTimer *time.Timer  // frees the cached state of restore sources; nil before the first restore

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// configureTier checks tier.url and reads the encryption keys. It does not contact the object store.
func (n *Node) configureTier() error {
	c := &n.cfg.Tier
	if !n.cfg.Broker || c.URL == "" {
		return nil
	}
	store, prefix, err := connect.Open(c.URL, time.Duration(c.TimeoutMs)*time.Millisecond)
	if err != nil {
		return fmt.Errorf("tier.url: %w", err)
	}
	keys, err := connect.ReadKeys(c.KeyFile)
	if err != nil {
		return fmt.Errorf("tier.encryption.key.file: %w", err)
	}
	t := &tierHost{store: objects.Count(store), node: n.cfg}
	t.throttle = objects.Limit(t.store)
	t.throttle.SetRates(c.CopyRate, c.FetchRate)
	t.config = jobs.Config{Store: t.throttle, Prefix: prefix, Keys: keys, Random: rand.Reader, Codec: &n.codec,
		Parallel: true}
	n.tier = t
	return nil
}

// startTier creates the read cache in the first directory that holds partitions.
func (n *Node) startTier() {
	t := n.tier
	if t == nil {
		return
	}
	first := slices.IndexFunc(n.dirs, func(d *logDir) bool { return !n.cfg.MetadataOnly(d.path) })
	t.config.Logs, t.config.Cache = n.store.View, n.dirs[first].fs
	t.runner = jobs.New(t.config)
	n.emptyCache()
	t.ctx, t.cancel = context.WithCancel(context.Background())
}

// emptyCache removes the read cache files from all log directories, because an earlier run may have kept the cache in
// another directory. It ignores errors, because cached data can be downloaded again, and writes to the logs detect a
// failing disk.
func (n *Node) emptyCache() {
	for _, d := range n.dirs {
		names, _ := d.fs.List(jobs.CacheDir)
		for _, name := range names {
			_ = d.fs.Remove(jobs.CacheDir + "/" + name)
		}
		_ = d.fs.Remove(jobs.CacheDir)
	}
}

// objectTraffic returns nil for a node without an object store.
func (n *Node) objectTraffic() *objects.Traffic {
	if n.tier == nil {
		return nil
	}
	return n.tier.store.Traffic()
}

// readCache executes a job for which ReadsCache is true.
func (n *Node) readCache(job *contract.Job) contract.Event { return n.tier.runner.Answer(job) }

// applyRateLimits applies the rate limits in a metadata image, including to the jobs that are already running.
func (t *tierHost) applyRateLimits(img *image.Image) {
	if t != nil {
		t.node = t.node.At(img)
		t.throttle.SetRates(t.node.Tier.CopyRate, t.node.Tier.FetchRate)
	}
}

// startTierJobs starts each JobTier, and returns the other jobs in the same array.
func (n *Node) startTierJobs(all []contract.Job) []contract.Job {
	others := all[:0]
	for i := range all {
		if all[i].Kind == contract.JobTier {
			n.tier.start(all[i], n.complete)
		} else {
			others = append(others, all[i])
		}
	}
	return others
}

// restoreCacheRetention is how long a broker caches its information about a restore source after the last restore job.
const restoreCacheRetention = 10 * time.Minute

func (t *tierHost) start(job contract.Job, complete func([]contract.Event)) {
	if job.Tier.Restore != nil && t.restoreCacheTimer == nil {
		t.restoreCacheTimer = time.AfterFunc(restoreCacheRetention, t.runner.ForgetSources)
	} else if job.Tier.Restore != nil {
		t.restoreCacheTimer.Reset(restoreCacheRetention)
	}
	t.running.Go(func() { complete([]contract.Event{t.runner.Do(t.ctx, &job)}) })
}

// interrupt makes all requests to the object store fail at once, including later ones.
func (t *tierHost) interrupt() {
	if t != nil && t.runner != nil {
		t.cancel()
	}
}

// closeStorage ends the tier jobs, which read the logs, then closes the logs, and then the read cache, which the
// store's readers use. The mailbox must be closed.
func (n *Node) closeStorage(ctx context.Context) error {
	t := n.tier
	if t == nil || t.runner == nil {
		return n.store.Close(ctx)
	}
	t.interrupt()
	idle := make(chan struct{})
	go func() {
		t.running.Wait()
		close(idle)
	}()
	select {
	case <-idle:
	case <-ctx.Done(): // in this case, the log store does not close its files either
	}
	err := n.store.Close(ctx)
	if ctx.Err() == nil {
		t.runner.Close()
		n.emptyCache()
	}
	return err
}

// pinExtent holds the segment or the cache file that an Extent names.
func (n *Node) pinExtent(x stream.Extent) (tcp.Pin, error) {
	if x.Cached() {
		file, release, err := n.tier.runner.Pin(x)
		return &cachePin{file: file, off: int64(x.Pos), length: int64(x.Len), release: release}, err
	}
	pin, err := n.store.Pin(x)
	return storePin{pin}, err
}

// cachePin is a byte range of a file in the read cache.
type cachePin struct {
	file        vfs.File
	off, length int64
	release     func()
}

func (p *cachePin) File() vfs.File { return p.file }
func (p *cachePin) Off() int64     { return p.off }
func (p *cachePin) Len() int64     { return p.length }
func (p *cachePin) Release()       { p.release() }
