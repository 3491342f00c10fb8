package runtime

import (
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"odradek/core/replica"
	"odradek/internal/base/trouble"
)

// reportedLosses is the number of replicas with lost offsets that one health check names.
const reportedLosses = 5

// losses holds the problems of the replicas with lost offsets.
type losses struct {
	checkedAt time.Time   // accessed only by the goroutine that runs the core
	checking  atomic.Bool // set while another goroutine looks for the files that accept a loss
	troubles  atomic.Pointer[[]trouble.Trouble]
}

// updateLosses refreshes them at most once per second. Only the goroutine that runs the core calls it.
func (n *Node) updateLosses() {
	l := &n.health.losses
	if !n.health.last.MayHaveLosses || time.Since(l.checkedAt) < time.Second || l.checking.Swap(true) {
		return
	}
	l.checkedAt = time.Now()
	ranges := n.core.LostRanges()
	go func() { // Neither the core nor a health check may wait for a disk.
		l.troubles.Store(new(n.unacceptedLosses(ranges)))
		l.checking.Store(false)
	}()
}

func (n *Node) unacceptedLosses(ranges []replica.LostRange) (list []trouble.Trouble) {
	for i := 0; i < len(ranges) && len(list) <= reportedLosses; i++ {
		r, id := &ranges[i], int32(n.cfg.NodeID)
		name, first, last := fmt.Sprint(r.Topic, "-", r.Partition), int64(r.From), int64(r.To)-1
		folder := filepath.Join(n.dirs[r.Dir].path, name)
		accepted := filepath.Join(folder, fmt.Sprintf("odradek-accepted-loss-%d-%d", first, last))
		if r.Offline {
			list = append(list, trouble.UnusableLog(id, name, folder))
		} else if _, err := os.Stat(accepted); err != nil {
			list = append(list, trouble.LostOffsets(id, name, first, last, accepted))
		}
	}
	if len(list) > reportedLosses {
		list = list[:reportedLosses]
		list[reportedLosses-1].Text += " (more partitions of this broker are affected, and are listed once you have " +
			"resolved these)"
	}
	return list
}

func (l *losses) list() []trouble.Trouble {
	if list := l.troubles.Load(); list != nil {
		return *list
	}
	return nil
}
