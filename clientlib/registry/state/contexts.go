package state

import (
	"iter"
	"slices"
)

// This file serves clients that know the name of their subject, but not its context.

// namesakes iterates over the subjects in other contexts that have the name of a subject in the default context.
func (v *View) namesakes(subject string) iter.Seq[string] {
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

// inAnyContext runs a read for the request's subject. If that fails, it returns the result of the first namesake for
// which the read succeeds. The read must check the permissions.
func (d *decision) inAnyContext(read func(*decision) *Error) *Error {
	err := read(d)
	if err == nil || err.Code == Forbidden && d.view.hasSubject(d.request.Subject) {
		return err
	}
	for subject := range d.view.namesakes(d.request.Subject) {
		other := decision{view: d.view, request: d.request}
		if other.request.Subject = subject; read(&other) == nil {
			d.response = other.response
			d.response.provisional = true
			return nil
		}
	}
	return err
}

// findID returns the version that defines the request's ID, and the version of the request's subject that has it.
// Each context counts from 1, so the subject decides which context is meant.
func (d *decision) findID() (owner, use *Version) {
	r := &d.request
	context, name := SplitSubject(r.Subject)
	if name == "" {
		return d.view.owner(context, r.ID), nil
	}
	if use = d.view.useOf(r.Subject, r.ID); use != nil {
		return d.view.owner(context, r.ID), use
	}
	if context != defaultContext {
		return nil, nil
	}
	d.response.provisional = true
	for subject := range d.view.namesakes(r.Subject) {
		if use = d.view.useOf(subject, r.ID); use != nil {
			return d.view.owner(use.context, r.ID), use
		}
	}
	return d.view.owner(context, r.ID), nil
}

// useOf returns the last version of a subject that has an ID, or nil. The version may be soft-deleted.
func (v *View) useOf(subject string, id int32) *Version {
	for _, version := range slices.Backward(v.history(subject, true)) {
		if version.ID == id {
			return version
		}
	}
	return nil
}
