package state

import (
	"fmt"
	"iter"
	"strings"
)

// The highest IDs have two kinds of entries that are not contexts. Earlier releases preserve them too,
// and would list an entry named "*" as a context.
const (
	floorEntry   = "floor"    // no context may assign this ID or a lower one
	restoreEntry = "restore " // followed by an Evidence.Restore for which the floor has been raised
)

const (
	// maxTenantID is the highest ID that a user who cannot configure the registry may import. Half of the IDs remain.
	maxTenantID = 1 << 30
	// maxFloor keeps a context with a very high ID from using up the IDs of all others.
	maxFloor = 3 << 29
	// restoreMargin is how many IDs may have been assigned after a backup was made.
	restoreMargin = 1 << 20
	// After a restore, the clock selects the first ID within restoreWindow. Two restores of one backup so continue at
	// different IDs, which are one apart for every millisPerID between them.
	restoreWindow = 1 << 24
	millisPerID   = 16
)

// Assigned summarizes the IDs that a registry has assigned. Sum never falls, so a lower one proves a loss.
type Assigned struct {
	Sum     int64 // of the highest IDs of all contexts
	Highest int32
}

func (a Assigned) String() string { return fmt.Sprintf("sum=%d,highest=%d", a.Sum, a.Highest) }

// ParseAssigned reads the result of Assigned.String.
func ParseAssigned(text string) (a Assigned, err error) {
	_, err = fmt.Sscanf(text, "sum=%d,highest=%d", &a.Sum, &a.Highest)
	return a, err
}

// Evidence is what the cluster knows about schema IDs apart from the schemas topic.
type Evidence struct {
	Assigned  []Assigned // as each broker has last recorded it
	Restore   string     // identifies the latest restore; empty if there was none
	NowMillis int64
}

// For returns a copy of the view that decides with the given formats and evidence.
func (v *View) For(formats Formats, evidence Evidence) *View {
	view := *v
	view.options.Formats, view.evidence = formats, evidence
	return &view
}

// Assigned returns the summary that a broker must record before it acknowledges a new ID.
func (v *View) Assigned() (a Assigned) {
	for used := range v.maxIDs.all() {
		if !strings.HasPrefix(used.context, restoreEntry) {
			a.Sum, a.Highest = a.Sum+int64(used.id), max(a.Highest, min(used.id, maxFloor))
		}
	}
	return a
}

// usedContexts iterates over the contexts that have assigned an ID.
func (v *View) usedContexts() iter.Seq[contextID] {
	return func(yield func(contextID) bool) {
		for used := range v.maxIDs.all() {
			if strings.HasPrefix(used.context, ".") && !yield(used) {
				return
			}
		}
	}
}

// Covers reports whether the view can no longer assign any of the IDs of a summary.
func (v *View) Covers(a Assigned) bool {
	return v.Assigned().Sum >= a.Sum || v.maxID(floorEntry) >= a.Highest
}

// highestIDs returns the value of the record that preserves the highest IDs.
func (v *View) highestIDs() noopValue {
	highest := noopValue{map[string]int32{}}
	for used := range v.maxIDs.all() {
		highest.MaxIDs[used.context] = used.id
	}
	return highest
}

// skipLostIDs returns the floor for new IDs. If the topic may have lost IDs, it first raises the floor above them.
func (d *decision) skipLostIDs() int32 {
	evidence, stored := &d.view.evidence, d.view.maxID(floorEntry)
	floor := stored
	for _, recorded := range evidence.Assigned {
		if !d.view.Covers(recorded) {
			floor = max(floor, min(recorded.Highest, maxFloor))
		}
	}
	restored := evidence.Restore != "" && d.view.maxID(restoreEntry+evidence.Restore) == 0
	if !restored && floor == stored {
		return floor
	}
	highest := d.view.highestIDs()
	if restored {
		least := int64(min(max(floor, d.view.Assigned().Highest), maxFloor)) + restoreMargin
		floor = max(floor, int32(least+(evidence.NowMillis/millisPerID-least)&(restoreWindow-1)))
		highest.MaxIDs[restoreEntry+evidence.Restore] = 1
	}
	highest.MaxIDs[floorEntry] = floor
	d.write(recordKey{kind: keyNoop}, marshal(highest))
	return floor
}

// requireImportableID keeps one user from using up the IDs of a context, and from taking an ID that the lost schema of
// another user may have had.
func (d *decision) requireImportableID(context string, floor int32) *Error {
	switch id := d.request.ID; {
	case d.administers():
	case id <= floor:
		return Errorf(Forbidden, "ID %d may belong to a schema that the registry has lost; import as a user with "+
			"ALTER_CONFIGS permission on the cluster.", id)
	case id > max(maxTenantID, d.view.maxID(context)):
		return Errorf(Forbidden, "Importing ID %d would leave too few IDs for other subjects; use an ID up to %d, or "+
			"import as a user with ALTER_CONFIGS permission on the cluster.", id, maxTenantID)
	}
	return nil
}
