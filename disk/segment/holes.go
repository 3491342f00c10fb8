package segment

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"odradek/core/stream"
	"odradek/disk/segment/batchscan"
	"odradek/disk/segment/formats"
	"odradek/disk/vfs"
)

// HoleMarker is an empty file in the directory of a log that recovery has truncated before intact batches. The node
// fails its health check while the file exists.
const HoleMarker = "odradek-hole"

// Hole describes a log that has the marker.
type Hole struct {
	Stream stream.ID
	Marker string // its path, relative to the log directory
	IsNew  bool   // no earlier start has left the marker
}

type holeList struct {
	mu   sync.Mutex // partitions are recovered concurrently
	list []Hole
}

// Holes returns the logs in which this recovery or an earlier one has found a hole, sorted by name.
func (d *Dir) Holes() []Hole {
	slices.SortFunc(d.holes.list, func(a, b Hole) int { return strings.Compare(a.Marker, b.Marker) })
	return d.holes.list
}

func (d *Dir) recordHole(r *recovery) {
	if wasMarked := slices.Contains(r.names, HoleMarker); wasMarked || r.foundHole {
		d.holes.mu.Lock()
		defer d.holes.mu.Unlock()
		d.holes.list = append(d.holes.list, Hole{r.log.id, r.log.folder + "/" + HoleMarker, !wasMarked})
	}
}

// maxTornBytes limits the copy that keepBehindHole makes.
const maxTornBytes = 64 << 20

// keepBehindHole saves the intact batches between pos and end, before recovery truncates the active segment at pos. A
// power loss leaves such batches behind a write that never reached the disk, and then none of them was durable. But a
// sector that the disk has zeroed later looks the same.
func (r *recovery) keepBehindHole(sc *batchscan.Scanner, pos, end int64) error {
	budget := int64(behindBytesMax)
	at, first, err := r.search(sc, pos+1, &budget)
	if first == nil || err != nil {
		return err
	}
	name := formats.TruncatedName(first.BaseOffset, first.LeaderEpoch)
	r.writer.warn(Warning{Message: "recovery has truncated intact batches behind a hole", Path: sc.Path,
		Hint: fmt.Sprintf("the log now ends at offset %d; if there is space, %s keeps the batches from offset %d on",
			r.log.next, name, first.BaseOffset)})
	end = min(max(end, at+int64(first.Size)), at+maxTornBytes)
	if err := r.writer.saveTruncated(r.log, name, []fileSpan{{sc.File, at, end}}, end-at); err != nil {
		return err
	}
	r.foundHole = true
	if err := touch(r.writer.fs, r.log.folder+"/"+HoleMarker); err != nil && !errors.Is(err, vfs.ErrNoSpace) {
		return err
	}
	return r.writer.fs.SyncDir(r.log.folder)
}
