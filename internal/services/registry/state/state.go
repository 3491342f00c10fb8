// Package state is the deterministic state machine of the schema registry. It performs no I/O and reads no clock, so
// the simulator runs the same code as a production node.
//
// A [State] applies the records of the schemas topic and publishes immutable snapshots. [View.Decide] turns a request
// into a response and the records to append. An [Operation] decides when to catch up, append and retry.
package state

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// recentRecords is the minimum number of records for which a view remembers the write ID.
const recentRecords = 16384

// ErrIDConflict is wrapped by Apply's error for a record that claims the ID of a different schema.
var ErrIDConflict = errors.New("schema ID conflict")

// Options configure a State. The limits apply to requests, never to records that are already in the topic.
type Options struct {
	Formats        Formats
	Level          string // the compatibility level until a config sets one; default: BACKWARD
	MaxSchemaBytes int    // default: 1,000,000
	MaxVersions    int    // per subject; default: 10,000
	MaxTotalBytes  int64  // default: 512 MiB
}

// State is the registry's copy of the schemas topic. It is not safe for concurrent use, but its views are.
type State struct {
	draft      View
	generation uint64
}

// New returns an empty State.
func New(options Options) *State {
	options.Level = cmp.Or(options.Level, "BACKWARD")
	options.MaxSchemaBytes = cmp.Or(options.MaxSchemaBytes, 1_000_000)
	options.MaxVersions = cmp.Or(options.MaxVersions, 10_000)
	options.MaxTotalBytes = cmp.Or(options.MaxTotalBytes, 512<<20)
	return &State{draft: emptyView(options)}
}

// View returns a snapshot in constant time. Call it between batches, because a batch is one atomic change.
func (s *State) View() *View {
	view := s.draft
	s.generation++
	return &view
}

// Advance records that the log has no further record before the given offset, for example after compaction.
func (s *State) Advance(end int64) { s.draft.end = max(s.draft.end, end) }

// Reset prepares to read a restored or truncated topic from the start. It keeps the highest ID of each context, because
// clients may still use IDs that the topic has lost.
func (s *State) Reset() {
	maxIDs := s.draft.maxIDs
	s.draft = emptyView(s.draft.options)
	s.draft.maxIDs = maxIDs
}

// Apply applies a record, and ignores one before View.End. It checks no preconditions, because compaction removes
// earlier records. An error is only a warning: the record was skipped as unreadable, or applied with ErrIDConflict.
func (s *State) Apply(offset int64, record Record) error {
	v := &s.draft
	if offset < v.end {
		return nil
	}
	v.end = offset + 1
	if len(v.recent) == 2*recentRecords {
		v.recent = slices.Clone(v.recent[recentRecords:])
	}
	v.recent = append(v.recent, appliedRecordID{offset, record.WriteID})
	key, err := decodeKey(record.Key)
	if err != nil {
		v.stats.Skipped++
		return err
	}
	s.trackKeyEncoding(key, record)
	switch err = s.applyValue(key, offset, record.Value); {
	case errors.Is(err, ErrIDConflict):
		v.stats.Conflicts++
	case err != nil:
		v.stats.Skipped++
		err = fmt.Errorf("invalid %s value: %w", key.kind, err)
	}
	return err
}

func (s *State) trackKeyEncoding(key recordKey, record Record) {
	switch {
	case key.kind == keyNoop || key.kind == keyClearSubject:
	case len(record.Value) == 0:
		s.draft.keyEncodings.remove(s.generation, keyEncoding{key, string(record.Key)})
	case key.kind == keyDeleteSubject || !slices.Equal(record.Key, key.encode()):
		s.draft.keyEncodings.put(s.generation, keyEncoding{key, string(record.Key)})
	}
}

func (s *State) applyValue(key recordKey, offset int64, value []byte) error {
	if len(value) == 0 {
		if key.kind == keySchema {
			s.remove(s.draft.Version(key.subject, key.version))
		} else {
			s.draft.settings.remove(s.generation, &setting{key: key})
		}
		return nil
	}
	switch key.kind {
	case keySchema:
		return s.applySchema(key, offset, value)
	case keyDeleteSubject:
		return s.applyDeleteSubject(key.subject, value)
	case keyClearSubject:
		s.applyClearSubject(key.subject)
	case keyNoop:
		var noop noopValue
		if err := json.Unmarshal(value, &noop); err != nil {
			return err
		}
		for context, id := range noop.MaxIDs { // any order: the contexts are independent
			s.raiseMaxID(context, id)
		}
		s.applyDeletedID(noop.Deleted)
	default:
		entry, err := decodeSetting(key, value)
		if err != nil {
			return err
		}
		s.draft.settings.put(s.generation, entry)
	}
	return nil
}

func (s *State) applySchema(key recordKey, offset int64, value []byte) error {
	version, err := decodeVersion(key, offset, value)
	if err != nil {
		return err
	}
	s.remove(s.draft.Version(key.subject, key.version))
	switch owner := s.draft.owner(version.context, version.ID); {
	case owner == nil:
	case owner.equal(&version.Schema):
		version.Schema, version.digests = owner.Schema, owner.digests // share the memory
	default:
		err = fmt.Errorf("%w: version %d of subject %q has ID %d, which identifies version %d of subject %q",
			ErrIDConflict, version.Number, version.Subject, version.ID, owner.Number, owner.Subject)
	}
	s.add(version)
	s.raiseMaxID(version.context, version.ID)
	return err
}

func (s *State) applyDeleteSubject(subject string, value []byte) error {
	var upTo deleteSubjectValue
	if err := json.Unmarshal(value, &upTo); err != nil {
		return err
	}
	for _, version := range s.draft.history(subject, false) {
		if version.Number <= upTo.Version {
			s.remove(version)
			s.add(version.softDeleted())
		}
	}
	return nil
}

func (v *Version) softDeleted() *Version {
	deleted := *v
	deleted.Deleted = true
	return &deleted
}

// applyClearSubject removes the soft-deleted versions in a scope. Their records stay in the log without tombstones.
func (s *State) applyClearSubject(scope string) {
	for _, version := range slices.Collect(s.draft.inScope(scope)) {
		if version.Deleted {
			s.remove(version)
			s.draft.keyEncodings.put(s.generation, keyEncoding{version.key(), string(version.key().encode())})
		}
	}
}

func (s *State) raiseMaxID(context string, id int32) {
	if id > s.draft.maxID(context) {
		s.draft.maxIDs.put(s.generation, contextID{context, id})
	}
}

func (s *State) add(version *Version) {
	s.count(version, 1)
	for _, index := range s.indexes(version) {
		index.put(s.generation, version)
	}
	for _, r := range version.References {
		s.draft.references.put(s.generation, version.dependency(r))
	}
}

func (s *State) remove(version *Version) {
	if version == nil {
		return
	}
	for _, index := range s.indexes(version) {
		index.remove(s.generation, version)
	}
	for _, r := range version.References {
		s.draft.references.remove(s.generation, version.dependency(r))
	}
	s.count(version, -1)
}

func (s *State) indexes(version *Version) []*tree[*Version] {
	indexes := []*tree[*Version]{&s.draft.unverified, &s.draft.versions, &s.draft.byID, &s.draft.byGUID}
	if version.canonical {
		return indexes[1:]
	}
	return indexes
}

// count adds a version to the statistics (delta 1) or subtracts it (delta -1). The version must not be in the indexes
// during the call.
func (s *State) count(version *Version, delta int) {
	s.draft.stats.Versions += delta
	s.draft.stats.Bytes += int64(delta * version.size())
	if !s.draft.hasSubject(version.Subject) {
		s.draft.stats.Subjects += delta
	}
}

func (v *Version) dependency(r Reference) dependency {
	return dependency{recordKey{keySchema, Qualify(v.Subject, r.Subject), r.Version}, v}
}
