package balance

import (
	"cmp"
	"slices"
)

// Stored is a replica in a directory of a broker.
type Stored struct {
	Topic     string
	Partition int32
	Dir       string
	Bytes     int64
}

// DirMove takes a replica to another directory of its broker.
type DirMove struct {
	Stored
	Broker int32
	To     string
}

// EmptyDir plans that a directory has no replicas: each goes to the directory of the same broker
// that has the most room then. replicas are all that the broker has.
func EmptyDir(b *Broker, replicas []Stored, path string) (moves []DirMove, stuck []Stuck) {
	type place struct {
		path string
		room int64
		has  int
	}
	var places []place
	for i := range b.Dirs {
		if d := &b.Dirs[i]; d.Path != path && !d.Offline && !d.Cordoned {
			places = append(places, place{path: d.Path, room: d.room()})
		}
	}
	var leaving []Stored
	for _, r := range replicas {
		if r.Dir == path {
			leaving = append(leaving, r)
		} else if i := slices.IndexFunc(places, func(p place) bool { return p.path == r.Dir }); i >= 0 {
			places[i].has++
		}
	}
	slices.SortStableFunc(leaving, func(a, b Stored) int { return cmp.Compare(b.Bytes, a.Bytes) })
	for _, r := range leaving {
		why, best := NoDir, -1
		for i, p := range places {
			if why = NoRoom; p.room <= 0 || p.room < r.Bytes {
				continue
			}
			if best < 0 || r.Bytes >= leastBytes && p.room > places[best].room ||
				r.Bytes < leastBytes && p.has < places[best].has {
				best = i
			}
		}
		if best < 0 {
			stuck = append(stuck, Stuck{r.Topic, r.Partition, b.ID, why})
			continue
		}
		places[best].room -= r.Bytes
		places[best].has++
		moves = append(moves, DirMove{r, b.ID, places[best].path})
	}
	return moves, stuck
}
