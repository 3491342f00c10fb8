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
	"odradek/node/runtime/trouble"
)

// Pauses between two looks of who waits: short at first, for moves that are.
const (
	shortestPause = 100 * time.Millisecond
	longestPause  = 2 * time.Second
)

// lookPause is the least time between two looks at all brokers, while the controller says that
// partitions of a change still move. Producers feel each look.
const lookPause = 2 * time.Second

// settleTime is how long brokers may take to show that a move has ended as it should.
const settleTime = 5 * time.Second

// Wait waits until the moves of a change have ended, and gives watch what is left after each look.
// A cluster that does not answer for a while is waited for. Then the planned leaders are elected,
// and throttles taken away. It fails if somebody has cancelled or changed a move.
func (m *Mover) Wait(ctx context.Context, c *Change, watch func([]Progress)) error {
	var w Watcher
	began, active, said := time.Now(), time.Now(), ""
	for {
		looked := time.Now()
		s, err := m.Look(ctx)
		switch code := clientlib.Code(err); {
		case ctx.Err() != nil:
			return ctx.Err()
		case code == errcode.ClusterAuthorizationFailed, errors.Is(err, proto.ErrClosed),
			errors.Is(err, proto.ErrLogin):
			return err
		case err != nil:
			if active = time.Now(); said != err.Error() {
				said = err.Error()
				m.note("cannot fetch the state of the reassignments, retrying: %v", err)
			}
		default:
			left, astray := c.left(s)
			if left {
				active = time.Now()
				watch(append(c.own(w.Progress(ctx, m, s)), c.unseen(s)...))
			} else if len(astray) == 0 || time.Since(active) > settleTime {
				return m.finish(ctx, s, c, astray)
			}
		}
		// A large cluster is not kept busy with questions.
		rest := min(max(time.Since(began)/20, shortestPause), longestPause) + min(2*time.Since(looked), longestPause)
		for again := true; again; again = time.Since(looked) < lookPause && m.stillMoves(ctx, c) {
			if err := pause(ctx, rest); err != nil {
				return err
			}
		}
	}
}

// stillMoves asks the controller alone whether a partition of a change moves.
func (m *Mover) stillMoves(ctx context.Context, c *Change) bool {
	moving, _ := m.Admin.Reassignments(ctx) // the next look tells of an error
	targets := c.targets()
	return slices.ContainsFunc(moving, func(r clientlib.Reassignment) bool {
		return targets[r.TopicPartition] != nil
	})
}

// targets are the replicas that the partitions of a change are to have.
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

// left reports whether anything of a change still moves, and names what does not, and lies
// elsewhere than planned.
func (c *Change) left(s *Survey) (moving bool, astray []string) {
	for tp, want := range c.targets() { // any order: they are sorted
		if s.moving[tp] != nil {
			moving = true
		} else if p := s.parts[tp]; p != nil && !slices.Equal(p.Replicas, want) {
			astray = append(astray, nameOf(tp))
		}
	}
	for i := range c.Dirs {
		r := replicaOf(&c.Dirs[i])
		_, copying := s.future[r]
		if b := s.Broker(r.broker); copying || b != nil && b.Away() {
			moving = true
		} else if s.parts[r.partition] != nil && s.current[r].dir != c.Dirs[i].To {
			astray = append(astray, nameOf(r.partition))
		}
	}
	slices.Sort(astray)
	return moving, slices.Compact(astray)
}

// own leaves out what others move.
func (c *Change) own(all []Progress) []Progress {
	targets := c.targets()
	for i := range c.Dirs {
		targets[replicaOf(&c.Dirs[i]).partition] = nil
	}
	return slices.DeleteFunc(all, func(p Progress) bool {
		_, ours := targets[p.TopicPartition]
		return !ours
	})
}

// unseen are the moves between directories of brokers that are away: nobody else knows of them.
func (c *Change) unseen(s *Survey) (out []Progress) {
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

func (m *Mover) finish(ctx context.Context, s *Survey, c *Change, astray []string) error {
	var elect []partition
	for tp, want := range c.targets() { // any order: they are sorted for the request
		if p := s.parts[tp]; p != nil && slices.Equal(p.Replicas, want) && p.Leader != want[0] {
			elect = append(elect, tp)
		}
	}
	err := but(m.Admin.ElectPreferred(ctx, elect...), errcode.PreferredLeaderNotAvailable,
		errcode.UnknownTopicOrPartition)
	if err != nil {
		m.note("could not elect the planned leaders: %v", err)
	}
	var failed []error
	if len(astray) > 0 {
		failed = append(failed, fmt.Errorf("the reassignments of %s did not complete as planned: another client may "+
			"have cancelled or changed them; otherwise check the broker logs", trouble.Which(astray)))
	}
	removed, err := m.Tidy(ctx)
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
