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
	return nil, versionNotFound(r.Subject, r.Version)
}

func (d *decision) getVersion() *Error { return d.inAnyContext((*decision).getSubjectVersion) }

func (d *decision) getSubjectVersion() *Error {
	version, err := d.findVersion(d.request.Deleted && d.request.Version != Latest)
	if err != nil && d.request.Deleted { // the latest version is a deleted one only if all versions are deleted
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
	owner, version := d.findID()
	if owner == nil {
		return Errorf(SchemaNotFound, "Schema %d not found.", r.ID)
	}
	d.response.Version = owner
	if r.FetchMaxID {
		d.response.MaxID = d.view.maxID(owner.context)
	}
	if version != nil && d.allows(Describe, version.Subject) {
		d.response.Use = version
		return nil
	}
	for version := range d.view.withID(owner.context, r.ID) {
		if d.readable(version) {
			if r.Subject != "" && d.allows(Describe, version.Subject) {
				d.response.Use = version
			}
			return nil
		}
	}
	return schemaForbidden(r.ID)
}

// readableWithGUID returns one version for each context that has the request's GUID. The default context is first.
func (d *decision) readableWithGUID() (versions []*Version) {
	seen := map[string]bool{}
	for version := range d.view.withGUID(d.request.GUID) {
		if !seen[version.context] && d.readable(version) {
			seen[version.context], versions = true, append(versions, version)
		}
	}
	slices.SortFunc(versions, func(a, b *Version) int { return strings.Compare(a.context, b.context) })
	return versions
}

func (d *decision) getByGUID() *Error {
	guid := d.request.GUID
	if versions := d.readableWithGUID(); len(versions) > 0 {
		d.response.Version = versions[0]
		return nil
	}
	if d.view.ByGUID(guid) != nil {
		return schemaForbidden(guid)
	}
	return Errorf(SchemaNotFound, "Schema %s not found.", guid)
}

func (d *decision) listIDs() *Error {
	d.response.Versions = d.readableWithGUID()
	return nil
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

// visibleVersions returns the versions that match the request's prefix and whose subject the caller may describe.
func (d *decision) visibleVersions(deleted, latestOnly bool) (versions []*Version) {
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
	for _, version := range d.visibleVersions(r.Deleted || r.DeletedOnly, true) {
		if !r.DeletedOnly || d.view.Version(version.Subject, Latest) == nil {
			d.response.Names = append(d.response.Names, version.Subject)
		}
	}
	return nil
}

func (d *decision) listSchemas() *Error {
	r := &d.request
	versions := d.visibleVersions(r.Deleted, r.LatestOnly)
	if r.Aliases {
		versions = d.addAliased(versions)
	}
	d.response.Versions = slices.DeleteFunc(versions, func(v *Version) bool {
		return r.RuleType != "" && !hasRuleOfType(v.RuleSet, r.RuleType)
	})
	return nil
}

// addAliased finds the aliases that match the request's prefix, and adds the versions of the subjects that they name.
func (d *decision) addAliased(versions []*Version) []*Version {
	r := &d.request
	d.response.Aliases = map[string][]string{}
	for s := range d.view.settings.within(func(s *setting) int { return strings.Compare(s.key.kind, keyConfig) }) {
		alias := s.key.subject
		if !s.config.hasAlias() || !matchesPrefix(alias, r.Prefix) || !d.allows(Describe, alias) {
			continue
		}
		target := Qualify(alias, *s.config.Alias)
		if d.response.Aliases[target] == nil && !matchesPrefix(target, r.Prefix) && d.allows(Describe, target) {
			history := d.view.history(target, r.Deleted)
			if r.LatestOnly {
				history = history[max(len(history)-1, 0):]
			}
			versions = append(versions, history...)
		}
		d.response.Aliases[target] = append(d.response.Aliases[target], alias)
	}
	slices.SortFunc(versions, compareVersions)
	return versions
}

func matchesPrefix(subject, prefix string) bool {
	context, name := SplitSubject(subject)
	if wanted, anyContext := strings.CutPrefix(prefix, allContexts); anyContext {
		return strings.HasPrefix(name, wanted)
	}
	return context == contextOf(prefix) && strings.HasPrefix(subject, Qualify("", prefix))
}

func (d *decision) listVersions() *Error {
	r := &d.request
	history := d.view.history(r.Subject, r.Deleted || r.DeletedOnly)
	if len(history) == 0 {
		return subjectNotFound(r.Subject)
	}
	if r.DeletedAsNegative {
		history = d.view.history(r.Subject, true)
	}
	for _, version := range history {
		if version.Deleted && r.DeletedAsNegative {
			d.response.Numbers = append(d.response.Numbers, -version.Number)
		} else if version.Deleted || !r.DeletedOnly || r.DeletedAsNegative {
			d.response.Numbers = append(d.response.Numbers, version.Number)
		}
	}
	return nil
}

func (d *decision) listVersionsWithID() *Error {
	if err := d.getByID(); err != nil {
		return err
	}
	for version := range d.view.withID(d.response.Version.context, d.request.ID) {
		if (d.request.Deleted || !version.Deleted) && d.allows(Describe, version.Subject) {
			d.response.Versions = append(d.response.Versions, version)
		}
	}
	slices.SortFunc(d.response.Versions, compareVersions)
	return nil
}

func (d *decision) listReferrers() *Error { return d.inAnyContext((*decision).listSubjectReferrers) }

func (d *decision) listSubjectReferrers() *Error {
	if err := d.require(Describe, d.request.Subject); err != nil {
		return err
	}
	version, err := d.findVersion(d.request.Version != Latest)
	if err != nil {
		return err
	}
	var ids []int32
	for dependent := range d.view.dependents(version) {
		referrer := dependent.referrer
		if (!referrer.Deleted || d.request.Deleted) && d.allows(Describe, referrer.Subject) {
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
	for used := range d.view.usedContexts() {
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
