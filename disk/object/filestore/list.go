package filestore

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/disk/object"
	"odradek/disk/object/progress"
)

// pageSize is the largest number of keys that List returns.
const pageSize = 1000

// List implements object.Store.
func (s *Store) List(ctx context.Context, prefix, after string, dirs bool) ([]object.Info, bool, error) {
	l := &listing{prefix: prefix, after: after, folders: dirs}
	err := s.do(ctx, "LIST", prefix, func(ctx context.Context, watch *progress.Watch) error {
		dir := prefix[:strings.LastIndexByte(prefix, '/')+1]
		err := l.walk(ctx, watch, dir)
		if errors.Is(err, fs.ErrNotExist) {
			return s.checkMounted(filepath.Join(pathOf(dir), "*"))
		}
		return err
	})
	if err != nil {
		return nil, false, err
	}
	return l.page[:min(len(l.page), pageSize)], len(l.page) > pageSize, nil
}

// listing collects one page, and one more entry if there is one.
type listing struct {
	prefix, after string
	folders       bool
	page          []object.Info
}

func (l *listing) walk(ctx context.Context, watch *progress.Watch, dir string) error {
	entries, err := os.ReadDir(pathOf(dir))
	if err != nil {
		return err
	}
	byKey := map[string]fs.DirEntry{}
	for _, entry := range entries {
		key := dir + entry.Name()
		if entry.IsDir() {
			key += "/"
		}
		if strings.HasPrefix(key, l.prefix) && !strings.HasPrefix(entry.Name(), temporaryPrefix) {
			byKey[key] = entry
		}
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		if err := ctx.Err(); err != nil || len(l.page) > pageSize {
			return err
		}
		watch.Touch()
		if err := l.add(ctx, watch, key, byKey[key]); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err // an entry that was deleted meanwhile is no error
		}
	}
	return nil
}

func (l *listing) add(ctx context.Context, watch *progress.Watch, key string, entry fs.DirEntry) error {
	switch {
	case entry.IsDir() && !l.folders && (key > l.after || strings.HasPrefix(l.after, key)):
		return l.walk(ctx, watch, key)
	case key <= l.after:
	case entry.IsDir():
		l.page = append(l.page, object.Info{Key: key})
	default:
		info, err := entry.Info()
		if err != nil {
			return err
		}
		l.page = append(l.page, object.Info{Key: key, Size: info.Size()})
	}
	return nil
}
