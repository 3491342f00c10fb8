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

	"odradek/core/image"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/segment"
	"odradek/internal/base/trouble"
)

// doubt is the problem that logs may have lost their newest records, because of a corrupt journal or a hole. It lasts
// until its files are removed. The node removes them itself once other brokers have supplied the end of each log.
type doubt struct {
	trouble   trouble.Trouble
	paths     []string
	isJournal bool

	// waiting has the logs that another broker has yet to confirm. It is empty if the doubt is resolved, or if only an
	// operator can resolve it. Only the goroutine that runs the core uses it.
	waiting  []stream.ID
	resolved atomic.Bool
}

// reportedHoles is the number of partitions with a hole that one health check names.
const reportedHoles = 5

// noteDoubts records what recovery has found in n.dirs.
func (n *Node) noteDoubts(dirs []*segment.Dir) {
	var list []*doubt
	id := int32(n.cfg.NodeID)
	for i, d := range dirs {
		for _, kept := range d.KeptJournals() {
			x := &doubt{isJournal: true}
			for _, name := range kept.Files {
				x.paths = append(x.paths, filepath.Join(n.dirs[i].path, name))
			}
			x.trouble = trouble.KeptJournal(id, kept.Why, x.paths)
			if kept.IsNewDamage {
				x.waiting = d.Streams()
			}
			list = append(list, x)
		}
		for _, hole := range d.Holes() {
			marker := filepath.Join(n.dirs[i].path, hole.Marker)
			x := &doubt{trouble: trouble.Hole(id, marker), paths: []string{marker}}
			if hole.IsNew {
				x.waiting = []stream.ID{hole.Stream}
			}
			list = append(list, x)
		}
	}
	n.health.doubts.Store(&list)
}

// reviewDoubts is called with each image that is published after the node has become ready.
func (n *Node) reviewDoubts(img *image.Image) {
	for _, x := range *n.health.doubts.Load() {
		x.review(img, n.cfg.NodeID, *n.voters.Load())
	}
}

// review drops the logs that another broker has confirmed. If this node leads one first, nothing can confirm it any
// more, because the other replicas then follow this one.
func (x *doubt) review(img *image.Image, self record.NodeID, voters []record.NodeID) {
	if len(x.waiting) == 0 {
		return
	}
	leads := false
	x.waiting = slices.DeleteFunc(x.waiting, func(id stream.ID) bool {
		if id == stream.Metadata {
			return !slices.Equal(voters, []record.NodeID{self})
		}
		t, ok := img.TopicByID(id.Topic)
		if !ok || int(id.Partition) >= len(t.Partitions) {
			return true
		}
		p := t.Partitions[id.Partition]
		leads = leads || p.Leader == self
		isLedByOther := p.Leader != self && p.Leader != record.NoNode
		return isLedByOther && (slices.Contains(p.Isr, self) || !slices.Contains(p.Replicas, self))
	})
	x.resolved.Store(len(x.waiting) == 0)
	if leads {
		x.waiting = nil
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
func (n *Node) hasEnded(x *doubt) bool {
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
