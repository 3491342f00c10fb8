package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// maxDeletedIDs limits the permanently deleted IDs that the registry records, because nothing removes those records.
const maxDeletedIDs = 100_000

// deletedID identifies the schema that an ID had before its permanent deletion. It is stored in a NOOP record with its
// own key, which survives compaction, and which earlier releases neither apply nor overwrite.
type deletedID struct {
	Context     string `json:"context"`
	ID          int32  `json:"id"`
	Fingerprint string `json:"fingerprint"`
}

func (a deletedID) compare(b deletedID) int {
	return cmp.Or(cmp.Compare(a.ID, b.ID), strings.Compare(a.Context, b.Context))
}

func (s *Schema) fingerprint() string { return s.Type + " " + s.guid().String() }

// deletedSchema returns the fingerprint of the schema that was last deleted with an ID, or "".
func (v *View) deletedSchema(context string, id int32) string {
	wanted := deletedID{Context: context, ID: id}
	return v.deletedIDs.first(func(x deletedID) int { return x.compare(wanted) }).Fingerprint
}

func (s *State) applyDeletedID(deleted *deletedID) {
	if deleted == nil || deleted.Fingerprint == "" {
		return
	}
	if s.draft.deletedSchema(deleted.Context, deleted.ID) == "" {
		s.draft.deletedIDCount++
	}
	s.draft.deletedIDs.put(s.generation, *deleted)
}

// recordDeletedID preserves the meaning of a version's ID, if that version defines the ID.
func (d *decision) recordDeletedID(version *Version) {
	recorded, fingerprint := d.view.deletedSchema(version.context, version.ID), version.fingerprint()
	full := recorded == "" && d.view.deletedIDCount >= maxDeletedIDs
	if full || recorded == fingerprint || d.view.owner(version.context, version.ID).key() != version.key() {
		return
	}
	d.write(recordKey{kind: keyNoop, subject: joinSubject(version.context, fmt.Sprint("deleted-id-", version.ID))},
		marshal(noopValue{Deleted: &deletedID{version.context, version.ID, fingerprint}}))
}

// requireSameAsDeleted rejects the import of another schema with a permanently deleted ID, because records and the
// caches of clients may still use that ID. An administrator can force the import.
func (d *decision) requireSameAsDeleted(context string, c *candidate) *Error {
	const fix = "Import into an empty context. If no record or client uses the ID, a user with ALTER_CONFIGS " +
		"permission on the cluster can add force=true (odradek schema import --reuse-deleted-ids)."
	r := &d.request
	recorded := d.view.deletedSchema(context, r.ID)
	matches := func(text string) bool {
		s := c.Schema
		s.Text = text
		return s.fingerprint() == recorded
	}
	switch {
	case r.Force && d.isAdministrator():
	case recorded != "" && !slices.ContainsFunc([]string{r.Schema.Text, c.Text, c.parsed.Canonical()}, matches):
		return Errorf(NotPermitted, "ID %d belonged to a different schema, which was permanently deleted. %s", r.ID,
			fix)
	case recorded == "" && d.view.deletedIDCount >= maxDeletedIDs && r.ID <= d.view.maxID(context):
		return Errorf(NotPermitted, "ID %d may have belonged to a permanently deleted schema; the registry records "+
			"only %d of those. %s", r.ID, maxDeletedIDs, fix)
	}
	return nil
}
