package segment

import (
	"errors"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// After a failed fsync and a restart without a reboot, a file can read correctly from the page
// cache although the disk lacks its bytes (decision 37). So after an unclean stop, recovery
// reconciles each file that it keeps and that no successful sync is known to cover.
//
// Files that get their name only after their sync need nothing: slots, metadata snapshots,
// compacted segments, and every segment but the last.

// reconcile makes sure that the next sync of a file covers all that it reads from an offset on.
func (d *Dir) reconcile(file vfs.File, path string, from int64) (written bool, err error) {
	done, err := vfs.Reconcile(file, from)
	if done.Lost && err == nil {
		d.warn(Warning{Message: "rewrote data that an earlier failed write had left only in the page cache",
			Path: path, Hint: "check the disk and the kernel log for write errors"})
	}
	return done.Written, err
}

// reconcilePath reconciles a whole file, if it exists, and syncs it if that was necessary.
func (d *Dir) reconcilePath(path string) error {
	err := d.onFile(path, func(file vfs.File) error {
		written, err := d.reconcile(file, path, 0)
		if err != nil || !written {
			return err
		}
		return file.SyncData()
	})
	if errors.Is(err, vfs.ErrNotExist) {
		return nil
	}
	return err
}

// clearErrors discards the write-back errors of the previous process, given the names in the root.
// Otherwise the first SyncAll would report them, and the directory would go offline once more.
func (d *Dir) clearErrors(names []string) {
	if fs, ok := d.fs.(vfs.ErrorClearer); ok && !d.clean && !d.cleared && slices.Contains(names, formats.StreamsFile) {
		d.cleared = true
		fs.ClearErrors()
	}
}

// reconcileTail reconciles the part of the current segment that recovery is about to scan. next is
// the base of the following segment, or NoOffset. Apache Kafka does not sync a segment before it
// rolls, so in a directory of Kafka's every scanned segment counts.
func (r *recovery) reconcileTail(sc *batchscan.Scanner, next record.Offset) error {
	if r.dir.clean || next != record.NoOffset && r.dir.list.known {
		return nil
	}
	_, err := r.dir.reconcile(sc.File, sc.Path, int64(r.log.last().size))
	return err
}

// reconcileState reconciles the indexes, producer snapshots and leader epochs that belong to offsets above the recovery
// point. The next checkpoint marks them as valid without rewriting them.
func (r *recovery) reconcileState(names []string) error {
	l := r.log
	first := slices.IndexFunc(l.segs, func(s segment) bool { return s.next > r.point })
	if first < 0 {
		return nil
	}
	if s := l.last(); r.dir.clean { // the clean stop did not cover this log, and reconcileTail skipped it
		if _, err := r.dir.reconcile(s.file, l.path(s.base), 0); err != nil {
			return err
		}
	}
	for _, name := range names {
		digits, kind, _ := strings.Cut(name, ".")
		offset, numbered := formats.ParseLog(digits + formats.LogSuffix)
		state := slices.Contains([]string{formats.IndexSuffix, formats.TimeIndexSuffix, formats.TxnIndexSuffix,
			formats.SnapshotSuffix}, "."+kind)
		if name == formats.EpochsFile || numbered && state && offset >= l.segs[first].base {
			if err := r.dir.reconcilePath(l.folder + "/" + name); err != nil {
				return err
			}
		}
	}
	return nil
}
