package state

import (
	"fmt"
	"iter"
	"math"
	"strings"
)

// The map of highest IDs is keyed by context, except for the following two kinds of keys. Earlier releases preserve
// these keys too. Neither is named "*", because earlier releases would list that key as a context.
const (
	floorEntry   = "floor"    // key of the ID floor: all new IDs must be above this value
	restoreEntry = "restore " // key prefix for each Evidence.Restore that has raised the floor

	// gapEntry holds the end of the latest gap after a start. Unlike the floor, it does not restrict imports.
	gapEntry = restoreEntry + "/started"
)

const (
	// maxTenantID is the highest ID that a user without permission to configure the registry may import. It leaves half
	// of the ID range for other users.
	maxTenantID = 1 << 30
	// maxFloor limits the ID floor, which applies to all contexts. Without the limit, one context with a very high ID
	// could exhaust the IDs of all others.
	maxFloor = 3 << 29
	// restoreMargin is the number of IDs to skip after a restore, because they may have been assigned after the backup
	// was made.
	restoreMargin = 1 << 20
	// After a restore, the current time selects the first new ID within a range of restoreWindow IDs. Two restores of
	// the same backup therefore continue at different IDs: the first ID advances by one every millisPerID milliseconds.
	restoreWindow = 1 << 24
	millisPerID   = 16
	// The gap after a start follows the same rule, with a smaller window and one ID for each millisecond. Its margin is
	// a tenth of the window. The window is at most 1/gapShare of the remaining IDs, so restarts never exhaust them.
	gapWindow = 500_000
	gapShare  = 1000
)

// Assigned summarizes the schema IDs that a registry has assigned. Sum never decreases in normal operation, so a lower
// Sum proves that the schemas topic has lost records.
type Assigned struct {
	Sum     int64 // the sum of the highest IDs of all contexts
	Highest int32
}

func (a Assigned) String() string { return fmt.Sprintf("sum=%d,highest=%d", a.Sum, a.Highest) }

// ParseAssigned reads the result of Assigned.String.
func ParseAssigned(text string) (a Assigned, err error) {
	_, err = fmt.Sscanf(text, "sum=%d,highest=%d", &a.Sum, &a.Highest)
	return a, err
}

// Evidence is the information about assigned schema IDs that is stored outside the schemas topic. The registry uses it
// to detect that the topic has lost records, so that it does not assign their IDs again.
type Evidence struct {
	Assigned  []Assigned // the latest summary that each broker has recorded
	Restore   string     // identifies the latest restore; empty if there was none
	NowMillis int64
	// Started is set if the broker has started from existing data, which may be a disk snapshot. GapAtStart is the
	// result of View.Gap when the broker first read the topic. A gap that ends later was made after that start.
	Started    bool
	GapAtStart int32
}

// For returns a copy of the view that uses the given formats and evidence to evaluate requests.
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

// Covers reports whether the view accounts for all IDs in the summary, so that it cannot assign any of them again.
func (v *View) Covers(a Assigned) bool {
	return v.Assigned().Sum >= a.Sum || v.maxID(floorEntry) >= a.Highest
}

// Floor returns the highest ID that the registry has skipped because it may have been lost, or 0.
func (v *View) Floor() int32 { return v.maxID(floorEntry) }

// Gap returns the end of the latest gap after a start, or 0.
func (v *View) Gap() int32 { return v.maxID(gapEntry) }

// highestIDs returns the value of the record that preserves the highest IDs.
func (v *View) highestIDs() noopValue {
	highest := noopValue{MaxIDs: map[string]int32{}}
	for used := range v.maxIDs.all() {
		highest.MaxIDs[used.context] = used.id
	}
	return highest
}

// skipLostIDs returns the ID floor, and the ID above which the registry assigns new ones. If the schemas topic may have
// lost records, it first raises them above the IDs that those records may have had.
func (d *decision) skipLostIDs(assigns bool) (floor, above int32) {
	evidence, gap := &d.view.evidence, d.view.Gap()
	floor = d.view.Floor()
	for _, recorded := range evidence.Assigned {
		if !d.view.Covers(recorded) {
			floor = max(floor, min(recorded.Highest, maxFloor))
		}
	}
	restored := evidence.Restore != "" && d.view.maxID(restoreEntry+evidence.Restore) == 0
	if restored {
		least := int64(min(max(floor, gap, d.view.Assigned().Highest), maxFloor)) + restoreMargin
		floor = max(floor, int32(least+(evidence.NowMillis/millisPerID-least)&(restoreWindow-1)))
	}
	if assigns && evidence.Started && gap <= evidence.GapAtStart {
		gap = gapEnd(max(floor, gap, d.view.Assigned().Highest), evidence.NowMillis)
	}
	if restored || floor != d.view.Floor() || gap != d.view.Gap() {
		highest := d.view.highestIDs()
		if restored {
			highest.MaxIDs[restoreEntry+evidence.Restore] = 1
		}
		for key, id := range map[string]int32{floorEntry: floor, gapEntry: gap} { // any order: fills a map
			if id > 0 {
				highest.MaxIDs[key] = id
			}
		}
		d.write(recordKey{kind: keyNoop}, marshal(highest))
	}
	return floor, max(floor, gap)
}

// gapEnd returns the last ID of a gap that begins after highest. The margin covers the IDs that a broker has assigned
// without a restart since a snapshot. The time separates the starts from one snapshot.
func gapEnd(highest int32, nowMillis int64) int32 {
	window := min(gapWindow, (math.MaxInt32-int64(highest))/gapShare)
	if window == 0 {
		return highest
	}
	least := int64(highest) + window/10
	return int32(least + ((nowMillis-least)%window+window)%window)
}

// requireImportableID restricts the IDs that a user who is not an administrator may import. Such a user must not
// exhaust the IDs of a context, or import an ID that may have belonged to another user's lost schema.
func (d *decision) requireImportableID(context string, floor int32) *Error {
	switch id := d.request.ID; {
	case d.isAdministrator():
	case id <= floor:
		return Errorf(Forbidden, "ID %d may belong to a schema that the registry has lost; import as a user with "+
			"ALTER_CONFIGS permission on the cluster.", id)
	case id > max(maxTenantID, d.view.maxID(context)):
		return Errorf(Forbidden, "Importing ID %d would leave too few IDs for other subjects; use an ID up to %d, or "+
			"import as a user with ALTER_CONFIGS permission on the cluster.", id, maxTenantID)
	}
	return nil
}
