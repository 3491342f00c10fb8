package writer

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"odradek/internal/services/iceberg/table"
)

// expiriesPerCommit bounds the size of a request to the catalog.
const expiriesPerCommit = 1000

// maintain follows the copy of a cycle, which started from the loaded metadata.
func (w *Writer) maintain(ctx context.Context, v *view, loaded *table.Metadata) error {
	if v.detached {
		if err := v.repeatProgress(ctx); err != nil {
			return err
		}
	}
	if !v.Maintenance && v.RetentionMs < 0 {
		return nil
	}
	err := w.dropExpiredFiles(ctx, v)
	if err == nil && v.Maintenance {
		err = w.mergeFiles(ctx, v)
	}
	// An unreadable data file must not also block the deletion of other files. No commit is pending in that case.
	if _, unreadable := errors.AsType[mergeError](err); err != nil && !unreadable || !v.collectsGarbage() {
		return err
	}
	if v.metadata == loaded { // otherwise, a commit has just expired snapshots
		if err := v.expireSnapshots(ctx); err != nil {
			return err
		}
	}
	return cmp.Or(err,
		v.Catalog.ExpireVersions(ctx, v.name(), v.metadata, v.Now()-v.SnapshotRetentionMs, v.Limits.Versions),
		w.sweeper.run(ctx, v))
}

// collectsGarbage also respects Iceberg's property for tables whose files other tables share.
func (v *view) collectsGarbage() bool {
	return v.Maintenance && !strings.EqualFold(v.metadata.Properties["gc.enabled"], "false") && !v.expiryPaused()
}

func (v *view) expiryPaused() bool { return v.ExpiryPaused != nil && v.ExpiryPaused() }

func (v *view) expireSnapshots(ctx context.Context) error {
	expired := v.expiredSnapshots()
	if len(expired) == 0 {
		return nil
	}
	if v.stored != nil && !carries(v.metadata.Current, v.stored) {
		return v.repeatProgress(ctx) // its commit also expires the snapshots
	}
	change := table.Change{Time: v.commitTime(), Expire: expired}
	if v.stored != nil { // after a rollback, the property has the progress of an abandoned snapshot
		change.Properties = map[string]string{ProgressKey: v.stored.encode()}
	}
	m, err := v.Catalog.Commit(ctx, v.name(), v.metadata, change)
	if err != nil {
		return err
	}
	if m.CurrentID() != v.metadata.CurrentID() {
		return table.ErrConflict
	}
	v.metadata = m
	return nil
}

// expiredSnapshots selects the snapshots that were replaced before the retention time, or that exceed the limits. It
// keeps the snapshots of tags and branches.
func (v *view) expiredSnapshots() (ids []int64) {
	if !v.collectsGarbage() {
		return nil
	}
	m := v.metadata
	keep := map[int64]bool{m.CurrentID(): true}
	for _, ref := range m.Refs { // any order: it fills a set
		keep[ref.SnapshotID] = true
	}
	newestFirst := slices.SortedStableFunc(slices.Values(m.Snapshots), func(a, b *table.Snapshot) int {
		return cmp.Compare(b.Sequence, a.Sequence)
	})
	now := v.Now()
	replaced, count, size := now, 0, 0
	for _, s := range newestFirst {
		switch {
		case keep[s.ID]:
		case now-replaced > v.SnapshotRetentionMs:
			ids = append(ids, s.ID)
		case count >= v.Limits.Snapshots || size >= v.Limits.SnapshotBytes:
			ids, v.expiredEarly = append(ids, s.ID), true
		default:
			count, size = count+1, size+s.Size()
		}
		replaced = s.Time
	}
	return ids[max(len(ids)-expiriesPerCommit, 0):]
}

// dropExpiredFiles applies odradek.iceberg.retention.ms to a bounded number of manifests.
func (w *Writer) dropExpiredFiles(ctx context.Context, v *view) error {
	if v.RetentionMs < 0 || v.expiryPaused() {
		return nil
	}
	summaries, err := w.files.refresh(ctx, v)
	if err != nil {
		return err
	}
	u := update{operation: "delete", progress: v.progress.clone(), removed: map[string]bool{},
		rewritten: map[string]bool{}}
	cutoff, size := v.Now()-v.RetentionMs, int64(0)
	for _, s := range summaries {
		if s.firstExpiry >= cutoff || size >= v.Limits.ManifestBytes {
			continue
		}
		u.rewritten[s.Path], size = true, size+s.Length
		err := v.Files.ReadManifest(ctx, s.Manifest, func(e *table.Entry) error {
			if newest, ok := v.newestTimestamp(e); ok && newest < cutoff {
				u.removed[e.File.Path] = true
				u.progress.DroppedThrough = max(u.progress.DroppedThrough, newest, 1)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if len(u.removed) == 0 {
		return nil
	}
	return v.commit(ctx, u)
}

// newestTimestamp returns milliseconds. It fails if no record of the file has a timestamp.
func (v *view) newestTimestamp(e *table.Entry) (int64, bool) {
	micros, ok := e.File.UpperBound(v.metadata.Schema, timestampColumn)
	return micros / 1000, ok
}
