// Package host runs a healing.Healer inside a broker, as a client of the broker's own cluster.
package host

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"odradek/core/config"
	"odradek/internal/base/trouble"
	"odradek/internal/services/healing"
	"odradek/node/runtime"
)

// The intervals between two observations. They are shorter than a broker's session.
const (
	pollInterval = 125 * time.Millisecond
	offInterval  = time.Second
)

type service struct {
	broker  *runtime.Node
	log     *slog.Logger
	started time.Time
	running sync.WaitGroup

	inRound      atomic.Bool
	throttled    atomic.Bool // this process may have set throttles that it has not removed
	startedMoves atomic.Int64
	status       atomic.Pointer[healing.Status]

	mu       sync.Mutex // guards the fields below
	config   *config.Node
	healer   healing.Healer
	blocker  string // the last reason that was logged as healing-blocked
	proposal string // the last reason that was logged as healing-proposed
}

// Start starts self-healing on a broker. It opens no connection while self.healing.goals is empty. stop ends all work,
// and waits for it.
func Start(broker *runtime.Node, log *slog.Logger) (stop func()) {
	s := &service{broker: broker, log: log, started: time.Now(), config: broker.Config()}
	s.withHealer(func(*healing.Healer) {})
	broker.SetHealingReporter(s.report)
	ctx, cancel := context.WithCancel(context.Background())
	s.running.Go(func() {
		for ctx.Err() == nil {
			sleep(ctx, s.poll(ctx))
		}
	})
	s.running.Go(func() { s.saveOverrides(ctx) })
	return func() {
		cancel()
		s.running.Wait()
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// poll observes the cluster, starts a round if one is due, and returns the time until the next call.
func (s *service) poll(ctx context.Context) time.Duration {
	free, due, interval := !s.inRound.Load(), false, pollInterval
	s.withHealer(func(h *healing.Healer) { due = free && h.BeginRound() })
	if s.status.Load().State == healing.Off { // healing may have been turned off during its moves
		due, interval = free && s.throttled.Load() && !healing.Reassigning(s.broker.Image()), offInterval
	}
	if due {
		s.inRound.Store(true)
		s.running.Go(func() {
			defer s.inRound.Store(false)
			if err := s.round(ctx); err != nil && ctx.Err() == nil {
				s.withHealer(func(h *healing.Healer) { h.Fail(err) })
			}
		})
	}
	return interval
}

// withHealer calls use with an up-to-date healer.
func (s *service) withHealer(use func(*healing.Healer)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.observe()
	use(&s.healer)
	s.publish()
}

func (s *service) observe() {
	img := s.broker.Image()
	s.config = s.config.At(img)
	s.healer.Observe(healing.View{NowMs: time.Since(s.started).Milliseconds(), Image: img, Config: s.config,
		Demoted: s.broker.Demoted(), Outdated: s.broker.MayLackMetadata(), Restored: s.broker.DeletionsPaused()})
	s.healer.Watch()
}

func (s *service) publish() {
	status := s.healer.Status()
	s.status.Store(&status)
	if status.Blocked && status.Reason != s.blocker {
		s.blocker = status.Reason
		s.log.Warn("healing-blocked", "reason", status.Reason)
	} else if status.State == healing.Idle || status.State == healing.Off {
		s.blocker = ""
	}
	if status.State != healing.Reporting {
		s.proposal = ""
	} else if status.Reason != s.proposal {
		s.proposal = status.Reason
		s.log.Info("healing-proposed", "reason", status.Reason, "partitions", status.Proposed)
	}
}

// report returns the status, or nil if healing is off. It does not wait for a plan.
func (s *service) report() *trouble.Healing {
	status := *s.status.Load()
	if s.mu.TryLock() {
		s.observe()
		status = s.healer.Status()
		s.mu.Unlock()
	}
	if status.State == healing.Off {
		return nil
	}
	return &trouble.Healing{State: string(status.State), Reason: status.Reason, Moves: status.Moves,
		Blocked: status.Blocked, Proposed: status.Proposed, Overrides: status.Overrides, Standby: status.Standby,
		Started: s.startedMoves.Load()}
}
