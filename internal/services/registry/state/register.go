package state

import (
	"cmp"
	"math"
	"strings"
)

func (d *decision) register() *Error {
	r := &d.request
	if _, name := SplitSubject(r.Subject); name == "" {
		return Errorf(InvalidSubject, "The subject name is empty.")
	}
	if err := checkScope(r.Subject); err != nil && !d.view.hasSubject(r.Subject) {
		return err
	}
	d.reuseLatestText()
	c, err := d.parseCandidate()
	if err != nil {
		return err
	}
	if d.response.Version = d.view.match(d.requestedVersions(), c); d.response.Version != nil {
		return nil
	}
	if err := cmp.Or(d.require(Write, r.Subject), d.requireWritable()); err != nil {
		return err
	}
	history := d.view.history(r.Subject, true)
	version := &Version{Subject: r.Subject, Number: 1, context: contextOf(r.Subject)}
	if len(history) > 0 {
		version.Number = last(history).Number + 1
	}
	imports := d.view.effectiveMode(r.Subject) == modeImport
	if floor, above := d.skipLostIDs(!imports); imports {
		err = d.assignImported(version, c, floor)
	} else {
		err = d.assignNew(version, c, above)
	}
	if err = cmp.Or(err, d.checkCapacity(version, len(history))); err != nil {
		return err
	}
	if version.context != defaultContext && d.view.setting(keyContext, version.context) == nil {
		d.write(recordKey{kind: keyContext, subject: version.context},
			marshal(contextValue{"default", version.context}))
	}
	d.writeVersion(version)
	d.response.Version = version
	return nil
}

// assignNew checks compatibility, and sets the schema and the ID of a new version. A newly assigned ID is higher than
// floor; see skipLostIDs.
func (d *decision) assignNew(version *Version, c *candidate, floor int32) *Error {
	r := &d.request
	switch rejection := d.rejection(c); {
	case r.ID > 0:
		return Errorf(NotPermitted, "Subject '%s' is not in IMPORT mode; omit the id, or set the mode first.",
			r.Subject)
	case rejection != nil:
		return rejection
	case r.Version > 0 && r.Version != version.Number:
		return invalidSchema("the request has version %d, but the next version is %d", r.Version, version.Number)
	}
	live, config := d.view.history(r.Subject, false), d.view.effectiveConfig(r.Subject)
	differences, err := d.view.differences(c, live, config)
	if err != nil {
		return err
	}
	if len(differences) > 0 { // clients match the start of this message
		return Errorf(Incompatible, "Schema being registered is incompatible with an earlier schema of subject '%s' "+
			"(compatibility level %s): %s", r.Subject, config.Level, strings.Join(differences, "; "))
	}
	if previous := last(live); previous != nil {
		c.Metadata, c.RuleSet = cmp.Or(c.Metadata, previous.Metadata), cmp.Or(c.RuleSet, previous.RuleSet)
	}
	c.Metadata = metadataFor(c.Metadata, version.Number, r.Version != 0)
	if equal := d.view.findEqual(r.Subject, c); equal != nil {
		version.shareSchema(equal)
		return nil
	}
	highest := max(d.view.maxID(version.context), floor)
	if highest == math.MaxInt32 {
		return Errorf(NotPermitted, "Context '%s' has used the highest schema ID; use another context.",
			version.context)
	}
	version.Schema, version.ID, version.GUID, version.canonical = c.Schema, highest+1, c.guid(), true
	if c.invalid != nil {
		version.keepText(r.Schema.Text, c)
	}
	return nil
}

// assignImported takes the ID, the number and the exact text of a new version from the request.
func (d *decision) assignImported(version *Version, c *candidate, floor int32) *Error {
	r := &d.request
	if r.ID <= 0 {
		return Errorf(NotPermitted, "Subject '%s' is in IMPORT mode; send an id, or set the mode to READWRITE.",
			r.Subject)
	}
	if r.Version > 0 {
		version.Number = r.Version
	}
	if existing := d.view.Version(r.Subject, version.Number); existing != nil && existing.ID != r.ID {
		return Errorf(NotPermitted, "Version %d of subject '%s' already exists with ID %d; delete it permanently "+
			"before you import another schema in its place.", existing.Number, r.Subject, existing.ID)
	}
	if owner := d.view.owner(version.context, r.ID); owner != nil {
		if !owner.sameContract(&c.Schema) || !d.view.sameDefinition(owner, c, c.normalized) {
			return Errorf(NotPermitted, "ID %d belongs to a different schema; import into an empty context.", r.ID)
		}
		version.shareSchema(owner)
		return nil
	}
	if err := d.requireImportableID(version.context, floor); err != nil {
		return err
	}
	if err := d.requireSameAsDeleted(version.context, c); err != nil {
		return err
	}
	version.Schema, version.ID = c.Schema, r.ID
	version.keepText(r.Schema.Text, c)
	return nil
}

// keepText stores the exact text of a request. The canonical text of an invalid schema can lack parts of it.
func (v *Version) keepText(text string, c *candidate) {
	v.Text = text
	v.GUID, v.canonical = v.guid(), text == c.parsed.Canonical()
}

func (v *Version) shareSchema(other *Version) {
	v.Schema, v.ID, v.GUID, v.canonical = other.Schema, other.ID, other.GUID, other.canonical
}

func (d *decision) checkCapacity(version *Version, versions int) *Error {
	switch limits := &d.view.options; {
	case version.Number < 1:
		return Errorf(NotPermitted, "Subject '%s' has used the highest version number.", version.Subject)
	case versions >= limits.MaxVersions:
		return Errorf(NotPermitted, "Subject '%s' has reached the limit of %d versions; delete unused versions "+
			"permanently.", version.Subject, limits.MaxVersions)
	case d.view.stats.Bytes+int64(version.size()) > limits.MaxTotalBytes:
		return Errorf(NotPermitted, "The registry has reached the limit of %d bytes of schema text; delete unused "+
			"subjects permanently.", limits.MaxTotalBytes)
	}
	return cmp.Or(d.checkSize(&version.Schema), d.checkVersionShare(version), d.checkContextShare())
}

// writeVersion stores a version. If the version defines an ID that conflicting schemas also use, writeVersion rewrites
// their records after it. The version then remains the first record with that ID in the compacted log.
func (d *decision) writeVersion(version *Version) {
	d.write(version.key(), version.encode())
	if owner := d.view.owner(version.context, version.ID); owner != nil && owner.key() == version.key() {
		for conflicting := range d.view.withID(version.context, version.ID) {
			if !conflicting.equal(&owner.Schema) {
				d.write(conflicting.key(), conflicting.encode())
			}
		}
	}
}
