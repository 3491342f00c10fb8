package cli

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/clientlib/proto"
)

const (
	// diagnosisTimeout limits the whole health check that explains a stall.
	diagnosisTimeout = 4 * time.Second
	// diagnosisBrokerTimeout limits the wait for each broker during that check.
	diagnosisBrokerTimeout = 2 * time.Second
)

// stallReporter explains which brokers a stalled command is waiting for. It runs the same checks as odradek cluster
// health, and prints each finding once.
type stallReporter struct {
	s       *session
	explain func(*health.Report, ...clientlib.TopicPartition) []string
	mu      sync.Mutex
	printed []string
}

// report checks the given partitions and prints new findings. It uses a separate client, so that its errors do not
// affect the command.
func (a *stallReporter) report(ctx context.Context, parts []clientlib.TopicPartition) {
	if len(parts) == 0 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	cfg := a.s.config.client
	cfg.Refused = nil
	client, err := clientlib.New(cfg)
	if err != nil {
		return
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, diagnosisTimeout)
	defer cancel()
	found, err := (&health.Checker{Client: client, Patience: diagnosisBrokerTimeout}).Check(ctx)
	if err != nil || ctx.Err() != nil { // an interrupted check would blame brokers that were about to respond
		return
	}
	for _, line := range a.explain(found, parts...) {
		if !slices.Contains(a.printed, line) {
			a.printed = append(a.printed, line)
			a.s.say("odradek: %s", line)
		}
	}
}

// inBackground returns a function that starts a report without blocking, and a function that cancels the reports and
// waits for them.
func (a *stallReporter) inBackground(ctx context.Context) (report func([]clientlib.TopicPartition), stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	return func(parts []clientlib.TopicPartition) { wg.Go(func() { a.report(ctx, parts) }) },
		func() { cancel(); wg.Wait() }
}

// reportLater prints a report after a delay, unless the returned function is called first.
func (a *stallReporter) reportLater(ctx context.Context, parts []clientlib.TopicPartition) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		select {
		case <-time.After(quietPeriod):
			a.report(ctx, parts)
		case <-ctx.Done():
		}
	})
	return func() { cancel(); wg.Wait() }
}

// partitionsOf returns the partitions that err refers to. It descends into joined errors.
func partitionsOf(err error) (out []clientlib.TopicPartition) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			out = append(out, partitionsOf(e)...)
		}
		return out
	}
	if of := (*proto.Error)(nil); errors.As(err, &of) && of.Partition >= 0 {
		out = append(out, clientlib.TopicPartition{Topic: of.Topic, Partition: of.Partition})
	}
	return out
}
