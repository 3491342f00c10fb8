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
	"odradek/internal/base/system"
)

// groupConsumption is the state of a consume command that runs as a group member.
type groupConsumption struct {
	consumption
	g      *clientlib.Group
	follow bool
	idle   func() time.Duration // the time since the last poll returned a result
	// leaving is set when the command ends, and the member gives up all its partitions.
	leaving bool
}

// closeTimeout limits how long an interrupted member may take to commit and leave the group.
const closeTimeout = 5 * time.Second

// consumeInGroup prints the records that a group has not consumed yet. It commits offsets only for records that were
// written to stdout.
func (s *session) consumeInGroup(ctx context.Context, f *consumeFlags, topics []string) error {
	if len(f.partitions) > 0 {
		return usagef("--group and --partition cannot be combined: the consumer group assigns the partitions")
	}
	cfg := s.config.group
	cfg.ID, cfg.Topics, cfg.Fetch = f.group, topics, s.config.consumer
	if cfg.Protocol == clientlib.Classic {
		cfg.Assignors = []proto.Assignor{proto.AssignRange, proto.AssignCooperativeSticky, proto.AssignRoundRobin,
			proto.AssignSticky} // offer all assignors, to match those of the other members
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
	r := &groupConsumption{follow: f.follow, idle: s.client.Stopwatch(),
		consumption: consumption{s: s, print: print, watch: s.watcher(),
			decode: f.decode, remaining: f.count, hasLimit: f.count > 0,
			out: bufio.NewWriterSize(s.cmd.OutOrStdout(), 64<<10)}}
	if !f.follow {
		if r.ends, err = s.ends(ctx, parts); err != nil {
			return err
		}
	}
	if terminal(s.cmd.ErrOrStderr()) {
		r.reportAssignments(&cfg)
	}
	if r.g, err = s.client.Group(cfg); err != nil {
		return usage{err}
	}
	return deferSIGPIPE(func() error {
		err := r.run(ctx)
		r.leaving = true
		closeCtx, cancel := s.client.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()
		return errors.Join(err, r.g.Close(closeCtx))
	})
}

// reportAssignments sets the callbacks that print each change of the member's partitions to stderr.
func (r *groupConsumption) reportAssignments(cfg *clientlib.GroupConfig) {
	report := func(change string) func(context.Context, []clientlib.TopicPartition) {
		return func(ctx context.Context, partitions []clientlib.TopicPartition) {
			if r.leaving || errors.Is(ctx.Err(), context.Canceled) { // a rebalance can coincide with Ctrl-C
				return
			}
			var list []groupAssignedJSON
			for _, tp := range partitions {
				list = append(list, groupAssignedJSON{Topic: tp.Topic, Partition: tp.Partition})
			}
			r.s.say("group %s: %s partitions %s", cfg.ID, change, formatAssignment(list))
		}
	}
	cfg.Assigned = report("assigned")
	cfg.Revoked = report("revoked")
	cfg.Lost = report("lost")
}

// deferSIGPIPE delays the exit after a broken pipe, so that a member can leave its group first.
func deferSIGPIPE(consume func() error) error {
	broken := make(chan os.Signal, 1)
	signal.Notify(broken, syscall.SIGPIPE)
	err := consume()
	signal.Stop(broken)
	if system.BrokenPipe(err) {
		_, _ = os.Stdout.Write([]byte("\n")) // raises SIGPIPE, which ends the process like other commands
	}
	return err
}

func (r *groupConsumption) run(ctx context.Context) error {
	for !r.finished() {
		f, err := r.poll(ctx)
		if err != nil && len(f.Records) == 0 {
			return err
		}
		done, writeErr := r.showAll(&f)
		if flushErr := r.out.Flush(); writeErr == nil {
			writeErr = flushErr
		}
		if writeErr != nil {
			if len(f.Records) > 0 { // the records were not delivered, so do not commit them
				r.g.Seek(f.Topic, f.Partition, proto.At(record.Offset(f.Records[0].Offset)))
			}
			return writeErr
		}
		if done || err != nil {
			return err
		}
	}
	return nil
}

// showAll prints the fetched records. If it reaches the record limit, it seeks to just after the last printed record.
func (r *groupConsumption) showAll(f *clientlib.Fetched) (done bool, err error) {
	ends := r.ends
	r.ends = nil // print everything fetched, even beyond the initial end offset
	before := r.remaining
	done, err = r.show(f)
	r.ends = ends
	if n := int(before - r.remaining); done && err == nil && n > 0 {
		r.g.Seek(f.Topic, f.Partition, proto.At(record.Offset(f.Records[n-1].Offset+1)))
	}
	return done, err
}

// finished reports whether this member has read all its partitions up to their initial end offsets.
func (r *groupConsumption) finished() bool {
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

// poll waits for records. While none arrive, it reports what the consumer is waiting for.
func (r *groupConsumption) poll(ctx context.Context) (clientlib.Fetched, error) {
	for {
		wait, cancel := context.WithTimeout(ctx, 5*pollInterval)
		f, err := r.g.PollPartition(wait)
		cancel()
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			r.idle = r.s.client.Stopwatch()
			return f, err
		}
		if r.finished() {
			return f, nil
		}
		waiting := r.g.Waiting()
		if len(waiting) == 0 && len(r.g.Assignment()) == 0 {
			waiting = append(waiting, clientlib.Waiting{Partition: clientlib.NoPartition,
				Err: fmt.Errorf("all partitions are assigned to other members of the group")})
		}
		r.watch.update(waiting)
		if r.follow {
			r.printAtEnd(r.g.Assignment(), r.g.Position)
		}
		if !r.follow && r.idle() > r.s.config.client.Timeout+r.s.config.answerTime() {
			return f, err
		}
	}
}
