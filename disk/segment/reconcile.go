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

// After a failed fsync and a process restart without a reboot, reads of a file can return correct data from the page
// cache although that data is not on disk (decision 37). To reconcile a file is to rewrite such data, so that the next
// sync writes it to disk. After an unclean shutdown, recovery reconciles each file that it keeps, unless the file is
// known to have been synced.
//
// Some files are known to be synced because they get their final name only after a successful sync: checkpoint and
// other small state files, metadata snapshots and compacted segments. The same holds for every segment but the last,
// which was synced before the next one got its name. A segment with entries in an intact journal is reconciled only
// behind its last entry, by the replay.

// reconcile ensures that the next sync of a file makes all of its readable data durable, starting at position from.
func (d *dirFiles) reconcile(file vfs.File, path string, from int64) (written bool, err error) {
	done, err := vfs.Reconcile(file, from)
	if done.Lost && err == nil {
		d.warn(Warning{Message: "rewrote data that an earlier failed write had left only in the page cache",
			Path: path, Hint: "check the disk and the kernel log for write errors"})
	}
	return done.Written, err
}

// reconcilePath reconciles a whole file, if it exists, and syncs it if that was necessary.
func (d *dirFiles) reconcilePath(path string) error {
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

// clearErrors discards the writeback errors from the previous process. Otherwise the first SyncAll would report them,
// and the log directory would go offline again. names lists the log directory.
func (d *Dir) clearErrors(names []string) {
	if fs, ok := d.fs.(vfs.ErrorClearer); ok && !d.clean && !d.cleared && slices.Contains(names, formats.StreamsFile) {
		d.cleared = true
		fs.ClearErrors()
	}
}

// reconcileTail reconciles the part of the current segment that recovery is about to scan. next is the base offset of
// the following segment, or NoOffset. Apache Kafka does not sync a segment before it rolls, so in a log directory that
// Kafka wrote, every scanned segment is reconciled.
func (r *recovery) reconcileTail(sc *batchscan.Scanner, next record.Offset) error {
	if r.clean || next != record.NoOffset && r.writer.list.known || r.durableSegments[sc.Path] {
		return nil
	}
	_, err := r.writer.reconcile(sc.File, sc.Path, int64(r.log.last().size))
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
	if s := l.last(); r.clean { // the clean shutdown did not sync this log, but reconcileTail skipped it
		if _, err := r.writer.reconcile(s.file, l.path(s.base), 0); err != nil {
			return err
		}
	}
	for _, name := range names {
		digits, kind, _ := strings.Cut(name, ".")
		offset, numbered := formats.ParseLog(digits + formats.LogSuffix)
		state := slices.Contains([]string{formats.IndexSuffix, formats.TimeIndexSuffix, formats.TxnIndexSuffix,
			formats.SnapshotSuffix}, "."+kind)
		if name == formats.EpochsFile || numbered && state && offset >= l.segs[first].base {
			if err := r.writer.reconcilePath(l.folder + "/" + name); err != nil {
				return err
			}
		}
	}
	return nil
}
