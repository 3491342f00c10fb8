package production

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// Setup is the name of the first result, which covers the creation of the installation.
const Setup = "setup"

// Run builds an installation, runs the events, and verifies that no acknowledged record is lost. After an error, it
// returns the results so far.
func Run(ctx context.Context, p *Plan) (results []Result, err error) {
	err = withSite(ctx, p, func(ctx context.Context, s *site) error {
		if err := s.create(ctx, []string{probeTopic}, voters, voters); err != nil {
			return err
		}
		s.background(s.probe)
		s.longestWait(ctx) // the first write includes the start of the client
		for _, e := range append([]event{{name: Setup, run: (*site).setUp}}, events...) {
			if len(p.Only) > 0 && e.name != Setup && !slices.Contains(p.Only, e.name) {
				continue
			}
			r, err := s.measure(ctx, e)
			if err != nil {
				return fmt.Errorf("%s: %w", e.name, err)
			}
			results = append(results, r)
			fmt.Fprintf(p.Progress, "%s %s took %.0f s: longest wait %d ms, %d MiB, %d fenced, %d dropped\n",
				time.Now().Format(time.TimeOnly), e.name, r.Took.Seconds(), r.LongestWait.Milliseconds(), r.Memory>>20,
				r.Fenced, r.Dropped)
		}
		return inOrder(func() error { return s.verify(ctx, topicNames(s.expired, s.Topics), s.Partitions) },
			func() error { return s.verify(ctx, []string{probeTopic, largeTopic, backlogTopic}, voters) })
	})
	return results, err
}

func (s *site) measure(ctx context.Context, e event) (Result, error) {
	before, began := s.counts(), time.Now()
	if err := e.run(s, ctx); err != nil {
		return Result{}, err
	}
	wait := s.longestWait(ctx)
	after := s.counts()
	s.fenced = 0
	return Result{Event: e.name, Failover: e.failover, Took: time.Since(began), LongestWait: wait,
		Fenced: after.Fenced, Dropped: int(s.dropped.Swap(0)), Memory: max(before.Memory, after.Memory),
		Syncs: after.Syncs - before.Syncs, ReadBytes: after.ReadBytes - before.ReadBytes}, s.exited()
}

func (s *site) longestWait(ctx context.Context) time.Duration {
	select {
	case wait := <-s.waits:
		return wait
	case <-ctx.Done():
		return 0
	}
}

// Check returns an error if the event has broken a rule that does not depend on the speed of the machine.
func (r *Result) Check() error {
	switch {
	case r.Fenced > 0:
		return fmt.Errorf("%s: running brokers were fenced or demoted %d times", r.Event, r.Fenced)
	case r.Dropped > 0:
		return fmt.Errorf("%s: %d healthy connections or group members were dropped", r.Event, r.Dropped)
	case r.Memory > MemoryLimit:
		return fmt.Errorf("%s: a node used %d MiB, and the limit is %d MiB", r.Event, r.Memory>>20, MemoryLimit>>20)
	}
	return nil
}
