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

	// copyEntry holds the time until which copied files have raised the floor, in seconds since 2020.
	copyEntry = restoreEntry + "/copied"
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
	// CopiedMillis is when this broker's files were copied or unpacked from a backup, or 0.
	CopiedMillis int64
}

// StoreCheck is what a broker knows about the owner of the object store.
type StoreCheck struct {
	Conflict bool // the store is newer than the metadata, or a clone also uses it
	Failing  bool // the brokers cannot use the store
	// PendingToken is the ownership token at the broker's start, until the brokers have checked the store.
	PendingToken string
	// Age is how long that check has run, and Timeout how long a registration waits for it, both in nanoseconds.
	Age, Timeout int64
}

// Restore returns the part of Evidence.Restore that the metadata lacks. If the brokers have been unable to read the
// object store since their start, they cannot rule out a restore. The token stays the same during such an outage, so
// the registry skips IDs only once.
func (c StoreCheck) Restore() string {
	switch {
	case c.Conflict:
		return "/conflict"
	case c.PendingToken != "" && (c.Failing || c.Age > c.Timeout/2):
		return "/unchecked/" + c.PendingToken
	}
	return ""
}

func secondsSince2020(unixMillis int64) int32 {
	return int32(min(max(unixMillis/1000-1_577_836_800, 0), math.MaxInt32))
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

// highestIDs returns the value of the record that preserves the highest IDs.
func (v *View) highestIDs() noopValue {
	highest := noopValue{MaxIDs: map[string]int32{}}
	for used := range v.maxIDs.all() {
		highest.MaxIDs[used.context] = used.id
	}
	return highest
}

// skipLostIDs returns the ID floor: every new ID must be higher. If the schemas topic may have lost records, it first
// raises the floor above the IDs that those records may have had.
func (d *decision) skipLostIDs() int32 {
	evidence, stored := &d.view.evidence, d.view.maxID(floorEntry)
	floor := stored
	for _, recorded := range evidence.Assigned {
		if !d.view.Covers(recorded) {
			floor = max(floor, min(recorded.Highest, maxFloor))
		}
	}
	restored := evidence.Restore != "" && d.view.maxID(restoreEntry+evidence.Restore) == 0
	copied := secondsSince2020(evidence.CopiedMillis) > d.view.maxID(copyEntry)
	if !restored && !copied && floor == stored {
		return floor
	}
	highest := d.view.highestIDs()
	if restored || copied {
		least := int64(min(max(floor, d.view.Assigned().Highest), maxFloor)) + restoreMargin
		floor = max(floor, int32(least+(evidence.NowMillis/millisPerID-least)&(restoreWindow-1)))
	}
	if restored {
		highest.MaxIDs[restoreEntry+evidence.Restore] = 1
	}
	if copied { // the current time also covers the copies of the other brokers
		highest.MaxIDs[copyEntry] = secondsSince2020(max(evidence.NowMillis, evidence.CopiedMillis))
	}
	highest.MaxIDs[floorEntry] = floor
	d.write(recordKey{kind: keyNoop}, marshal(highest))
	return floor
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
