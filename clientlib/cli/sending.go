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
	"odradek/internal/input/textfile"
)

// tally counts what became of the records.
type tally struct {
	mu                  sync.Mutex
	given, sent, failed int64
	told                int // of the failed ones
	last                error
	over                bool                       // what comes now is of the client's end
	unanswered          []clientlib.TopicPartition // that took no record in its time
	once                map[string]bool            // reasons that were told, where a person reads them; nil: each line has its own
}

func (t *tally) add(err error, tell func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.over:
		return
	case err == nil:
		t.sent++
		return
	}
	if t.failed++; t.told < toldMax && !t.once[err.Error()] {
		t.told++
		tell()
	}
	if t.once != nil {
		t.once[err.Error()] = true
	}
	t.last = err
	if of := (*proto.Error)(nil); errors.As(err, &of) && errors.Is(err, proto.ErrTimeout) && of.Partition >= 0 {
		if tp := (clientlib.TopicPartition{Topic: of.Topic, Partition: of.Partition}); !slices.Contains(t.unanswered, tp) {
			t.unanswered = append(t.unanswered, tp)
		}
	}
}

// toldMax is how many refused records are told one by one.
const toldMax = 10

func (s *session) produce(ctx context.Context, f *produceFlags, topic string) error {
	p, err := s.client.NewProducer(s.config.producer)
	if err != nil {
		return err
	}
	t, blame, watch := &tally{}, &awaited{s: s, of: (*health.Report).Awaited}, s.watcher()
	if terminal(s.cmd.ErrOrStderr()) {
		t.once = map[string]bool{}
	}
	tell, over := blame.beside(ctx)
	defer over()
	watch.why = tell
	defer watch.during(func() []clientlib.Waiting { return unacknowledged(p.Waiting()) })()
	reading := s.sendLines(ctx, f, topic, p, t)
	err = s.finish(ctx, p, t, topic)
	if ctx.Err() == nil {
		blame.tell(ctx, t.unanswered)
	}
	if reading != nil {
		return reading
	}
	return err
}

// sendLines sends lines until there are no more, or a signal comes. An error is one of reading them.
func (s *session) sendLines(ctx context.Context, f *produceFlags, topic string, p *clientlib.Producer, t *tally) error {
	out := json.NewEncoder(s.cmd.OutOrStdout())
	if file, ok := s.cmd.InOrStdin().(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		s.say("enter one record per line; press Ctrl-D to finish")
	}
	lines := s.inputLines(f.binary)
	began := time.Now()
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
		if f.rate > 0 && pause(ctx, began.Add(time.Duration(float64(n-1)/f.rate*float64(time.Second)))) != nil {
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
		if t.given++; err != nil {
			t.add(err, func() { s.say("line %d: %v", n, err) })
		}
	}
}

// grace is how long a command that was interrupted waits for what is under way: a broker that is there answers in less.
const grace = time.Second

// finish waits for what was sent, and tells what became of it. Interrupted it waits no longer than grace, and says what it does not know.
func (s *session) finish(ctx context.Context, p *clientlib.Producer, t *tally, topic string) error {
	flushing := p.Flush(ctx)
	if ctx.Err() != nil {
		short, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace)
		defer cancel()
		flushing = p.Flush(short)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.over = true
	s.say("%s sent to %s", count(t.sent, "record"), topic)
	if unknown := t.given - t.sent - t.failed; flushing != nil && unknown > 0 {
		s.say("%s not acknowledged: the broker may or may not have stored them", count(unknown, "record"))
	}
	switch {
	case t.failed > 0:
		return fmt.Errorf("failed to send %s; last error: %w", count(t.failed, "record"), t.last)
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return flushing
}

// pause waits for a time to come.
func pause(ctx context.Context, until time.Time) error {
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
