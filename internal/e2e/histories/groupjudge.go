//go:build cgo

package histories

import (
	"errors"
	"fmt"
	"sync"
)

// GroupJudge follows the members of one group, whose acknowledged commits must not be lost, and who must skip no record.
type GroupJudge struct {
	ID string

	mu        sync.Mutex
	read      map[int32]map[int64]bool
	tried     map[int32]map[int64]bool // offsets that a commit was sent with
	committed map[int32]int64          // the highest that was acknowledged
	reads     int
	commits   int
	assigned  int
	wrong     []error
}

// NewGroupJudge judges the group of a name.
func NewGroupJudge(id string) *GroupJudge {
	return &GroupJudge{ID: id, read: map[int32]map[int64]bool{}, tried: map[int32]map[int64]bool{}, committed: map[int32]int64{}}
}

// Counts are the records that were read, with those that were read again, the acknowledged commits of partitions, and how often one was assigned.
func (g *GroupJudge) Counts() (reads, commits, assigned int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.reads, g.commits, g.assigned
}

func (g *GroupJudge) fail(format string, args ...any) {
	if len(g.wrong) < 10 {
		g.wrong = append(g.wrong, fmt.Errorf(format, args...))
	}
}

// attendant is one member as the judge sees it.
type attendant struct {
	g     *GroupJudge
	name  string
	floor map[int32]int64 // of partitions that were assigned and not read yet: what had been acknowledged by then
	last  map[int32]int64
}

func (g *GroupJudge) attend(name string) *attendant {
	return &attendant{g: g, name: name, floor: map[int32]int64{}, last: map[int32]int64{}}
}

// given is called when partitions are assigned, before the member asks where the group stands in them: so it must not go back behind what was acknowledged until now.
func (a *attendant) given(partitions ...int32) {
	a.g.mu.Lock()
	defer a.g.mu.Unlock()
	for _, p := range partitions {
		a.floor[p] = a.g.committed[p]
		a.g.assigned++
	}
}

// got is called with each record, before any commit of it is sent.
func (a *attendant) got(p int32, at int64) {
	g := a.g
	g.mu.Lock()
	defer g.mu.Unlock()
	if floor, begins := a.floor[p]; begins {
		delete(a.floor, p)
		if at < floor {
			g.fail("%s begins partition %d at offset %d, and %d was committed before it was assigned", a.name, p, at, floor)
		}
		if at != 0 && !g.tried[p][at] {
			g.fail("%s begins partition %d at offset %d, which nobody committed", a.name, p, at)
		}
	} else if at != a.last[p]+1 {
		g.fail("%s reads offset %d of partition %d after offset %d", a.name, at, p, a.last[p])
	}
	a.last[p] = at
	mark(g.read, p, at)
	g.reads++
}

func mark(in map[int32]map[int64]bool, p int32, at int64) {
	if in[p] == nil {
		in[p] = map[int64]bool{}
	}
	in[p][at] = true
}

// tries is called before a commit is sent.
func (a *attendant) tries(offsets map[int32]int64) {
	a.g.mu.Lock()
	defer a.g.mu.Unlock()
	for p, at := range offsets { // any order: each by itself
		mark(a.g.tried, p, at)
	}
}

// committed is called when it was acknowledged.
func (a *attendant) committed(offsets map[int32]int64) {
	a.g.mu.Lock()
	defer a.g.mu.Unlock()
	for p, at := range offsets { // any order: each by itself
		a.g.committed[p] = max(a.g.committed[p], at)
		a.g.commits++
	}
}

// judge holds what was read against the log, whose ends are given.
func (g *GroupJudge) judge(ends map[int32]int64) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for p, end := range ends { // any order: each by itself
		for at := range end {
			if !g.read[p][at] {
				g.fail("no member has read offset %d of partition %d, and the group is past it", at, p)
				break
			}
		}
	}
	if len(g.wrong) == 0 {
		return nil
	}
	return fmt.Errorf("group %s: %w", g.ID, errors.Join(g.wrong...))
}
