package validation

import (
	"fmt"
	"strings"

	"odradek/clientlib/schema"
	"odradek/core/record"
	"odradek/internal/services/registry/state"
)

// ResolveValue returns the schema of a stored record's value, if that schema belongs to the topic's subject. Unlike
// validation, it accepts a soft-deleted version, because records outlive their schemas. It does no I/O, so an error is
// final only after CatchUp.
func (v *Validator) ResolveValue(topic string, strategy record.SubjectStrategy, frame schema.Frame) (int32,
	schema.Parsed, error) {
	c, loaded := v.Snapshot(false).(*checker)
	if !loaded {
		return 0, nil, errStarting
	}
	u := schemaUse{topic: topic, strategy: strategy, hasGUID: frame.HasGUID, id: int32(frame.ID),
		guid: state.GUID(frame.GUID)}
	versions := c.view.AllByID(u.id)
	if u.hasGUID {
		versions = c.view.AllByGUID(u.guid)
	}
	var subject string
	for version := range versions {
		var err error
		if subject, err = c.subject(u, version, frame); err != nil {
			return 0, nil, fmt.Errorf("cannot determine the record name of schema %s: %w", u, err)
		}
		if version.Subject == subject && !strings.HasPrefix(subject, ":.") { // see checkSubject
			parsed, err := c.parse(topic, version)
			return version.ID, parsed, err
		}
	}
	if subject == "" {
		return 0, nil, fmt.Errorf("schema %s is not registered", u)
	}
	return 0, nil, fmt.Errorf("schema %s is not a version of the subject %q", u, subject)
}
