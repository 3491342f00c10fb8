package jobs

import (
	"strings"

	"odradek/disk/object"
)

// lister reads the sizes of the objects in some directories below one prefix. Small directories share a request.
type lister struct {
	*task
	prefix string
	page   []object.Info // what remains of the latest response
	ended  bool
	pages  int
}

// sizes returns the objects of a directory by key. Directories must be asked for in ascending order.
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
