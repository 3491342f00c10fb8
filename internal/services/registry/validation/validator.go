// Package validation checks produced records against the schema registry.
//
// See design record 62.
package validation

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"odradek/clientlib/schema"
	"odradek/core/record"
	"odradek/internal/services/registry/state"
)

const (
	// failureTTL is how long a failed catch-up is cached. Without the cache, a request with many partitions would wait
	// for one failing catch-up per partition.
	failureTTL = time.Second
	// batchTimeout bounds the payload checks of a batch. The formats bound only the work for one record.
	batchTimeout = 30 * time.Second
)

var errStarting = errors.New("the broker is starting")

// Store is the broker's copy of the schemas topic. registry.Store implements it.
type Store interface {
	View() *state.View
	CatchUp(context.Context) error
	Parsed(*state.View, *state.Version) (schema.Parsed, error)
}

// Validator implements runtime.Schemas. A store needs a running broker, so you pass the validator to
// the broker first and attach the store afterwards. The zero value is ready to use.
type Validator struct {
	source  atomic.Pointer[source]
	current atomic.Pointer[snapshot]
	failure atomic.Pointer[failure]

	counters counters
}

type source struct {
	store Store
	err   error
}

type failure struct {
	err error
	at  time.Time
}

// Attach sets the store and the error that registry.NewStore returned. If there is an error, producers to validated
// topics receive it.
func (v *Validator) Attach(store Store, err error) { v.source.Store(&source{store, err}) }

func (v *Validator) store() (Store, error) {
	if s := v.source.Load(); s != nil {
		return s.store, s.err
	}
	return nil, errStarting
}

// Snapshot returns the checker for one batch.
func (v *Validator) Snapshot(quick bool) record.SchemaChecker {
	store, err := v.store()
	if err != nil {
		return unavailable{}
	}
	s := v.current.Load()
	if view := store.View(); s == nil || s.view != view {
		s = newSnapshot(store, view)
		v.current.Store(s)
	}
	if quick {
		return &s.quick
	}
	return &checker{snapshot: s, mayParse: true, deadline: time.Now().Add(batchTimeout)}
}

// CatchUp waits until snapshots contain every acknowledged schema.
func (v *Validator) CatchUp() error {
	store, err := v.store()
	if err != nil {
		return err
	}
	if f := v.failure.Load(); f != nil && time.Since(f.at) < failureTTL {
		return f.err
	}
	if err = store.CatchUp(context.Background()); err != nil {
		v.failure.Store(&failure{err, time.Now()})
	}
	return err
}

// unavailable is the checker of a validator without a store. It makes the broker call CatchUp.
type unavailable struct{}

func (unavailable) CheckSchema(record.SchemaPolicy, record.SchemaField) record.SchemaVerdict {
	return unknownVerdict("the schemas are not loaded")
}
