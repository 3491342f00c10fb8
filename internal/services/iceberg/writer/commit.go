package writer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"odradek/internal/base/iceberg/columns"
	"odradek/internal/services/iceberg/table"
)

// update is the difference between the current snapshot and the next.
type update struct {
	operation    string
	progress     *Progress
	schema       *columns.Schema // nil if it is unchanged
	lastColumnID int
	added        []table.Entry
	removed      map[string]bool // the paths of data files
	rewritten    map[string]bool // the paths of their manifests
}

// commit adds a snapshot on top of the view's, and advances the view. It never moves an update to another parent: that
// parent can be a late commit of the same records.
func (v *view) commit(ctx context.Context, u update) error {
	schema := cmp.Or(u.schema, &v.metadata.Schema)
	s := v.newSnapshot(schema.ID)
	kept, entries, err := v.collectEntries(ctx, &u, s)
	if err != nil {
		return err
	}
	list, err := v.writeManifests(ctx, s, *schema, entries)
	if err != nil {
		return err
	}
	list = append(list, kept...)
	if err := v.Files.WriteManifestList(ctx, s, list); err != nil {
		return err
	}
	u.progress.Sequence, u.progress.SnapshotID = s.Sequence, s.ID
	s.Summary = summarize(v.metadata.Current, entries)
	s.Summary["operation"], s.Summary[ProgressKey] = u.operation, u.progress.encode()
	m, err := v.Catalog.Commit(ctx, v.name(), v.metadata, table.Change{Time: s.Time, Schema: u.schema,
		LastColumnID: u.lastColumnID, Snapshot: s, Expire: v.expiredSnapshots(),
		Properties: map[string]string{ProgressKey: s.Summary[ProgressKey]}})
	if err != nil {
		return err
	}
	if m.CurrentID() != s.ID { // a catalog may respond with a later version
		return table.ErrConflict
	}
	v.metadata, v.stored, v.progress, v.list, v.detached = m, u.progress, u.progress, list, false
	return nil
}

// commitTime never decreases, even if the clocks of writers differ. Readers reject a history that is out of order.
func (v *view) commitTime() int64 { return max(v.Now(), v.metadata.LastUpdated+1) }

func (v *view) newSnapshot(schemaID int) *table.Snapshot {
	m := v.metadata
	s := &table.Snapshot{Sequence: m.LastSequence + 1, Time: v.commitTime(), SchemaID: schemaID,
		ManifestList: v.newFile(manifestListFile)}
	for s.ID == 0 || slices.ContainsFunc(m.Snapshots, func(other *table.Snapshot) bool { return other.ID == s.ID }) {
		s.ID = snapshotID(m.UUID, uint32(v.Random()))
	}
	if m.Current != nil {
		s.Parent = new(m.Current.ID)
	}
	return s
}

// collectEntries divides the next snapshot into the manifests that stay, and the entries that need a new manifest.
func (v *view) collectEntries(ctx context.Context, u *update,
	s *table.Snapshot) (kept []table.Manifest, entries []table.Entry, err error) {
	list, err := v.manifests(ctx)
	if err != nil {
		return nil, nil, err
	}
	merged, removed := v.manifestsToMerge(list), 0
	for _, m := range list {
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
				e.Status, e.SnapshotID = table.Deleted, &s.ID
				removed++
			}
			entries = append(entries, *e)
			return nil
		})
		if err != nil {
			return nil, nil, err
		}
	}
	if removed < len(u.removed) {
		return nil, nil, fmt.Errorf("the table has only %d of the %d files to remove", removed, len(u.removed))
	}
	slices.SortStableFunc(entries, func(a, b table.Entry) int { return cmp.Compare(*a.Sequence, *b.Sequence) })
	for _, e := range u.added {
		e.SnapshotID = &s.ID
		entries = append(entries, e)
	}
	return kept, entries, nil
}

// manifestsToMerge selects the writer's own manifests with similar numbers of files. Their entries join the commit's
// manifest, so the merge costs no upload.
func (v *view) manifestsToMerge(list []table.Manifest) []string {
	if !v.Maintenance {
		return nil
	}
	classes := map[int][]string{}
	for _, m := range slices.Backward(list) {
		if _, own := v.parseName(m.Path); !own || m.Length >= v.Limits.ManifestBytes/2 {
			continue
		}
		class := 0
		for n := m.LiveFiles(); n >= v.Limits.MergeCount; n /= v.Limits.MergeCount {
			class++
		}
		classes[class] = append(classes[class], m.Path)
		if len(classes[class]) == v.Limits.MergeCount {
			return classes[class]
		}
	}
	return nil
}

// writeManifests returns the new manifests, newest first.
func (v *view) writeManifests(ctx context.Context, s *table.Snapshot, schema columns.Schema,
	entries []table.Entry) (list []table.Manifest, err error) {
	for len(entries) > 0 {
		n := 0
		for size := int64(0); n < len(entries) && size < v.Limits.ManifestBytes; n++ {
			size += entries[n].MinSize()
		}
		m, err := v.Files.WriteManifest(ctx, table.Manifest{Path: v.newFile(manifestFile), SpecID: v.metadata.SpecID,
			Sequence: s.Sequence, SnapshotID: s.ID}, schema, entries[:n])
		if err != nil {
			return nil, err
		}
		list, entries = append(list, m), entries[n:]
	}
	slices.Reverse(list)
	return list, nil
}

// summarize returns Iceberg's standard counters. It omits a total that the parent lacks.
func summarize(parent *table.Snapshot, entries []table.Entry) map[string]string {
	var files, records, size [3]int64 // by status
	for i := range entries {
		e := &entries[i]
		files[e.Status]++
		records[e.Status] += e.File.Rows
		size[e.Status] += e.File.Size
	}
	summary := map[string]string{}
	for _, counter := range []struct {
		name, removal string
		counts        [3]int64
	}{{"data-files", "deleted-", files}, {"records", "deleted-", records}, {"files-size", "removed-", size},
		{name: "delete-files"}, {name: "position-deletes"}, {name: "equality-deletes"}} {
		added, removed, before := counter.counts[table.Added], counter.counts[table.Deleted], "0"
		if added > 0 {
			summary["added-"+counter.name] = strconv.FormatInt(added, 10)
		}
		if removed > 0 {
			summary[counter.removal+counter.name] = strconv.FormatInt(removed, 10)
		}
		if parent != nil {
			before = parent.Summary["total-"+counter.name]
		}
		if total, err := strconv.ParseInt(before, 10, 64); err == nil {
			summary["total-"+counter.name] = strconv.FormatInt(total+added-removed, 10)
		}
	}
	return summary
}
