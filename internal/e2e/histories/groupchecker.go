//go:build cgo

package histories

import (
	"errors"
	"fmt"
	"sync"
)

// GroupChecker observes the members of one group. It checks that no acknowledged commit is lost and that no record is
// skipped.
type GroupChecker struct {
	ID string

	mu         sync.Mutex
	read       map[int32]map[int64]bool
	tried      map[int32]map[int64]bool // the offsets of all commits that were sent
	committed  map[int32]int64          // the highest acknowledged offset
	reads      int
	commits    int
	assigned   int
	violations []error
}

// NewGroupChecker returns a checker for the group with the given ID.
func NewGroupChecker(id string) *GroupChecker {
	return &GroupChecker{ID: id, read: map[int32]map[int64]bool{}, tried: map[int32]map[int64]bool{},
		committed: map[int32]int64{}}
}

// Counts returns the number of consumed records including redeliveries, of acknowledged partition commits, and of
// partition assignments.
func (g *GroupChecker) Counts() (reads, commits, assigned int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.reads, g.commits, g.assigned
}

func (g *GroupChecker) fail(format string, args ...any) {
	if len(g.violations) < 10 {
		g.violations = append(g.violations, fmt.Errorf(format, args...))
	}
}

// memberState is the checker's view of one member.
type memberState struct {
	g    *GroupChecker
	name string
	// For assigned partitions that have not been read yet, the offset acknowledged at assignment.
	minStart map[int32]int64
	last     map[int32]int64
}

func (g *GroupChecker) newMember(name string) *memberState {
	return &memberState{g: g, name: name, minStart: map[int32]int64{}, last: map[int32]int64{}}
}

// onAssigned must be called when partitions are assigned, before the member fetches their committed offsets. The member
// must then not start below any offset that has been acknowledged so far.
func (a *memberState) onAssigned(partitions ...int32) {
	a.g.mu.Lock()
	defer a.g.mu.Unlock()
	for _, p := range partitions {
		a.minStart[p] = a.g.committed[p]
		a.g.assigned++
	}
}

// onRecord must be called for each record, before its offset is committed.
func (a *memberState) onRecord(p int32, at int64) {
	g := a.g
	g.mu.Lock()
	defer g.mu.Unlock()
	if minStart, first := a.minStart[p]; first {
		delete(a.minStart, p)
		if at < minStart {
			g.fail("%s begins partition %d at offset %d, and %d was committed before it was assigned", a.name, p, at,
				minStart)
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

// beforeCommit must be called before a commit is sent.
func (a *memberState) beforeCommit(offsets map[int32]int64) {
	a.g.mu.Lock()
	defer a.g.mu.Unlock()
	for p, at := range offsets { // any order: independent
		mark(a.g.tried, p, at)
	}
}

// onCommitted must be called when a commit has been acknowledged.
func (a *memberState) onCommitted(offsets map[int32]int64) {
	a.g.mu.Lock()
	defer a.g.mu.Unlock()
	for p, at := range offsets { // any order: independent
		a.g.committed[p] = max(a.g.committed[p], at)
		a.g.commits++
	}
}

// check compares the consumed offsets with the given log end offsets, and returns all violations.
func (g *GroupChecker) check(ends map[int32]int64) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for p, end := range ends { // any order: independent
		for at := range end {
			if !g.read[p][at] {
				g.fail("no member has read offset %d of partition %d, and the group is past it", at, p)
				break
			}
		}
	}
	if len(g.violations) == 0 {
		return nil
	}
	return fmt.Errorf("group %s: %w", g.ID, errors.Join(g.violations...))
}
