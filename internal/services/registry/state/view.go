package state

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"strings"
)

// View is an immutable snapshot of the registry. It is safe for concurrent use, and its lookups take no lock.
type View struct {
	options Options
	end     int64
	stats   Stats

	evidence Evidence // set by For

	versions     tree[*Version]    // by subject and number
	byID         tree[*Version]    // by ID, context and offset, so the first claim of an ID sorts first
	byGUID       tree[*Version]    // by GUID, subject and number
	unverified   tree[*Version]    // the versions whose text may not be canonical
	references   tree[dependency]  // by referenced version
	settings     tree[*setting]    // configs, modes and declared contexts
	maxIDs       tree[contextID]   // by context
	keyEncodings tree[keyEncoding] // serialized keys in the log that the other trees do not imply
	recent       []appliedRecordID // the latest records; only ever appended to, so views can share it

	deletedIDs     tree[deletedID] // by ID and context
	deletedIDCount int
}

// Stats are the totals of a view.
type Stats struct {
	Subjects  int   // including soft-deleted subjects
	Versions  int   // including soft-deleted versions
	Bytes     int64 // of all versions
	Skipped   int64 // unreadable records
	Conflicts int64 // records that claimed the ID of a different schema
}

type dependency struct {
	target   recordKey
	referrer *Version
}

type contextID struct {
	context string
	id      int32
}

type appliedRecordID struct {
	offset  int64
	writeID string
}

func emptyView(options Options) View {
	v := View{options: options}
	v.versions.compare, v.unverified.compare = compareVersions, compareVersions
	v.byID.compare = func(a, b *Version) int {
		return cmp.Or(a.compareID(b.context, b.ID), cmp.Compare(a.offset, b.offset))
	}
	v.byGUID.compare = func(a, b *Version) int {
		if order := bytes.Compare(a.GUID[:], b.GUID[:]); order != 0 {
			return order
		}
		return compareVersions(a, b)
	}
	v.references.compare = func(a, b dependency) int {
		return cmp.Or(a.target.compare(b.target), compareVersions(a.referrer, b.referrer))
	}
	v.settings.compare = func(a, b *setting) int { return a.key.compare(b.key) }
	v.maxIDs.compare = func(a, b contextID) int { return strings.Compare(a.context, b.context) }
	v.deletedIDs.compare = deletedID.compare
	v.keyEncodings.compare = func(a, b keyEncoding) int {
		return cmp.Or(a.key.compare(b.key), strings.Compare(a.bytes, b.bytes))
	}
	return v
}

func compareVersions(a, b *Version) int { return a.compareName(b.Subject, b.Number) }

func (v *Version) compareName(subject string, number int32) int {
	return cmp.Or(strings.Compare(v.Subject, subject), cmp.Compare(v.Number, number))
}

func (v *Version) compareID(context string, id int32) int {
	if v.ID != id {
		return cmp.Compare(v.ID, id)
	}
	return strings.Compare(v.context, context)
}

// End returns the offset of the next record to apply.
func (v *View) End() int64 { return v.end }

// Stats returns the totals of the view.
func (v *View) Stats() Stats { return v.stats }

// ByID returns a version, possibly soft-deleted, that has the ID in the default context. It returns nil if none has.
func (v *View) ByID(id int32) *Version { return v.owner(defaultContext, id) }

// ByGUID returns a version, possibly soft-deleted, that has the GUID in any context. It returns nil if none has.
func (v *View) ByGUID(guid GUID) *Version {
	return v.byGUID.first(func(x *Version) int { return bytes.Compare(x.GUID[:], guid[:]) })
}

// AllByID returns the versions, including soft-deleted ones, that have the ID in the default context.
func (v *View) AllByID(id int32) iter.Seq[*Version] { return v.withID(defaultContext, id) }

// AllByGUID returns the versions, including soft-deleted ones, that have the GUID in any context.
func (v *View) AllByGUID(guid GUID) iter.Seq[*Version] { return v.withGUID(guid) }

// Live returns the subject's version with the given GUID, or nil if it has none that is not deleted.
func (v *View) Live(subject string, guid GUID) *Version {
	return v.findLive(subject, guid, func(*Version) bool { return true })
}

// LiveID returns the subject's version with the given ID, or nil if it has none that is not deleted.
func (v *View) LiveID(subject string, id int32) *Version {
	owner := v.owner(contextOf(subject), id)
	if owner == nil || owner.Subject == subject && !owner.Deleted {
		return owner
	}
	if found := v.findLive(subject, owner.GUID, func(x *Version) bool { return x.ID == id }); found != nil {
		return found
	}
	if v.stats.Conflicts > 0 { // another registry may have stored one ID with different texts
		for x := range v.withID(owner.context, id) {
			if x.Subject == subject && !x.Deleted {
				return x
			}
		}
	}
	return nil
}

func (v *View) findLive(subject string, guid GUID, accept func(*Version) bool) *Version {
	for x := range v.byGUID.within(func(x *Version) int {
		return cmp.Or(bytes.Compare(x.GUID[:], guid[:]), strings.Compare(x.Subject, subject))
	}) {
		if !x.Deleted && accept(x) {
			return x
		}
	}
	return nil
}

// Version returns a version, possibly soft-deleted, or nil. The number Latest selects the last one that is not deleted.
func (v *View) Version(subject string, number int32) *Version {
	if number == Latest {
		return last(v.history(subject, false))
	}
	return v.versions.first(func(x *Version) int { return x.compareName(subject, number) })
}

// owner returns the version that defines a schema ID. If several versions have the ID, that is the one whose record is
// first in the compacted log.
func (v *View) owner(context string, id int32) *Version {
	return v.byID.first(func(x *Version) int { return x.compareID(context, id) })
}

func (v *View) withID(context string, id int32) iter.Seq[*Version] {
	return v.byID.within(func(x *Version) int { return x.compareID(context, id) })
}

func (v *View) withGUID(guid GUID) iter.Seq[*Version] {
	return v.byGUID.within(func(x *Version) int { return bytes.Compare(x.GUID[:], guid[:]) })
}

func (v *View) hasSubject(subject string) bool {
	return v.versions.first(func(x *Version) int { return strings.Compare(x.Subject, subject) }) != nil
}

// history returns the versions of a subject in ascending order.
func (v *View) history(subject string, deleted bool) (versions []*Version) {
	for x := range v.versions.within(func(x *Version) int { return strings.Compare(x.Subject, subject) }) {
		if deleted || !x.Deleted {
			versions = append(versions, x)
		}
	}
	return versions
}

// withPrefix iterates over the versions whose subject starts with the prefix and is in the prefix's context.
func (v *View) withPrefix(prefix string) iter.Seq[*Version] {
	name, anyContext := strings.CutPrefix(prefix, allContexts)
	prefix = Qualify("", prefix)
	return func(yield func(*Version) bool) {
		for x := range v.versions.within(func(x *Version) int {
			if anyContext || strings.HasPrefix(x.Subject, prefix) {
				return 0
			}
			return strings.Compare(x.Subject, prefix)
		}) {
			matches := x.context == contextOf(prefix)
			if anyContext {
				_, own := SplitSubject(x.Subject)
				matches = strings.HasPrefix(own, name)
			}
			if matches && !yield(x) {
				return
			}
		}
	}
}

// inScope returns the versions of a subject, of a context, or of the whole registry if the scope is empty.
func (v *View) inScope(scope string) iter.Seq[*Version] {
	if scope == "" || scope == globalContext {
		return v.versions.all()
	}
	if _, name := SplitSubject(scope); name == "" {
		return v.withPrefix(scope)
	}
	return slices.Values(v.history(scope, true))
}

func (v *View) dependents(target *Version) iter.Seq[dependency] {
	return v.references.within(func(d dependency) int { return d.target.compare(target.key()) })
}

func (v *View) maxID(context string) int32 {
	return v.maxIDs.first(func(c contextID) int { return strings.Compare(c.context, context) }).id
}

// writeIDAt returns the write ID of a recent record. known is false if the record is old or was never applied.
func (v *View) writeIDAt(offset int64) (id string, known bool) {
	i, known := slices.BinarySearchFunc(v.recent, offset, func(r appliedRecordID, offset int64) int {
		return cmp.Compare(r.offset, offset)
	})
	if !known {
		return "", false
	}
	return v.recent[i].writeID, true
}

func last(versions []*Version) *Version {
	if len(versions) == 0 {
		return nil
	}
	return versions[len(versions)-1]
}
