package writer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/table"
)

const (
	// remergeFactor multiplies Limits.MergeCount for files that a merge has produced. With a factor of 1, the rows of
	// 30 KB files would be uploaded five times on their way to the final size.
	remergeFactor = 3
	// tinyDivisor gives the size, as a fraction of the first class, below which another merge costs next to nothing.
	tinyDivisor = 32
)

// mergeError is a failure to read the input of a merge.
type mergeError struct{ error }

// classOf returns the index of a file's size class, or -1 if the file is large enough.
func (l *Limits) classOf(size int64) int {
	return slices.IndexFunc(l.SizeClasses[:], func(limit int64) bool { return size < limit })
}

// planMerge selects the input of one merge from files in arrival order. Files are neighbors if no file of their group
// is between them, so files of varying sizes cannot isolate each other. If the table has a retention time, tiny files
// get no exception, because new rows would keep their old rows from expiring.
func (l *Limits) planMerge(files []smallFile, hasRetention bool) []smallFile {
	var groups [len(l.SizeClasses)][2][]smallFile // by class; appended and merged
	for _, f := range files {
		kind, class := f.kind, l.classOf(f.size)
		if kind != mergedFile || !hasRetention && f.size < l.SizeClasses[0]/tinyDivisor {
			kind = appendedFile
		}
		groups[class][kind] = append(groups[class][kind], f)
	}
	for _, class := range groups {
		for kind, group := range class {
			n, size := 0, int64(0)
			for n < min(len(group), l.MergeCount*l.MergeCount*remergeFactor) && size+group[n].size <= l.FileBytes {
				n, size = n+1, size+group[n].size
			}
			needed := l.MergeCount
			if fileKind(kind) == mergedFile && l.classOf(size) >= 0 {
				needed *= remergeFactor
			}
			if len(group) >= needed && n > 1 {
				return group[:n]
			}
		}
	}
	return nil
}

// mergeFiles commits merges until none is due, or until the turn ends.
func (w *Writer) mergeFiles(ctx context.Context, v *view) error {
	for deadline := v.Now() + v.Limits.TurnMs; ; {
		files, err := w.mergeCandidates(ctx, v)
		if err != nil {
			return err
		}
		group := v.Limits.planMerge(files, v.RetentionMs >= 0)
		if group == nil {
			return nil
		}
		if err := w.merge(ctx, v, group); err != nil || v.Now() >= deadline {
			return err
		}
	}
}

// mergeCandidates omits the files to which delete files may apply, because a merge would revive the deleted rows.
func (w *Writer) mergeCandidates(ctx context.Context, v *view) (files []smallFile, err error) {
	summaries, err := w.files.refresh(ctx, v)
	if err != nil {
		return nil, err
	}
	var deletes []*deleteFile
	for _, s := range summaries {
		files, deletes = append(files, s.small...), append(deletes, s.deletes...)
	}
	files = slices.DeleteFunc(files, func(f smallFile) bool { return w.files.unmergeable[f.path] })
	for _, d := range deletes {
		if d.targets == nil && slices.ContainsFunc(files, d.appliesTo) {
			if err := d.readTargets(ctx, v); err != nil {
				return nil, mergeError{err}
			}
		}
		files = slices.DeleteFunc(files, d.appliesTo)
	}
	slices.SortStableFunc(files, func(a, b smallFile) int { return cmp.Compare(a.sequence, b.sequence) })
	return files, nil
}

func (w *Writer) merge(ctx context.Context, v *view, group []smallFile) error {
	u := update{operation: "replace", progress: v.progress.clone(), removed: map[string]bool{},
		rewritten: map[string]bool{}}
	cache := &blockCache{ctx: ctx, files: v.Files}
	var inputs []rows.Input
	var count int64
	for _, f := range group {
		u.removed[f.path], u.rewritten[f.manifest] = true, true
		inputs, count = append(inputs, cache.open(f.path, f.size)), count+f.rows
	}
	file, err := rows.Merge(v.metadata.Schema, inputs)
	if err = cmp.Or(cache.err, err); errors.Is(err, rows.ErrUnsupported) {
		for _, f := range group {
			w.files.unmergeable[f.path] = true
		}
		return nil
	}
	if err == nil && file.Rows != count {
		err = fmt.Errorf("they have %d rows, but the manifests specify %d", file.Rows, count)
	}
	if err != nil {
		return mergeError{fmt.Errorf("cannot merge %d files from %s on: %w; run odradek iceberg verify %s if this "+
			"persists", len(group), group[0].path, err, v.Topic)}
	}
	entry, err := v.upload(ctx, &file, mergedFile)
	if err != nil {
		return err
	}
	entry.Sequence = &group[len(group)-1].sequence // keeps the arrival order
	u.added = []table.Entry{entry}
	return v.commit(ctx, u)
}
