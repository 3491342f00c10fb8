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

// consumption is the state of a running consume command.
type consumption struct {
	s         *session
	consumer  *clientlib.Consumer
	decode    func(*clientlib.Consumed) // may be nil
	print     func(dst []byte, p *clientlib.Fetched, r *clientlib.Consumed) []byte
	out       *bufio.Writer
	flushed   time.Time
	parts     int                                // the number of assigned partitions
	ends      map[clientlib.TopicPartition]int64 // end offsets of unfinished partitions; nil with --follow
	remaining int64
	hasLimit  bool
	scratch   []byte
	endsErr   error   // the error for skipped partitions whose end offset is unknown
	failed    []error // errors of partitions that were abandoned
	watch     *watcher
	atEnd     bool // the end-of-log notice has been printed
	// followed lists the assigned partitions.
	followed []clientlib.TopicPartition
	// newPartitions delivers partitions created while the command runs. It is nil if those are not consumed.
	newPartitions <-chan []clientlib.TopicPartition
}

// pollInterval is how often positions are checked while no records arrive. A partition may start at its end offset.
const pollInterval = 20 * time.Millisecond

// assign starts to consume the partitions that have records to read.
func (r *consumption) assign(parts []clientlib.TopicPartition, start proto.Start) {
	for _, tp := range parts {
		end, bounded := r.ends[tp]
		if from, is := start.Offset(); bounded && is && int64(from) >= end {
			delete(r.ends, tp)
			bounded = false
		}
		if r.ends == nil || bounded {
			r.parts++
			r.followed = append(r.followed, tp)
			r.consumer.Assign(tp.Topic, tp.Partition, start)
		}
	}
}

func (r *consumption) run(ctx context.Context) error {
	for {
		r.assignNewPartitions()
		r.dropFinished()
		if r.ends != nil && len(r.ends) == 0 || r.parts > 0 && len(r.failed) == r.parts {
			return errors.Join(append(r.failed, r.endsErr)...)
		}
		f, err := r.poll(ctx)
		if done, writeErr := r.show(&f); writeErr != nil || done {
			return writeErr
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

// fail abandons a partition. With --follow, it prints the error at once, because the command may never end.
func (r *consumption) fail(tp clientlib.TopicPartition, err error) {
	delete(r.ends, tp)
	r.failed = append(r.failed, err)
	if r.ends == nil && len(r.failed) < r.parts {
		r.s.say("odradek: %v", err)
	}
}

// show prints the fetched records, and reports whether the record limit was reached.
func (r *consumption) show(f *clientlib.Fetched) (done bool, err error) {
	if m := f.Moved; m != nil {
		r.s.say("odradek: %s-%d: offset %d is out of range; resuming at offset %d (auto.offset.reset)", m.Topic,
			m.Partition, m.From, m.To)
	}
	end, bounded := r.ends[clientlib.TopicPartition{Topic: f.Topic, Partition: f.Partition}]
	for i := range f.Records {
		if r.ends != nil && (!bounded || f.Records[i].Offset >= end) {
			break // written after the command started
		}
		if r.decode != nil {
			r.decode(&f.Records[i])
		}
		r.scratch = r.print(r.scratch[:0], f, &f.Records[i])
		if _, err := r.out.Write(r.scratch); err != nil {
			return true, err
		}
		if r.remaining--; r.hasLimit && r.remaining == 0 {
			return true, nil
		}
	}
	return false, nil
}

// poll waits for records. It flushes the output every pollInterval, even while records keep arriving.
func (r *consumption) poll(ctx context.Context) (clientlib.Fetched, error) {
	for {
		if time.Since(r.flushed) >= pollInterval {
			if err := r.out.Flush(); err != nil {
				return clientlib.Fetched{}, err
			}
			r.flushed = time.Now()
		}
		wait, cancel := context.WithTimeout(ctx, pollInterval)
		f, err := r.consumer.PollPartition(wait)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return f, err
		}
		if err := r.out.Flush(); err != nil {
			return f, err
		}
		if r.dropFinished(); r.ends != nil && len(r.ends) == 0 {
			return f, nil
		}
		waiting := r.consumer.Waiting()
		r.watch.update(waiting)
		if r.ends == nil {
			r.printAtEnd(r.followed, r.consumer.Position)
		}
		r.assignNewPartitions()
		if err := r.checkTimeout(waiting); err != nil {
			return f, err
		}
	}
}

// printAtEnd prints once, on a terminal, that all partitions are read and the command is waiting for new records.
func (r *consumption) printAtEnd(parts []clientlib.TopicPartition, position func(string, int32) (int64, int64, int64)) {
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

// checkTimeout returns an error if an unfinished partition has delivered nothing for --timeout. It never fails with
// --follow.
func (r *consumption) checkTimeout(waiting []clientlib.Waiting) error {
	for _, w := range waiting {
		limit := r.s.config.client.Timeout
		if w.Err == nil {
			limit += r.s.config.answerTime() // the broker may only be slow
		}
		_, wanted := r.ends[clientlib.TopicPartition{Topic: w.Topic, Partition: w.Partition}]
		if !wanted || w.For < limit {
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

// dropFinished removes the partitions that have reached their end offset.
func (r *consumption) dropFinished() {
	for tp, end := range r.ends { // any order: independent
		if position, _, _ := r.consumer.Position(tp.Topic, tp.Partition); position >= end {
			delete(r.ends, tp)
		}
	}
}
