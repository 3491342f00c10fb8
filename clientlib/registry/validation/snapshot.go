package validation

import (
	"sync"

	"odradek/clientlib/registry/state"
	"odradek/clientlib/schema"
	"odradek/core/record"
)

// A cache that reaches its limit is emptied.
const (
	maxAccepted    = 1 << 16
	maxParsedBytes = 4 << 20 // of schema text
	parsedOverhead = 512     // charged for each schema
	referenceCost  = 4 << 10 // charged for each of its references
)

// snapshot caches the results that follow from one view of the registry.
type snapshot struct {
	store Store
	view  *state.View
	quick checker

	mu          sync.RWMutex
	accepted    map[use]*state.Version
	parsed      map[*state.Version]schema.Parsed
	parsedBytes int
}

// use is a schema ID or GUID in the keys or the values of a topic.
type use struct {
	topic    string
	strategy record.SubjectStrategy
	isKey    bool
	hasGUID  bool
	id       int32
	guid     state.GUID
}

func newSnapshot(store Store, view *state.View) *snapshot {
	s := &snapshot{store: store, view: view, accepted: map[use]*state.Version{},
		parsed: map[*state.Version]schema.Parsed{}}
	s.quick.snapshot = s
	return s
}

func (s *snapshot) acceptedVersion(u use) *state.Version {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.accepted[u]
}

func (s *snapshot) accept(u use, version *state.Version) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.accepted) >= maxAccepted {
		clear(s.accepted)
	}
	s.accepted[u] = version
}

func (s *snapshot) cachedSchema(version *state.Version) schema.Parsed {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.parsed[version]
}

func (s *snapshot) parse(version *state.Version) (schema.Parsed, error) {
	if parsed := s.cachedSchema(version); parsed != nil {
		return parsed, nil
	}
	parsed, err := s.store.Parsed(s.view, version)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.parsedBytes > maxParsedBytes {
		clear(s.parsed)
		s.parsedBytes = 0
	}
	s.parsed[version] = parsed
	s.parsedBytes += len(version.Text) + parsedOverhead + referenceCost*len(version.References)
	return parsed, nil
}
