package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/term"

	"odradek/clientlib"
	"odradek/clientlib/health"
	"odradek/clientlib/proto"
	"odradek/internal/base/input/textfile"
)

// produceCounts counts the outcomes of produced records.
type produceCounts struct {
	mu                      sync.Mutex
	submitted, sent, failed int64
	printed                 int // failures printed so far
	last                    error
	closed                  bool                       // set at the end, to ignore errors from closing the client
	timedOut                []clientlib.TopicPartition // partitions for which a record timed out
	printedErrors           map[string]bool            // errors already printed on a terminal; nil prints repeats
}

func (t *produceCounts) add(err error, report func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.closed:
		return
	case err == nil:
		t.sent++
		return
	}
	if t.failed++; t.printed < maxPrintedErrors && !t.printedErrors[err.Error()] {
		t.printed++
		report()
	}
	if t.printedErrors != nil {
		t.printedErrors[err.Error()] = true
	}
	t.last = err
	if of := (*proto.Error)(nil); errors.As(err, &of) && errors.Is(err, proto.ErrTimeout) && of.Partition >= 0 {
		if tp := (clientlib.TopicPartition{Topic: of.Topic, Partition: of.Partition}); !slices.Contains(t.timedOut,
			tp) {
			t.timedOut = append(t.timedOut, tp)
		}
	}
}

// maxPrintedErrors is the number of failed records that are reported individually.
const maxPrintedErrors = 10

func (s *session) produce(ctx context.Context, f *produceFlags, topic string) error {
	p, err := s.client.NewProducer(s.config.producer)
	if err != nil {
		return err
	}
	t, stalls, watch := &produceCounts{}, &stallReporter{s: s, explain: (*health.Report).Awaited}, s.watcher()
	if terminal(s.cmd.ErrOrStderr()) {
		t.printedErrors = map[string]bool{}
	}
	report, stop := stalls.inBackground(ctx)
	defer stop()
	watch.explain = report
	defer watch.runPeriodically(func() []clientlib.Waiting { return unacknowledged(p.Waiting()) })()
	readErr := s.sendLines(ctx, f, topic, p, t)
	err = s.finish(ctx, p, t, topic)
	if ctx.Err() == nil {
		stalls.report(ctx, t.timedOut)
	}
	if readErr != nil {
		return readErr
	}
	return err
}

// sendLines produces one record per input line until the input ends or a signal arrives. It returns only errors from
// reading the input.
func (s *session) sendLines(
	ctx context.Context, f *produceFlags, topic string, p *clientlib.Producer, t *produceCounts,
) error {
	out := json.NewEncoder(s.cmd.OutOrStdout())
	if file, ok := s.cmd.InOrStdin().(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		s.say("enter one record per line; press Ctrl-D to finish")
	}
	lines := s.inputLines(f.binary)
	start := time.Now()
	for n := int64(1); ; n++ {
		line, err := lines.next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if errors.Is(err, textfile.ErrEncoding) {
			err = fmt.Errorf("%w; to send binary data, use --binary", err)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", n, err)
		}
		if f.rate > 0 && sleepUntil(ctx, start.Add(time.Duration(float64(n-1)/f.rate*float64(time.Second)))) != nil {
			return nil
		}
		message := f.record(topic, line.text)
		if err = line.err; err == nil && f.encoding.Skips(message) {
			continue
		} else if err == nil {
			err = f.encoding.Encode(message)
		}
		if err == nil {
			err = p.Produce(ctx, message, func(sent clientlib.Sent, err error) {
				t.add(err, func() { s.say("line %d: %v", n, err) })
				if err == nil && s.json() {
					_ = out.Encode(sentJSON{sent.Topic, sent.Partition, sent.Offset})
				}
			})
		}
		if ctx.Err() != nil {
			s.say("interrupted: line %d and the following lines were not sent", n)
			return nil
		}
		if t.submitted++; err != nil {
			t.add(err, func() { s.say("line %d: %v", n, err) })
		}
	}
}

// interruptGrace is how long an interrupted command waits for outstanding records. A healthy broker responds sooner.
const interruptGrace = time.Second

// finish waits for outstanding records and prints the totals. After an interrupt, it waits at most interruptGrace, and
// reports the records whose outcome is unknown.
func (s *session) finish(ctx context.Context, p *clientlib.Producer, t *produceCounts, topic string) error {
	flushErr := p.Flush(ctx)
	if ctx.Err() != nil {
		short, cancel := context.WithTimeout(context.WithoutCancel(ctx), interruptGrace)
		defer cancel()
		flushErr = p.Flush(short)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	s.say("%s sent to %s", count(t.sent, "record"), topic)
	if unknown := t.submitted - t.sent - t.failed; flushErr != nil && unknown > 0 {
		s.say("%s not acknowledged: the broker may or may not have stored them", count(unknown, "record"))
	}
	switch {
	case t.failed > 0:
		return fmt.Errorf("failed to send %s; last error: %w", count(t.failed, "record"), t.last)
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return flushErr
}

// sleepUntil waits until the given time or until ctx ends.
func sleepUntil(ctx context.Context, until time.Time) error {
	left := time.Until(until)
	if left <= 0 {
		return ctx.Err()
	}
	select {
	case <-time.After(left):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
