package azure

import (
	"net/http"
	"path"
	"slices"
	"strings"

	"odradek/disk/object"
)

// An account with a hierarchical namespace (Data Lake Storage) has real directories. It lists blobs in another order,
// and keeps a directory after its last blob is deleted.

// listHierarchy returns all objects after a key, because no page shows which keys precede it. It derives the
// directories from the objects, so that it omits the empty ones.
func (c *call) listHierarchy(prefix, after string, dirs bool) (all []object.Info, err error) {
	for marker, first := "", true; first || marker != ""; first = false {
		var page []object.Info
		if page, marker, err = c.listPage(prefix, marker, false); err != nil {
			return nil, err
		}
		for i, o := range page {
			if dir, _, nested := strings.Cut(strings.TrimPrefix(o.Key, prefix), "/"); nested && dirs {
				page[i] = object.Info{Key: prefix + dir + "/"}
			}
		}
		page = slices.DeleteFunc(slices.Compact(page), func(o object.Info) bool { return o.Key <= after })
		all = append(all, page...)
	}
	slices.SortFunc(all, func(a, b object.Info) int { return strings.Compare(a.Key, b.Key) })
	return slices.Compact(all), nil
}

// removeDirectory removes the directory of a deleted blob, so that expired restore points do not lengthen each listing.
// The service rejects the request unless the directory is empty.
func (c *call) removeDirectory(key string) {
	if dir := path.Dir(key); c.store.hierarchical.Load() && dir != "." {
		_, _ = c.exchange(c.newRequest(http.MethodDelete, dir, nil), http.StatusAccepted)
	}
}
