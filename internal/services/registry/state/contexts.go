package state

import (
	"iter"
	"slices"
)

// A context is a namespace for subjects and schema IDs. This file handles requests from clients that know the name of
// their subject but not its context.

// sameNameInOtherContexts iterates over the subjects in other contexts that have the same name as the given subject. It
// yields nothing unless the given subject is in the default context.
func (v *View) sameNameInOtherContexts(subject string) iter.Seq[string] {
	return func(yield func(string) bool) {
		if subject == "" || contextOf(subject) != defaultContext {
			return
		}
		for used := range v.usedContexts() {
			other := joinSubject(used.context, subject)
			if used.context != defaultContext && v.hasSubject(other) && !yield(other) {
				return
			}
		}
	}
}

// inAnyContext calls read for the request's subject. If that fails, it calls read for each subject with the same name
// in another context, and uses the first successful result. read must check the caller's permissions.
func (d *decision) inAnyContext(read func(*decision) *Error) *Error {
	err := read(d)
	if err == nil || err.Code == Forbidden && d.view.hasSubject(d.request.Subject) {
		return err
	}
	for subject := range d.view.sameNameInOtherContexts(d.request.Subject) {
		other := decision{view: d.view, request: d.request}
		if other.request.Subject = subject; read(&other) == nil {
			d.response = other.response
			d.response.provisional = true
			return nil
		}
	}
	return err
}

// findID returns two versions: the one that defines the requested schema ID, and the version of the request's subject
// that uses the ID. Each context assigns its own IDs starting at 1, so the same ID can exist in several contexts. The
// subject determines which context to use.
func (d *decision) findID() (owner, subjectVersion *Version) {
	r := &d.request
	context, name := SplitSubject(r.Subject)
	if name == "" {
		return d.view.owner(context, r.ID), nil
	}
	if subjectVersion = d.view.versionWithID(r.Subject, r.ID); subjectVersion != nil {
		return d.view.owner(context, r.ID), subjectVersion
	}
	if context != defaultContext {
		return nil, nil
	}
	d.response.provisional = true
	for subject := range d.view.sameNameInOtherContexts(r.Subject) {
		if subjectVersion = d.view.versionWithID(subject, r.ID); subjectVersion != nil {
			return d.view.owner(subjectVersion.context, r.ID), subjectVersion
		}
	}
	return d.view.owner(context, r.ID), nil
}

// versionWithID returns the subject's highest version that has the given schema ID, or nil. The version may be
// soft-deleted.
func (v *View) versionWithID(subject string, id int32) *Version {
	for _, version := range slices.Backward(v.history(subject, true)) {
		if version.ID == id {
			return version
		}
	}
	return nil
}
