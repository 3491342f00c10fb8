package balance

import (
	"cmp"
	"slices"
)

// Stored is a replica and the log directory that stores it.
type Stored struct {
	Topic     string
	Partition int32
	Dir       string
	Bytes     int64
}

// DirMove moves a replica to another log directory of the same broker.
type DirMove struct {
	Stored
	Broker int32
	To     string
}

// EmptyDir plans to move all replicas out of the log directory path. Each replica goes to the broker's directory with
// the most remaining space or, if it is tiny, with the fewest replicas. replicas must list all replicas of the broker.
func EmptyDir(b *Broker, replicas []Stored, path string) (moves []DirMove, stuck []Stuck) {
	type target struct {
		path     string
		headroom int64
		replicas int
	}
	var targets []target
	for i := range b.Dirs {
		if d := &b.Dirs[i]; d.Path != path && !d.Offline && !d.Cordoned {
			targets = append(targets, target{path: d.Path, headroom: d.Headroom()})
		}
	}
	var leaving []Stored
	for _, r := range replicas {
		if r.Dir == path {
			leaving = append(leaving, r)
		} else if i := slices.IndexFunc(targets, func(p target) bool { return p.path == r.Dir }); i >= 0 {
			targets[i].replicas++
		}
	}
	slices.SortStableFunc(leaving, func(a, b Stored) int { return cmp.Compare(b.Bytes, a.Bytes) })
	for _, r := range leaving {
		why, best := NoDir, -1
		for i, p := range targets {
			if why = NoRoom; p.headroom <= 0 || p.headroom < r.Bytes {
				continue
			}
			if best < 0 || r.Bytes >= minBytes && p.headroom > targets[best].headroom ||
				r.Bytes < minBytes && p.replicas < targets[best].replicas {
				best = i
			}
		}
		if best < 0 {
			stuck = append(stuck, Stuck{r.Topic, r.Partition, b.ID, why})
			continue
		}
		targets[best].headroom -= r.Bytes
		targets[best].replicas++
		moves = append(moves, DirMove{r, b.ID, targets[best].path})
	}
	return moves, stuck
}
