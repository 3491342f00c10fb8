package state

import (
	"slices"
	"strings"
)

// findVersion returns the version that the request names.
func (d *decision) findVersion(deleted bool) (*Version, *Error) {
	r := &d.request
	version := d.view.Version(r.Subject, r.Version)
	if r.Version == Latest && deleted {
		version = last(d.view.history(r.Subject, true))
	}
	switch {
	case version != nil && (deleted || !version.Deleted):
		return version, nil
	case len(d.view.history(r.Subject, deleted)) == 0:
		return nil, subjectNotFound(r.Subject)
	}
	return nil, Errorf(VersionNotFound, "Version %d not found in subject '%s'.", r.Version, r.Subject)
}

func (d *decision) getVersion() *Error {
	version, err := d.findVersion(d.request.Deleted && d.request.Version != Latest)
	if err != nil && d.request.Deleted { // the latest version is a deleted one only if all are deleted
		version, err = d.findVersion(true)
	}
	if err != nil || !d.readable(version) {
		if denied := d.require(Describe, d.request.Subject); denied != nil {
			return denied
		}
	}
	d.response.Version = version
	return err
}

func (d *decision) getByID() *Error {
	r := &d.request
	owner := d.view.owner(contextOf(r.Subject), r.ID)
	if owner == nil && r.Subject != "" && contextOf(r.Subject) == defaultContext {
		owner = d.ownerInOtherContext()
	}
	if owner == nil {
		return Errorf(SchemaNotFound, "Schema %d not found.", r.ID)
	}
	d.response.Version = owner
	if r.FetchMaxID {
		d.response.MaxID = d.view.maxID(owner.context)
	}
	for use := range d.view.withID(owner.context, r.ID) {
		if d.readable(use) {
			return nil
		}
	}
	return schemaForbidden(r.ID)
}

// ownerInOtherContext serves a deserializer that knows the name of its subject, but not the context.
func (d *decision) ownerInOtherContext() *Version {
	for use := range d.view.byID.within(func(x *Version) int { return x.compareID(x.context, d.request.ID) }) {
		if _, name := SplitSubject(use.Subject); name == d.request.Subject {
			return d.view.owner(use.context, use.ID)
		}
	}
	return nil
}

func (d *decision) getByGUID() *Error {
	guid := d.request.GUID
	for use := range d.view.withGUID(guid) {
		if d.readable(use) {
			d.response.Version = use
			return nil
		}
	}
	if d.view.ByGUID(guid) != nil {
		return schemaForbidden(guid)
	}
	return Errorf(SchemaNotFound, "Schema %s not found.", guid)
}

func (d *decision) getByMetadata() *Error {
	r := &d.request
	history := d.view.history(r.Subject, r.Deleted)
	if len(history) == 0 {
		return subjectNotFound(r.Subject)
	}
	for _, version := range slices.Backward(history) {
		properties, matches := decoded[metadata](version.Metadata).Properties, version.Metadata != ""
		for key, want := range r.Properties { // any order: all must match
			got, ok := properties[key]
			matches = matches && ok && string(got) == want
		}
		if matches {
			d.response.Version = version
			return nil
		}
	}
	return schemaNotFound(r.Subject)
}

// visible returns the versions that match the request's prefix and whose subject the caller may describe.
func (d *decision) visible(deleted, latestOnly bool) (versions []*Version) {
	var previous *Version
	allowed := false
	for version := range d.view.withPrefix(d.request.Prefix) {
		if version.Deleted && !deleted {
			continue
		}
		if previous == nil || previous.Subject != version.Subject {
			allowed = d.allows(Describe, version.Subject)
		} else if allowed && latestOnly {
			versions = versions[:len(versions)-1]
		}
		if previous = version; allowed {
			versions = append(versions, version)
		}
	}
	return versions
}

func (d *decision) listSubjects() *Error {
	r := &d.request
	for _, version := range d.visible(r.Deleted || r.DeletedOnly, true) {
		if !r.DeletedOnly || d.view.Version(version.Subject, Latest) == nil {
			d.response.Names = append(d.response.Names, version.Subject)
		}
	}
	return nil
}

func (d *decision) listSchemas() *Error {
	d.response.Versions = d.visible(d.request.Deleted, d.request.LatestOnly)
	return nil
}

func (d *decision) listVersions() *Error {
	r := &d.request
	history := d.view.history(r.Subject, r.Deleted || r.DeletedOnly)
	if len(history) == 0 {
		return subjectNotFound(r.Subject)
	}
	for _, version := range history {
		if version.Deleted || !r.DeletedOnly {
			d.response.Numbers = append(d.response.Numbers, version.Number)
		}
	}
	return nil
}

func (d *decision) listUses() *Error {
	if err := d.getByID(); err != nil {
		return err
	}
	for use := range d.view.withID(d.response.Version.context, d.request.ID) {
		if (d.request.Deleted || !use.Deleted) && d.allows(Describe, use.Subject) {
			d.response.Versions = append(d.response.Versions, use)
		}
	}
	slices.SortFunc(d.response.Versions, compareVersions)
	return nil
}

func (d *decision) listReferrers() *Error {
	version, err := d.findVersion(d.request.Version != Latest)
	if err != nil {
		return err
	}
	var ids []int32
	for dependent := range d.view.dependents(version) {
		if referrer := dependent.referrer; !referrer.Deleted && d.allows(Describe, referrer.Subject) {
			ids = append(ids, referrer.ID)
		}
	}
	slices.Sort(ids)
	d.response.Numbers = slices.Compact(ids)
	return nil
}

func (d *decision) listContexts() *Error {
	names := []string{defaultContext}
	for declared := range d.view.settings.within(func(s *setting) int {
		return strings.Compare(s.key.kind, keyContext)
	}) {
		if d.allows(Describe, joinSubject(declared.key.subject, "")) {
			names = append(names, declared.key.subject)
		}
	}
	for used := range d.view.maxIDs.all() {
		for version := range d.view.withPrefix(joinSubject(used.context, "")) {
			if used.context == defaultContext || d.allows(Describe, version.Subject) {
				names = append(names, used.context)
				break
			}
		}
	}
	slices.Sort(names)
	d.response.Names = slices.Compact(names)
	return nil
}
