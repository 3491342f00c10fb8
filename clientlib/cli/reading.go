package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/errcode"
)

// reading is a consume under way.
type reading struct {
	s       *session
	k       *clientlib.Consumer
	decode  func(*clientlib.Consumed) // may be nil
	print   func(dst []byte, p *clientlib.Fetched, r *clientlib.Consumed) []byte
	out     *bufio.Writer
	flushed time.Time
	parts   int                                // that are read
	ends    map[clientlib.TopicPartition]int64 // partitions that are not read to their end; nil: there is no end
	left    int64
	counted bool
	scratch []byte
	silent  error   // of partitions whose ends nobody could say: they are not waited for
	failed  []error // of partitions that cannot be read on; the others are
	watch   *watcher
	atEnd   bool // the person knows that the end was reached
	// that are read on and on
	followed []clientlib.TopicPartition
	// partitions that topics get meanwhile; nil: only those that were there are read
	grown <-chan []clientlib.TopicPartition
}

// settlePause is how often positions are looked at while nothing comes: one may begin at its end.
const settlePause = 20 * time.Millisecond

// assign begins to read the partitions that have something to read.
func (r *reading) assign(parts []clientlib.TopicPartition, start proto.Start) {
	for _, tp := range parts {
		end, bounded := r.ends[tp]
		if from, is := start.Offset(); bounded && is && int64(from) >= end {
			delete(r.ends, tp)
			bounded = false
		}
		if r.ends == nil || bounded {
			r.parts++
			r.followed = append(r.followed, tp)
			r.k.Assign(tp.Topic, tp.Partition, start)
		}
	}
}

func (r *reading) run(ctx context.Context) error {
	for {
		r.takeGrown()
		r.arrived()
		if r.ends != nil && len(r.ends) == 0 || r.parts > 0 && len(r.failed) == r.parts {
			return errors.Join(append(r.failed, r.silent)...)
		}
		f, err := r.poll(ctx)
		if over, writing := r.show(&f); writing != nil || over {
			return writing
		}
		var of *proto.Error
		switch {
		case err == nil:
		case ctx.Err() == nil && errors.As(err, &of) && of.Partition >= 0:
			r.fail(clientlib.TopicPartition{Topic: of.Topic, Partition: of.Partition}, err)
		default:
			return err
		}
	}
}

// fail leaves a partition out. Where the end may be long in coming it is said at once.
func (r *reading) fail(tp clientlib.TopicPartition, err error) {
	delete(r.ends, tp)
	r.failed = append(r.failed, err)
	if r.ends == nil && len(r.failed) < r.parts {
		r.s.say("odradek: %v", err)
	}
}

// show prints what came, and reports whether that was the last record wanted.
func (r *reading) show(f *clientlib.Fetched) (over bool, err error) {
	if m := f.Moved; m != nil {
		r.s.say("odradek: %s-%d: offset %d is out of range; resuming at offset %d (auto.offset.reset)", m.Topic,
			m.Partition, m.From, m.To)
	}
	end, bounded := r.ends[clientlib.TopicPartition{Topic: f.Topic, Partition: f.Partition}]
	for i := range f.Records {
		if r.ends != nil && (!bounded || f.Records[i].Offset >= end) {
			break // it came after the beginning
		}
		if r.decode != nil {
			r.decode(&f.Records[i])
		}
		r.scratch = r.print(r.scratch[:0], f, &f.Records[i])
		if _, err := r.out.Write(r.scratch); err != nil {
			return true, err
		}
		if r.left--; r.counted && r.left == 0 {
			return true, nil
		}
	}
	return false, nil
}

// poll waits for records. What is written is shown after a moment, also while more keep coming.
func (r *reading) poll(ctx context.Context) (clientlib.Fetched, error) {
	for {
		if time.Since(r.flushed) >= settlePause {
			if err := r.out.Flush(); err != nil {
				return clientlib.Fetched{}, err
			}
			r.flushed = time.Now()
		}
		wait, cancel := context.WithTimeout(ctx, settlePause)
		f, err := r.k.PollPartition(wait)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return f, err
		}
		if err := r.out.Flush(); err != nil {
			return f, err
		}
		if r.arrived(); r.ends != nil && len(r.ends) == 0 {
			return f, nil
		}
		waiting := r.k.Waiting()
		r.watch.look(waiting)
		if r.ends == nil {
			r.sayAtEnd(r.followed, r.k.Position)
		}
		r.takeGrown()
		if err := r.late(waiting); err != nil {
			return f, err
		}
	}
}

// sayAtEnd tells a person once that nothing more is there, and that more is waited for.
func (r *reading) sayAtEnd(parts []clientlib.TopicPartition, position func(string, int32) (int64, int64, int64)) {
	if r.atEnd || len(parts) == 0 || !terminal(r.s.cmd.ErrOrStderr()) {
		return
	}
	for _, tp := range parts {
		if at, end, _ := position(tp.Topic, tp.Partition); end < 0 || at < end {
			return
		}
	}
	r.atEnd = true
	r.s.say("reached the end of the log; waiting for new records (press Ctrl-C to stop)")
}

// late is the error of a partition of which nothing has come for --timeout, where the command is to end.
func (r *reading) late(waiting []clientlib.Waiting) error {
	for _, w := range waiting {
		limit := r.s.config.client.Timeout
		if w.Err == nil {
			limit += r.s.config.answerTime() // perhaps the broker is only slow
		}
		if _, wanted := r.ends[clientlib.TopicPartition{Topic: w.Topic, Partition: w.Partition}]; !wanted || w.For < limit {
			continue
		}
		e := &proto.Error{Op: "Fetch", Topic: w.Topic, Partition: w.Partition, Cause: proto.ErrTimeout}
		var why *proto.Error
		if errors.As(w.Err, &why) {
			*e = *why
		}
		if e.Cause == nil && e.Code != errcode.UnknownTopicOrPartition && e.Code != errcode.UnknownTopicID {
			e.Cause = proto.ErrTimeout
		}
		e.Hint = fmt.Sprintf("received no records from offset %d for %v", w.Offset, w.For.Round(time.Second))
		return e
	}
	return nil
}

// arrived forgets the partitions that are read to their end.
func (r *reading) arrived() {
	for tp, end := range r.ends { // any order: each by itself
		if position, _, _ := r.k.Position(tp.Topic, tp.Partition); position >= end {
			delete(r.ends, tp)
		}
	}
}
