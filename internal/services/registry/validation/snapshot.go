package validation

import (
	"odradek/clientlib/schema"
	"odradek/core/record"
	"odradek/internal/services/registry/state"
	"odradek/net/tcp/fair"
)

// Each cache is shared fairly among the topics.
const (
	maxAccepted    = 1 << 16
	maxParsedBytes = 4 << 20 // of schema text
	parsedOverhead = 512     // charged for each schema
	referenceCost  = 4 << 10 // charged for each of its references
)

// snapshot caches the validation results and parsed schemas for one view of the registry.
type snapshot struct {
	store Store
	view  *state.View
	quick checker

	accepted *fair.Cache[schemaUse, *state.Version]
	parsed   *fair.Cache[*state.Version, schema.Parsed]
}

// schemaUse identifies the use of one schema ID or GUID in the keys or the values of a topic.
type schemaUse struct {
	topic    string
	strategy record.SubjectStrategy
	isKey    bool
	hasGUID  bool
	id       int32
	guid     state.GUID
}

func newSnapshot(store Store, view *state.View) *snapshot {
	s := &snapshot{store: store, view: view, accepted: fair.NewCache[schemaUse, *state.Version](maxAccepted),
		parsed: fair.NewCache[*state.Version, schema.Parsed](maxParsedBytes)}
	s.quick.snapshot = s
	return s
}

func (s *snapshot) acceptedVersion(u schemaUse) *state.Version { return s.accepted.Get(u) }

func (s *snapshot) accept(u schemaUse, version *state.Version) {
	s.accepted.Put(u.topic, u, version, 1)
}

func (s *snapshot) cachedSchema(version *state.Version) schema.Parsed { return s.parsed.Get(version) }

func (s *snapshot) parse(topic string, version *state.Version) (schema.Parsed, error) {
	if parsed := s.cachedSchema(version); parsed != nil {
		return parsed, nil
	}
	parsed, err := s.store.Parsed(s.view, version)
	if err != nil {
		return nil, err
	}
	cost := len(version.Text) + parsedOverhead + referenceCost*len(version.References)
	return s.parsed.Put(topic, version, parsed, cost), nil
}
