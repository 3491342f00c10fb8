package jobs

import (
	"strings"

	"odradek/disk/object"
)

// lister lists the object sizes in several directories below one prefix. One LIST request can cover several small
// directories.
type lister struct {
	*task
	prefix string
	page   []object.Info // unprocessed entries of the latest response
	ended  bool
	pages  int
}

// sizes returns the sizes of a directory's objects by key. Callers must request directories in ascending order.
func (l *lister) sizes(dir string) (map[string]int64, error) {
	sizes := map[string]int64{}
	for after := dir; ; {
		for ; len(l.page) > 0; l.page = l.page[1:] {
			if key := l.page[0].Key; strings.HasPrefix(key, dir) {
				sizes[key], after = l.page[0].Size, key
			} else if key > dir {
				return sizes, nil
			}
		}
		if l.ended {
			return sizes, nil
		}
		page, more, err := l.Store.List(l.ctx, l.prefix, after, false)
		if err != nil {
			return nil, err
		}
		l.page, l.ended, l.pages = page, !more || len(page) == 0, l.pages+1
	}
}
