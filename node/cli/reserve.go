package cli

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"odradek/core/logdir"
	"odradek/disk/vfs/filecache"
	"odradek/disk/vfs/osfs"
	"odradek/node/reserve"
	"odradek/node/runtime"
)

// maintainReserves creates the reserve files (preallocated disk space) of a node that has started, and refills them
// after use. When a write runs out of space, the node measures free space immediately and stops accepting records.
func maintainReserves(node *runtime.Node, o *runtime.Options) {
	for _, fs := range o.FS {
		fs.(*filecache.FS).FS.(*reserve.FS).Maintain(node.LookAtSpace)
	}
}

// watchHaltLog deletes the halt log if its disk is almost full, now or later. The halt log is the diagnostic file that
// an earlier process wrote after a fatal error.
func watchHaltLog(ctx context.Context, path string, log *slog.Logger) {
	if !keepOrDeleteHaltLog(path, log) {
		return
	}
	go func() {
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		for ctx.Err() == nil && keepOrDeleteHaltLog(path, log) {
			<-tick.C
		}
	}()
}

// keepOrDeleteHaltLog tries to delete the halt log if its disk is almost full. It returns true if the file exists and
// the disk has enough space to keep it.
func keepOrDeleteHaltLog(path string, log *slog.Logger) bool {
	if _, err := os.Stat(path); err != nil {
		return false
	}
	if free, _, err := osfs.Space(filepath.Dir(path)); err != nil || free >= 2*logdir.DiskReserve {
		return true
	}
	if os.Remove(path) == nil {
		log.Warn("the halt log was deleted to free disk space", "file", path)
	}
	return false
}
