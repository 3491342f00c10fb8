// Package registry is the schema registry that runs inside a broker. A [Store] keeps the schemas topic in memory and
// appends to it, and a [Server] serves Confluent's REST API. Package state makes all decisions.
//
// To use a registry from an application, see package odradek/clientlib/schema.
//
// See design record 60.
package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/schema"
	"odradek/core/config"
	"odradek/internal/services/registry/state"
	"odradek/net/tcp/fair"
	"odradek/node/runtime"
)

var errStopping = errors.New("the node is shutting down")

// Store is a broker's copy of the schemas topic. It opens no connection and starts no goroutine until it is used.
type Store struct {
	node    *runtime.Node
	nodeID  int32
	cfg     config.Registry
	log     *slog.Logger
	formats *formatCache
	// A broker responds in order on each connection, so long polls and appends have their own clients.
	reads, polls, writes *clientlib.Client

	catchUpTimeout, writeTimeout time.Duration

	isNew      bool         // this process began with an empty metadata log, before the schemas topic existed
	gapAtStart atomic.Int32 // see state.Evidence

	view      atomic.Pointer[state.View]
	loaded    atomic.Bool   // the store has reached the end of the topic at least once
	conflicts atomic.Int64  // appends whose condition failed
	inOutage  atomic.Bool   // a catch-up has timed out since the last successful round
	wake      chan struct{} // signals that requested has increased
	writing   *fair.Slots   // held while a request appends, so that this node's writes do not conflict
	recording chan struct{} // held during recordAssignedIDs
	reader    *reader       // owned by the goroutine that runs the rounds

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu                   sync.Mutex
	requested, completed uint64        // the numbers of requested and of completed catch-ups
	progress             chan struct{} // closed when completed increases
	failure              error         // the error of the latest round
}

// NewStore returns the store of a running broker. It connects as the node's own principal.
func NewStore(node *runtime.Node, log *slog.Logger) (*Store, error) {
	cfg := node.Config().Registry
	endpoint, ok := node.BrokerEndpoint()
	if !ok {
		return nil, fmt.Errorf("cannot read the topic %s: %w", cfg.Topic, runtime.ErrNoOwnCredentials)
	}
	return newStore(node, endpoint, cfg, log)
}

func newStore(
	node *runtime.Node, endpoint runtime.LocalEndpoint, cfg config.Registry, log *slog.Logger,
) (*Store, error) {
	_, hasTopic := node.Image().Topic(cfg.Topic)
	s := &Store{node: node, nodeID: endpoint.NodeID, cfg: cfg, log: log, formats: newFormatCache(),
		catchUpTimeout: 5 * time.Second, writeTimeout: 10 * time.Second, isNew: node.StartedEmpty() && !hasTopic,
		wake: make(chan struct{}, 1), writing: fair.NewSlots(1), recording: make(chan struct{}, 1),
		progress: make(chan struct{})}
	for _, client := range []**clientlib.Client{&s.reads, &s.polls, &s.writes} {
		var err error
		*client, err = clientlib.New(clientlib.Config{Bootstrap: endpoint.Address, Login: endpoint.Login,
			Dial:     endpoint.Dial,
			ClientID: "odradek-schema-registry", ConditionalAppends: true, Timeout: transferTimeout,
			Connection: clientlib.ConnectionConfig{RequestTimeout: transferTimeout}})
		if err != nil {
			return nil, err
		}
	}
	s.reader = &reader{store: s, state: state.New(state.Options{Formats: s.formats, Level: cfg.Compatibility,
		MaxSchemaBytes: cfg.MaxSchemaBytes})}
	s.view.Store(s.reader.state.View())
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s, nil
}

// Close fails the pending calls and closes the store's connections.
func (s *Store) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.reads.Close()
	s.polls.Close()
	s.writes.Close()
	s.running.Wait()
}

// View returns the current snapshot without taking a lock. It is empty until the first catch-up has finished. After
// a catch-up has found the topic, the store follows it in the background.
func (s *Store) View() *state.View { return s.view.Load() }

// Parsed parses a version of the given view, or returns it from a bounded cache.
func (s *Store) Parsed(view *state.View, version *state.Version) (schema.Parsed, error) {
	_, topic := resourceOf(version.Subject)
	return s.formats.forOwner("topic "+topic).parse(view, version.Subject, &version.Schema, true)
}

// CatchUp waits until View includes every change that any node acknowledged before the call. It fails after five
// seconds, not counting transfers and quotas. Concurrent calls share one request to the partition's leader. It never
// creates the topic.
func (s *Store) CatchUp(ctx context.Context) error {
	ticket, caller := s.requestRound(), ctx
	ctx, cancel := s.reads.WithTimeout(ctx, s.catchUpTimeout)
	defer cancel()
	for {
		s.mu.Lock()
		done, progress, failure := s.completed >= ticket, s.progress, s.failure
		if !done && ctx.Err() != nil && caller.Err() == nil {
			s.inOutage.Store(true)
		}
		s.mu.Unlock()
		switch {
		case done:
			return nil
		case ctx.Err() != nil:
			return cmp.Or(failure, fmt.Errorf("timed out reading %s from its leader", s.cfg.Topic))
		}
		select {
		case <-progress:
		case <-ctx.Done():
		case <-s.ctx.Done():
			return errStopping
		}
	}
}

func (s *Store) requestRound() (ticket uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.requested++; s.requested == 1 && s.ctx.Err() == nil {
		s.running.Go(s.runRounds)
	}
	select {
	case s.wake <- struct{}{}:
	default:
	}
	return s.requested
}

// runRounds is the background loop that serves CatchUp calls. Each round reads the schemas topic to its end. The loop
// retries a failed round until it succeeds.
func (s *Store) runRounds() {
	for {
		select {
		case <-s.wake:
		case <-s.ctx.Done():
			return
		}
		started, warned := time.Now(), false
		for backoff := 5 * time.Millisecond; ; backoff = min(2*backoff, 500*time.Millisecond) {
			err := s.runRound()
			if err == nil || !sleep(s.ctx, backoff) {
				break
			}
			if !warned && time.Since(started) > s.catchUpTimeout {
				warned = true
				s.log.Warn("schemas-unavailable", "topic", s.cfg.Topic, "reason", err.Error())
			}
		}
	}
}

// runRound reads the schemas topic to its end. It completes only the CatchUp calls that began before the round, because
// a later caller may have seen a write that the round misses.
func (s *Store) runRound() error {
	s.mu.Lock()
	tickets := s.requested
	s.mu.Unlock()
	err := s.reader.readToEnd(s.ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure = err; err == nil {
		if !s.loaded.Load() {
			s.gapAtStart.Store(s.View().Gap())
		}
		s.loaded.Store(true)
		s.inOutage.Store(false)
		close(s.progress)
		s.completed, s.progress = tickets, make(chan struct{})
	}
	return err
}

// follow starts a round whenever the topic grows. Otherwise, a node that serves all its requests from memory would
// never apply deletions.
func (s *Store) follow() {
	for s.ctx.Err() == nil {
		_, err := s.fetch(s.ctx, s.polls, s.View().End(), 1, pollWait)
		if _, exists := s.node.Image().Topic(s.cfg.Topic); exists || s.View().End() > 0 {
			err = errors.Join(err, s.CatchUp(s.ctx))
		}
		if err != nil {
			sleep(s.ctx, time.Second)
		}
	}
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}
