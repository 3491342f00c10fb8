package state

import "fmt"

func (d *decision) deleteSubject() *Error {
	r := &d.request
	all, live := d.view.history(r.Subject, true), d.view.history(r.Subject, false)
	targets := live
	switch {
	case len(all) == 0:
		return subjectNotFound(r.Subject)
	case r.Permanent && len(live) > 0:
		return Errorf(SubjectNotSoftDeleted, "Subject '%s' is not soft-deleted; first delete it without "+
			"permanent=true.", r.Subject)
	case r.Permanent:
		targets = all
	case len(live) == 0:
		return Errorf(SubjectSoftDeleted, "Subject '%s' is already soft-deleted; add permanent=true to remove it.",
			r.Subject)
	}
	for _, version := range targets {
		if err := d.requireDeletable(version); err != nil {
			return err
		}
		d.response.Numbers = append(d.response.Numbers, version.Number)
	}
	d.removeOrphans()
	if !r.Permanent {
		// Compaction will remove the previous DELETE_SUBJECT record, so the new record must also cover the versions
		// that were deleted earlier.
		d.write(recordKey{kind: keyDeleteSubject, subject: r.Subject},
			marshal(deleteSubjectValue{r.Subject, last(all).Number}))
		return nil
	}
	d.removeVersions(targets)
	d.write(recordKey{kind: keyDeleteSubject, subject: r.Subject}, nil)
	d.removeSetting(keyConfig)
	d.removeSetting(keyMode)
	return nil
}

func (d *decision) deleteVersion() *Error {
	r := &d.request
	version, err := d.findVersion(r.Permanent || r.Version != Latest)
	switch {
	case err != nil:
		return err
	case r.Permanent && !version.Deleted:
		return Errorf(VersionNotSoftDeleted, "Version %d of subject '%s' is not soft-deleted; first delete it "+
			"without permanent=true.", version.Number, r.Subject)
	case !r.Permanent && version.Deleted:
		return Errorf(VersionSoftDeleted, "Version %d of subject '%s' is already soft-deleted; add permanent=true "+
			"to remove it.", version.Number, r.Subject)
	}
	if err := d.requireDeletable(version); err != nil {
		return err
	}
	if d.response.Version = version; r.Permanent {
		d.removeVersions([]*Version{version})
	} else {
		d.writeVersion(version.softDeleted())
	}
	return nil
}

// requireDeletable returns an error if the subject is read-only or another version references this one. Clients can
// still fetch a soft-deleted schema by ID, so a reference from such a schema prevents a permanent delete.
func (d *decision) requireDeletable(version *Version) *Error {
	if err := d.requireWritable(); err != nil {
		return err
	}
	r := &d.request
	for dependent := range d.view.dependents(version) {
		referrer := dependent.referrer
		if referrer.Deleted && !r.Permanent || r.Kind == DeleteSubject && referrer.Subject == r.Subject {
			continue
		}
		name, how := fmt.Sprintf("schema %d", referrer.ID), ""
		if d.allows(Describe, referrer.Subject) {
			name = fmt.Sprintf("version %d of subject '%s'", referrer.Number, referrer.Subject)
		}
		if r.Permanent {
			how = " permanently"
		}
		return Errorf(StillReferenced, "Version %d of subject '%s' is referenced by %s; first delete that schema%s.",
			version.Number, version.Subject, name, how)
	}
	return nil
}

// removeVersions writes a tombstone for each version. It first records the highest assigned IDs, so that the registry
// does not reuse an ID after compaction.
func (d *decision) removeVersions(versions []*Version) {
	highest := d.view.highestIDs()
	d.write(recordKey{kind: keyNoop}, marshal(highest))
	for _, version := range versions {
		d.recordDeletedID(version)
		d.write(version.key(), nil)
	}
}

// removeOrphans writes tombstones for the subject's versions that another registry removed without writing tombstones.
// Those versions would reappear once compaction removes the DELETE_SUBJECT record that this request replaces.
func (d *decision) removeOrphans() {
	for form := range d.view.keyEncodings.within(func(f keyEncoding) int {
		return f.key.compare(recordKey{keySchema, d.request.Subject, f.key.version})
	}) {
		if d.view.Version(form.key.subject, form.key.version) == nil {
			d.records = append(d.records, Record{Key: []byte(form.bytes)})
		}
	}
}
