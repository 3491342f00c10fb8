package writer

import (
	"context"
	"math"
	"slices"

	"odradek/internal/iceberg/table"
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
	firstExpiry int64         // the lowest newest timestamp of a data file
	small       []smallFile   // the writer's own files that belong to a size class
	deletes     []table.Entry // the delete files
}

type smallFile struct {
	path, manifest       string
	kind                 fileKind
	size, rows, sequence int64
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
			s.deletes = append(s.deletes, *e)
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
