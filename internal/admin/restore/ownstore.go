package restore

import (
	"context"
	"slices"
	"strings"

	"odradek/core/record"
)

// skipEmptyTarget selects the backup to restore if the URL contains exactly two backups, and one of them is the target
// cluster's own backup with nothing to restore. A new cluster with backup.enable=true creates such an empty backup as
// soon as it starts.
func (r *restoreRun) skipEmptyTarget(ctx context.Context, ownStore string) {
	own, err := record.ParseUUID(ownStore)
	if err != nil || r.backup.store != (record.UUID{}) || r.SecurityOnly {
		return
	}
	ids, err := r.backup.reader.Stores(ctx) // backup.history reports the errors of the store
	if err != nil || !slices.Contains(ids, own) {
		return
	}
	others := slices.DeleteFunc(ids, func(id record.UUID) bool {
		if id == own {
			return true
		}
		h, err := r.backup.reader.History(ctx, id)
		return err == nil && len(h.Numbers) == 0
	})
	if len(others) == 1 && r.backup.neverHadTopics(ctx, own) {
		r.backup.store = others[0]
		r.note("restoring from store %s, because the restore points of this cluster have no topics", others[0])
	}
}

// neverHadTopics reports whether all restore points of a store are readable and have only internal topics. It checks
// all of them, and not only the newest, because the user may want to undo the deletion of all topics.
func (b *backup) neverHadTopics(ctx context.Context, store record.UUID) bool {
	history, err := b.reader.History(ctx, store)
	if err != nil {
		return false
	}
	for _, number := range slices.Backward(history.Numbers) {
		point, err := b.reader.Open(ctx, store, number)
		if err != nil {
			return false
		}
		catalog, err := point.Catalog(ctx)
		if err != nil {
			return false
		}
		for t := range catalog.Topics() {
			if !strings.HasPrefix(t.Name, "__") {
				return false
			}
		}
	}
	return true
}
