package writer

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/services/iceberg/table"
)

// update is the difference between the current snapshot and the next.
type update struct {
	operation    string
	progress     *Progress
	schema       *columns.Schema // nil if it is unchanged
	lastColumnID int
	added        []addedFile
	removed      map[string]bool // the paths of data files and delete files
	rewritten    map[string]bool // the paths of the manifests to replace, including those of removed
}

// addedFile is an uploaded data file.
type addedFile struct {
	table.Entry
	spec int32
}

// commit adds a snapshot on top of the view's, and advances the view. It never moves an update to another parent: that
// parent can be a late commit of the same records.
func (v *view) commit(ctx context.Context, u update) error {
	schema := cmp.Or(u.schema, &v.metadata.Schema)
	s := v.newSnapshot(schema.ID)
	manifests := &manifestWriter{view: v, snapshot: s, schema: *schema}
	list, err := v.writeManifests(ctx, &u, manifests)
	if err != nil {
		return err
	}
	kind := manifestListFile
	if slices.ContainsFunc(list, func(m table.Manifest) bool { return !v.isOwnFile(m.Path) }) {
		kind = mixedListFile
	}
	s.ManifestList = v.newFile(kind)
	if err := v.Files.WriteManifestList(ctx, s, list); err != nil {
		return err
	}
	u.progress.Sequence, u.progress.SnapshotID, u.progress.LatestOnly = s.Sequence, s.ID, v.latestOnly
	if v.History != nil {
		lineage, at := v.History()
		u.progress.Metadata = lineage.Mark(at)
	}
	s.Summary = manifests.summary()
	s.Summary["operation"], s.Summary[ProgressKey] = u.operation, u.progress.encode()
	change := table.Change{Time: s.Time, Schema: u.schema, LastColumnID: u.lastColumnID, Snapshot: s,
		Properties: map[string]string{ProgressKey: s.Summary[ProgressKey]}}
	if v.newOrigin != "" {
		change.Properties[originKey] = v.newOrigin
	}
	if _, err := v.addExpiry(&change); err != nil {
		return err
	}
	m, err := v.Catalog.Commit(ctx, v.name(), v.metadata, change)
	if err != nil {
		return err
	}
	if m.CurrentID() != s.ID { // a catalog may respond with a later version
		return table.ErrConflict
	}
	if s.Parent != nil { // no commit expires its own parent
		v.latestOnly = len(m.Snapshots) == 1
	}
	v.metadata, v.stored, v.progress, v.list, v.detached = m, u.progress, u.progress, list, false
	return nil
}

// commitMetadata applies a change without a snapshot, and advances the view.
func (v *view) commitMetadata(ctx context.Context, change table.Change) error {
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

// commitTime never decreases, even if the clocks of writers differ. Readers reject a history that is out of order.
func (v *view) commitTime() int64 { return max(v.Now(), v.metadata.LastUpdated+1) }

func (v *view) newSnapshot(schemaID int) *table.Snapshot {
	m := v.metadata
	s := &table.Snapshot{Sequence: m.LastSequence + 1, Time: v.commitTime(), SchemaID: schemaID}
	for s.ID == 0 || slices.ContainsFunc(m.Snapshots, func(other *table.Snapshot) bool { return other.ID == s.ID }) {
		s.ID = snapshotID(m.UUID, uint32(v.Random()))
	}
	if m.Current != nil {
		s.Parent = new(m.Current.ID)
	}
	return s
}

// writeManifests returns the manifests of the next snapshot, newest first.
func (v *view) writeManifests(ctx context.Context, u *update, w *manifestWriter) ([]table.Manifest, error) {
	list, err := v.manifests(ctx)
	if err != nil {
		return nil, err
	}
	var kept []table.Manifest
	merged, removed := v.manifestsToMerge(list), 0
	for _, m := range slices.Backward(list) {
		if m.LiveFiles() == 0 {
			continue
		}
		if !u.rewritten[m.Path] && !slices.Contains(merged, m.Path) {
			kept = append(kept, m)
			continue
		}
		err := v.Files.ReadManifest(ctx, m, func(e *table.Entry) error {
			e.Status = table.Existing
			if u.removed[e.File.Path] {
				e.Status, e.SnapshotID = table.Deleted, &w.snapshot.ID
				e.File.Lower, e.File.Upper = nil, nil // they can be values of rows that must leave the store
				removed++
			}
			return w.add(ctx, m.SpecID, e)
		})
		if err != nil {
			return nil, err
		}
	}
	if removed < len(u.removed) {
		return nil, fmt.Errorf("the table has only %d of the %d files to remove", removed, len(u.removed))
	}
	for _, f := range u.added {
		f.SnapshotID = &w.snapshot.ID
		if err := w.add(ctx, f.spec, &f.Entry); err != nil {
			return nil, err
		}
	}
	written, err := w.close(ctx)
	slices.Reverse(kept)
	return append(written, kept...), err
}
