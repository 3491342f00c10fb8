package moves

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/internal/base/trouble"
)

// Bounds of the pause between polls. It starts short, so that short moves are noticed quickly.
const (
	shortestPause = 100 * time.Millisecond
	longestPause  = 2 * time.Second
)

// surveyInterval is the minimum time between two full surveys while the controller still lists a move of the change.
// Each survey adds latency for producers.
const surveyInterval = 2 * time.Second

// settleTime is how long brokers may take to show the result of a completed move.
const settleTime = 5 * time.Second

// Wait waits until the moves of a change have ended, and calls watch with their progress after each survey. It keeps
// waiting while the cluster is unreachable. It then elects the planned leaders and removes the throttles. It returns an
// error if a move was cancelled or changed by someone else.
func (m *Mover) Wait(ctx context.Context, c *Change, watch func([]Progress)) error {
	var w Watcher
	start, active, lastErr := time.Now(), time.Now(), ""
	for {
		surveyed := time.Now()
		s, err := m.Survey(ctx)
		switch code := clientlib.Code(err); {
		case ctx.Err() != nil:
			return ctx.Err()
		case code == errcode.ClusterAuthorizationFailed, errors.Is(err, proto.ErrClosed),
			errors.Is(err, proto.ErrLogin):
			return err
		case err != nil:
			if active = time.Now(); lastErr != err.Error() {
				lastErr = err.Error()
				m.note("cannot fetch the state of the reassignments, retrying: %v", err)
			}
		default:
			left, misplaced := c.remaining(s)
			if left {
				active = time.Now()
				watch(append(c.filterProgress(w.Progress(ctx, m, s)), c.offlineDirMoves(s)...))
			} else if len(misplaced) == 0 || time.Since(active) > settleTime {
				return m.finish(ctx, s, c, misplaced)
			}
		}
		// Poll less often if surveys are slow, to limit the load on a large cluster.
		delay := min(max(time.Since(start)/20, shortestPause), longestPause) + min(2*time.Since(surveyed), longestPause)
		for again := true; again; again = time.Since(surveyed) < surveyInterval && m.stillMoves(ctx, c) {
			if err := pause(ctx, delay); err != nil {
				return err
			}
		}
	}
}

// stillMoves reports whether the controller lists any partition of the change as moving. It does not contact the
// brokers.
func (m *Mover) stillMoves(ctx context.Context, c *Change) bool {
	moving, _ := m.Admin.Reassignments(ctx) // the next survey reports any error
	targets := c.targets()
	return slices.ContainsFunc(moving, func(r clientlib.Reassignment) bool {
		return targets[r.TopicPartition] != nil
	})
}

// targets returns the target replicas of each partition of the change.
func (c *Change) targets() map[partition][]int32 {
	out := map[partition][]int32{}
	for _, r := range c.Joined {
		out[r.TopicPartition] = r.Target()
	}
	for i := range c.Moves {
		out[partitionOf(&c.Moves[i])] = c.Moves[i].To
	}
	return out
}

// remaining reports whether any move of the change is still running, and lists the partitions that ended up with other
// replicas than planned.
func (c *Change) remaining(s *Survey) (moving bool, misplaced []string) {
	for tp, want := range c.targets() { // any order: they are sorted
		if s.moving[tp] != nil {
			moving = true
		} else if p := s.parts[tp]; p != nil && !slices.Equal(p.Replicas, want) {
			misplaced = append(misplaced, nameOf(tp))
		}
	}
	for i := range c.Dirs {
		r := replicaOf(&c.Dirs[i])
		_, copying := s.future[r]
		if b := s.Broker(r.broker); copying || b != nil && b.Away() {
			moving = true
		} else if s.parts[r.partition] != nil && s.current[r].dir != c.Dirs[i].To {
			misplaced = append(misplaced, nameOf(r.partition))
		}
	}
	slices.Sort(misplaced)
	return moving, slices.Compact(misplaced)
}

// filterProgress removes the moves that are not part of the change.
func (c *Change) filterProgress(all []Progress) []Progress {
	targets := c.targets()
	for i := range c.Dirs {
		targets[replicaOf(&c.Dirs[i]).partition] = nil
	}
	return slices.DeleteFunc(all, func(p Progress) bool {
		_, ours := targets[p.TopicPartition]
		return !ours
	})
}

// offlineDirMoves returns the directory moves on offline brokers. Only the broker itself reports such a move, so the
// survey lacks them.
func (c *Change) offlineDirMoves(s *Survey) (out []Progress) {
	for i := range c.Dirs {
		d := &c.Dirs[i]
		if b := s.Broker(d.Broker); b != nil && b.Away() {
			out = append(out, Progress{TopicPartition: replicaOf(d).partition, From: []int32{b.ID}, To: []int32{b.ID},
				FromDir: d.Dir, ToDir: d.To, Rate: -1, Seconds: -1, Blocked: true,
				WaitsFor: fmt.Sprintf("broker %d is offline", b.ID)})
		}
	}
	return out
}

func (m *Mover) finish(ctx context.Context, s *Survey, c *Change, misplaced []string) error {
	var elect []partition
	for tp, want := range c.targets() { // any order: they are sorted for the request
		if p := s.parts[tp]; p != nil && slices.Equal(p.Replicas, want) && p.Leader != want[0] {
			elect = append(elect, tp)
		}
	}
	err := withoutCodes(m.Admin.ElectPreferred(ctx, elect...), errcode.PreferredLeaderNotAvailable,
		errcode.UnknownTopicOrPartition)
	if err != nil {
		m.note("could not elect the planned leaders: %v", err)
	}
	var failed []error
	if len(misplaced) > 0 {
		failed = append(failed, fmt.Errorf("the reassignments of %s did not complete as planned: another client may "+
			"have cancelled or changed them; otherwise check the broker logs", trouble.Which(misplaced)))
	}
	removed, err := m.RemoveThrottles(ctx)
	if err != nil {
		failed = append(failed, fmt.Errorf("the reassignments are complete, but their throttles could not be removed "+
			"(run odradek cluster moves to retry): %w", err))
	}
	for i := range s.Brokers {
		if b := &s.Brokers[i]; removed && b.Away() {
			m.note("broker %d is offline and may still have a throttle: run odradek cluster moves after it restarts",
				b.ID)
		}
	}
	return errors.Join(failed...)
}
