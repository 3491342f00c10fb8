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

// maintainReserves creates the reserve files of a node that has started, and keeps them filled.
// When a write runs out of space, the node measures free space at once and stops accepting records.
func maintainReserves(node *runtime.Node, o *runtime.Options) {
	for _, fs := range o.FS {
		fs.(*filecache.FS).FS.(*reserve.FS).Maintain(node.LookAtSpace)
	}
}

// watchHaltLog deletes the halt log of an earlier process if its disk is almost full, now or later.
func watchHaltLog(ctx context.Context, path string, log *slog.Logger) {
	if !haltLogStays(path, log) {
		return
	}
	go func() {
		tick := time.NewTicker(time.Second)
		defer tick.Stop()
		for ctx.Err() == nil && haltLogStays(path, log) {
			<-tick.C
		}
	}()
}

// haltLogStays reports whether the halt log exists and its disk has enough space to keep it.
func haltLogStays(path string, log *slog.Logger) bool {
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
