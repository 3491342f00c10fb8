// Package registry checks that a history of schema registry requests is linearizable. Its sequential model shares no
// code with the registry. Start reading at Check.
//
// Schemas are small numbers, and Compatible is the only compatibility rule.
package registry

import (
	"cmp"
	"fmt"
	"slices"
)

// Compatible reports whether a reader schema can read a writer schema's data.
func Compatible(reader, writer int) bool { return reader >= writer-3 }

// Kind is the type of a request.
type Kind string

// The kinds of request.
const (
	Register      Kind = "register"
	GetLatest     Kind = "get-latest"
	GetByID       Kind = "get-by-id"
	List          Kind = "list" // all versions, including soft-deleted ones
	DeleteVersion Kind = "delete-version"
	DeleteSubject Kind = "delete-subject"
)

// Request is a request to the registry. Each kind ignores the fields that it does not need.
type Request struct {
	Kind               Kind
	Subject            string
	Schema, Number, ID int
	Permanent          bool
}

// Version is one version of a subject.
type Version struct {
	Subject            string
	Number, ID, Schema int
	Deleted            bool
}

func (v Version) String() string {
	return fmt.Sprintf("%s@%d(id=%d schema=%d deleted=%t)", v.Subject, v.Number, v.ID, v.Schema, v.Deleted)
}

// Response is the result of a request.
type Response struct {
	Code     int       // the REST API's error code, or 0
	Versions []Version // empty for deletes
	Wrote    bool
}

// model is an immutable state of the sequential registry.
type model struct {
	versions []Version // by subject and number
	schemas  []int     // the schema for each ID that was ever assigned, starting with ID 1
	logEnd   int64     // the NextOffset of the latest write
	ended    bool      // the sentinel operation at the end of the history has been reached
}

func (m model) filter(keep func(Version) bool) []Version {
	return slices.DeleteFunc(slices.Clone(m.versions), func(v Version) bool { return !keep(v) })
}

// apply returns the correct response to a request other than GetByID, and the next state.
func (m model) apply(r Request) (Response, model) {
	all := m.filter(func(v Version) bool { return v.Subject == r.Subject })
	live := m.filter(func(v Version) bool { return v.Subject == r.Subject && !v.Deleted })
	switch {
	case r.Kind == List:
		return Response{Versions: m.versions}, m
	case r.Kind == Register:
		return m.register(r, all, live)
	case len(all) == 0, r.Kind == GetLatest && len(live) == 0:
		return Response{Code: 40401}, m
	case r.Kind == GetLatest:
		return Response{Versions: live[len(live)-1:]}, m
	}
	return m.delete(r)
}

func (m model) register(r Request, all, live []Version) (Response, model) {
	same := func(v Version) bool { return v.Schema == r.Schema }
	if i := slices.IndexFunc(live, same); i >= 0 {
		return Response{Versions: live[i : i+1]}, m
	}
	if len(live) > 0 && !Compatible(r.Schema, live[len(live)-1].Schema) {
		return Response{Code: 40901}, m
	}
	added := Version{Subject: r.Subject, Number: 1, Schema: r.Schema}
	if len(all) > 0 {
		added.Number = all[len(all)-1].Number + 1
	}
	if i := slices.IndexFunc(m.versions, same); i >= 0 {
		added.ID = m.versions[i].ID
	} else {
		m.schemas = append(slices.Clone(m.schemas), r.Schema)
		added.ID = len(m.schemas)
	}
	m.versions = append(slices.Clone(m.versions), added)
	slices.SortStableFunc(m.versions, func(a, b Version) int { return cmp.Compare(a.Subject, b.Subject) })
	return Response{Versions: []Version{added}, Wrote: true}, m
}

func (m model) delete(r Request) (Response, model) {
	target := func(v Version) bool {
		return v.Subject == r.Subject && (r.Kind == DeleteSubject || v.Number == r.Number)
	}
	alreadyDeleted, notYetDeleted := 40404, 40405
	if r.Kind == DeleteVersion {
		alreadyDeleted, notYetDeleted = 40406, 40407
	}
	switch anyLive := slices.ContainsFunc(m.filter(target), func(v Version) bool { return !v.Deleted }); {
	case !slices.ContainsFunc(m.versions, target):
		return Response{Code: 40402}, m
	case r.Permanent && anyLive:
		return Response{Code: notYetDeleted}, m
	case !r.Permanent && !anyLive:
		return Response{Code: alreadyDeleted}, m
	}
	m.versions = m.filter(func(v Version) bool { return !r.Permanent || !target(v) })
	for i, v := range m.versions {
		m.versions[i].Deleted = v.Deleted || target(v)
	}
	return Response{Wrote: true}, m
}

// allowsLookup checks the response to GetByID. Nodes serve schemas from memory, so a lookup may still succeed after a
// permanent delete. It must then return the only schema that the ID has ever had.
func (m model) allowsLookup(id int, got Response) bool {
	if len(got.Versions) == 0 {
		return got.Code == 40403 && !slices.ContainsFunc(m.versions, func(v Version) bool { return v.ID == id })
	}
	return id >= 1 && id <= len(m.schemas) && m.schemas[id-1] == got.Versions[0].Schema
}
