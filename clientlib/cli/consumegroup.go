package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/proto"
	"odradek/core/record"
	"odradek/node/system"
)

// groupReading is a consume as a member of a group.
type groupReading struct {
	reading
	g      *clientlib.Group
	follow bool
	moved  time.Time // when something last came
}

// closeTimeout is how long a member that was interrupted takes to commit and to leave.
const closeTimeout = 5 * time.Second

// consumeInGroup prints what a group has not read yet. Offsets are committed of what was written to
// stdout, never of more.
func (s *session) consumeInGroup(ctx context.Context, f *consumeFlags, topics []string) error {
	if len(f.partitions) > 0 {
		return usagef("--group and --partition cannot be combined: the consumer group assigns the partitions")
	}
	cfg := s.config.group
	cfg.ID, cfg.Topics, cfg.Fetch = f.group, topics, s.config.consumer
	if cfg.Protocol == clientlib.Classic {
		cfg.Assignors = []proto.Assignor{proto.AssignRange, proto.AssignCooperativeSticky, proto.AssignRoundRobin,
			proto.AssignSticky} // whatever the others have
	}
	switch {
	case isStart(f.from):
		if !s.set("auto.offset.reset") {
			cfg.Fetch.Reset = proto.ResetEarliest
		}
	case isEnd(f.from):
		cfg.Fetch.Reset = proto.ResetLatest
	default:
		return usagef("--group and --from %s cannot be combined: a group resumes from its committed offsets; change "+
			"them with odradek group reset-offsets",
			f.from)
	}
	print, err := f.printer(s.output)
	if err != nil {
		return err
	}
	parts, err := s.partitions(ctx, topics, nil)
	if err != nil {
		return err
	}
	r := &groupReading{follow: f.follow, moved: time.Now(), reading: reading{s: s, print: print, watch: s.watcher(),
		decode: f.decode, left: f.count, counted: f.count > 0, out: bufio.NewWriterSize(s.cmd.OutOrStdout(), 64<<10)}}
	if !f.follow {
		if r.ends, err = s.ends(ctx, parts); err != nil {
			return err
		}
	}
	if r.g, err = s.client.Group(cfg); err != nil {
		return usage{err}
	}
	return outlivingStdout(func() error {
		err := r.run(ctx)
		closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()
		return errors.Join(err, r.g.Close(closing))
	})
}

// outlivingStdout delays the exit after a broken pipe, so that a member can leave its group first.
func outlivingStdout(consume func() error) error {
	broken := make(chan os.Signal, 1)
	signal.Notify(broken, syscall.SIGPIPE)
	err := consume()
	signal.Stop(broken)
	if system.BrokenPipe(err) {
		_, _ = os.Stdout.Write([]byte("\n")) // ends the process by the signal, as it ends other commands
	}
	return err
}

func (r *groupReading) run(ctx context.Context) error {
	for !r.over() {
		f, err := r.poll(ctx)
		if err != nil && len(f.Records) == 0 {
			return err
		}
		over, writing := r.showAll(&f)
		if flushing := r.out.Flush(); writing == nil {
			writing = flushing
		}
		if writing != nil {
			if len(f.Records) > 0 { // nobody has seen it
				r.g.Seek(f.Topic, f.Partition, proto.At(record.Offset(f.Records[0].Offset)))
			}
			return writing
		}
		if over || err != nil {
			return err
		}
	}
	return nil
}

// showAll prints what came, and stands behind the last record that was wanted.
func (r *groupReading) showAll(f *clientlib.Fetched) (over bool, err error) {
	ends := r.ends
	r.ends = nil // what is taken from the group is printed, also where it came after the beginning
	before := r.left
	over, err = r.show(f)
	r.ends = ends
	if n := int(before - r.left); over && err == nil && n > 0 {
		r.g.Seek(f.Topic, f.Partition, proto.At(record.Offset(f.Records[n-1].Offset+1)))
	}
	return over, err
}

// over reports whether all that is assigned to this member is read to what was its end.
func (r *groupReading) over() bool {
	assigned := r.g.Assignment()
	if r.follow || len(assigned) == 0 {
		return false
	}
	for _, tp := range assigned {
		if position, _, _ := r.g.Position(tp.Topic, tp.Partition); position < 0 || position < r.ends[tp] {
			return false
		}
	}
	return true
}

// poll waits for records, and says what it waits for when nothing comes.
func (r *groupReading) poll(ctx context.Context) (clientlib.Fetched, error) {
	for {
		wait, cancel := context.WithTimeout(ctx, 5*settlePause)
		f, err := r.g.PollPartition(wait)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			r.moved = time.Now()
			return f, err
		}
		if r.over() {
			return f, nil
		}
		waiting := r.g.Waiting()
		if len(waiting) == 0 && len(r.g.Assignment()) == 0 {
			waiting = append(waiting, clientlib.Waiting{Partition: clientlib.NoPartition,
				Err: fmt.Errorf("all partitions are assigned to other members of the group")})
		}
		r.watch.look(waiting)
		if r.follow {
			r.sayAtEnd(r.g.Assignment(), r.g.Position)
		}
		if !r.follow && time.Since(r.moved) > r.s.config.client.Timeout+r.s.config.answerTime() {
			return f, err
		}
	}
}
