package writer

import (
	"context"
	"math"
	"path"
	"slices"

	"odradek/internal/services/iceberg/rows"
	"odradek/internal/services/iceberg/table"
)

// inventory caches what maintenance needs from each manifest, so that a cycle reads only the new ones.
type inventory struct {
	namePrefix string
	byPath     map[string]*manifestSummary
	// unmergeable has the paths of files that rows.Merge does not support.
	unmergeable map[string]bool
}

type manifestSummary struct {
	table.Manifest
	firstExpiry int64       // the lowest newest timestamp of a data file
	small       []smallFile // the writer's own files that belong to a size class
	deletes     []*deleteFile
}

type smallFile struct {
	path, manifest       string
	kind                 fileKind
	size, rows, sequence int64
}

// anyFile stands for the targets of a delete file that names none, or cannot be decoded.
const anyFile = ""

type deleteFile struct {
	table.Entry
	targets map[string]bool // the base names of data files; nil before readTargets
}

func (d *deleteFile) appliesTo(f smallFile) bool {
	return d.MayDeleteFrom(f.path, f.sequence) &&
		(d.targets == nil || d.targets[anyFile] || d.targets[path.Base(f.path)])
}

// readTargets reads a position delete file, because its bounds are often missing or truncated.
func (d *deleteFile) readTargets(ctx context.Context, v *view) error {
	targets, cache := map[string]bool{anyFile: true}, &blockCache{ctx: ctx, files: v.Files}
	if d.File.Content == table.PositionDeletes && d.File.Referenced == nil {
		err := rows.PositionDeletes(cache.open(d.File.Path, d.File.Size), func(uri string, _ int64) {
			targets[path.Base(uri)] = true
		})
		targets[anyFile] = err != nil
	}
	if cache.err == nil {
		d.targets = targets
	}
	return cache.err
}

// refresh returns the summaries of the current snapshot, oldest first. It omits data manifests of other partition
// specs, which the writer cannot rewrite.
func (inv *inventory) refresh(ctx context.Context, v *view) (summaries []*manifestSummary, err error) {
	list, err := v.manifests(ctx)
	if err != nil {
		return nil, err
	}
	if inv.namePrefix != v.namePrefix() {
		*inv = inventory{namePrefix: v.namePrefix(), byPath: map[string]*manifestSummary{},
			unmergeable: map[string]bool{}}
	}
	current := map[string]*manifestSummary{}
	for _, m := range slices.Backward(list) {
		if m.Content == table.Data && m.SpecID != v.metadata.SpecID {
			continue
		}
		s := inv.byPath[m.Path]
		if s == nil {
			if s, err = v.summarizeManifest(ctx, m); err != nil {
				return nil, err
			}
			inv.byPath[m.Path] = s
		}
		current[m.Path], summaries = s, append(summaries, s)
	}
	inv.byPath = current
	return summaries, nil
}

func (v *view) summarizeManifest(ctx context.Context, m table.Manifest) (*manifestSummary, error) {
	s := &manifestSummary{Manifest: m, firstExpiry: math.MaxInt64}
	return s, v.Files.ReadManifest(ctx, m, func(e *table.Entry) error {
		if m.Content != table.Data {
			s.deletes = append(s.deletes, &deleteFile{Entry: *e})
			return nil
		}
		if newest, ok := v.newestTimestamp(e); ok {
			s.firstExpiry = min(s.firstExpiry, newest)
		}
		if name, own := v.parseName(e.File.Path); own && v.Limits.classOf(e.File.Size) >= 0 {
			s.small = append(s.small, smallFile{e.File.Path, m.Path, name.kind, e.File.Size, e.File.Rows, *e.Sequence})
		}
		return nil
	})
}
