package runtime

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"odradek/core/contract"
	"odradek/core/image"
	"odradek/core/replica/doubt"
	"odradek/disk/segment"
	"odradek/internal/base/trouble"
)

// doubtFiles are the files of a kept journal or a hole. They fail the health check until they are removed.
type doubtFiles struct {
	trouble   trouble.Trouble
	dir       *segment.Dir
	paths     []string
	isJournal bool

	doubt    doubt.Doubt // only the goroutine that runs the core uses it
	resolved atomic.Bool // the files are to be removed
}

// reportedHoles is the number of partitions with a hole that one health check names.
const reportedHoles = 5

// noteDoubts records what recovery has found in n.dirs.
func (n *Node) noteDoubts(dirs []*segment.Dir) {
	var list []*doubtFiles
	for i, d := range dirs {
		files := n.describeDoubts(d, n.dirs[i].path)
		stored, _ := d.ReadOptional(doubt.File) // Without it, earlier findings need an operator.
		var open []byte
		for k, f := range d.Findings() {
			files[k].doubt = doubt.New(f, stored)
			open = files[k].doubt.AppendTo(open)
		}
		if !slices.Equal(open, stored) {
			storeDoubts(d, open)
		}
		list = append(list, files...)
	}
	n.health.doubts.Store(&list)
}

// describeDoubts returns the files of each of a directory's findings.
func (n *Node) describeDoubts(d *segment.Dir, root string) (list []*doubtFiles) {
	id := int32(n.cfg.NodeID)
	for _, kept := range d.KeptJournals() {
		x := &doubtFiles{dir: d, isJournal: true}
		for _, name := range kept.Files {
			x.paths = append(x.paths, filepath.Join(root, name))
		}
		x.trouble = trouble.KeptJournal(id, kept.Why, x.paths)
		list = append(list, x)
	}
	for _, hole := range d.Holes() {
		marker := filepath.Join(root, hole.Marker)
		list = append(list, &doubtFiles{trouble: trouble.Hole(id, marker), dir: d, paths: []string{marker}})
	}
	return list
}

// storeDoubts ignores a failure. A missing list only leaves the files to an operator, and the logs of a failing disk
// take their directory offline.
func storeDoubts(d *segment.Dir, open []byte) {
	slot := contract.Slot{Dir: d.ID(), Name: doubt.File}
	_ = d.WriteSlot(contract.Store{Slot: slot, Bytes: open, Remove: open == nil})
}

// reviewDoubts is called with each image that is published after the node has become ready, before any response that
// depends on that image.
func (n *Node) reviewDoubts(img *image.Image) {
	for _, x := range *n.health.doubts.Load() {
		if !x.doubt.Review(img, n.cfg.NodeID, *n.voters.Load()) {
			continue
		}
		if x.doubt.State == doubt.Resolved {
			x.resolved.Store(true)
		} else {
			storeDoubts(x.dir, nil)
		}
	}
}

// watchDoubts returns when none is left, or when ctx ends. A health check must not wait for a disk.
func (n *Node) watchDoubts(ctx context.Context) {
	for list := n.health.doubts.Load(); len(*list) > 0; n.health.doubts.Store(list) {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
		list = new(slices.DeleteFunc(slices.Clone(*list), n.hasEnded))
	}
}

// hasEnded removes the files of a resolved doubt, and reports whether they are gone.
func (n *Node) hasEnded(x *doubtFiles) bool {
	if x.resolved.Swap(false) {
		n.log.Info("other replicas had all records that this node may have lost", "path", x.paths[0])
		for _, path := range x.paths {
			_ = os.Remove(path) // If that fails, health still names the file.
		}
	}
	return !slices.ContainsFunc(x.paths, func(path string) bool {
		_, err := os.Stat(path)
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// doubtTroubles returns the problems of all kept journals, and those of the first few holes.
func (n *Node) doubtTroubles() (journals, holes []trouble.Trouble) {
	if list := n.health.doubts.Load(); list != nil {
		for _, x := range *list {
			if x.isJournal {
				journals = append(journals, x.trouble)
			} else if len(holes) < reportedHoles {
				holes = append(holes, x.trouble)
			}
		}
	}
	return journals, holes
}
