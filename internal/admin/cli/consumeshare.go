package cli

import (
	"context"
	"slices"

	"odradek/clientlib"
	"odradek/internal/admin/queues"
)

// consumeShared prints records as a member of a share group.
func (s *session) consumeShared(ctx context.Context, f *consumeFlags, topics []string) error {
	reset := "odradek group reset-offsets " + shellWord(f.share) + " --share --to-earliest --execute --topic "
	switch {
	case f.share == "" || !slices.Contains(queues.AckTypes, f.ack):
		return usagef("--ack requires --share GROUP, and must be accept, release or reject")
	case f.group != "" || len(f.partitions) > 0:
		return usagef("--share cannot be combined with --group or --partition")
	case f.beginning || s.cmd.Flags().Changed("from"):
		return usagef("--share and --from cannot be combined: to read from the beginning, first run %s",
			reset+shellWord(topics[0]))
	}
	format, err := f.printer(s.output)
	if err != nil {
		return err
	}
	parts, err := s.partitions(ctx, topics, nil)
	if err != nil {
		return err
	}
	c := &queues.Consumption{Group: f.share, Topics: topics, Ack: f.ack, Count: f.count, Follow: f.follow,
		Timeout: s.config.client.Timeout + s.config.answerTime(), Waiting: s.watcher().update}
	c.Print = func(deliveries []*clientlib.Delivery) error {
		var text []byte
		for _, d := range deliveries {
			if f.decode != nil {
				f.decode(&d.Record)
			}
			text = format(text, &clientlib.Fetched{LogStart: -1, LastStable: -1, HighWatermark: -1}, &d.Record)
		}
		_, err := s.cmd.OutOrStdout().Write(text)
		return err
	}
	nonEmpty, _ := s.ends(ctx, parts) // only for the hint
	for _, topic := range c.Skipped(ctx, s.admin(), nonEmpty) {
		s.say("odradek: the group skips the existing records of %s, because share.auto.offset.reset is latest; to "+
			"receive them, stop its members and run: %s", topic, reset+topic)
	}
	return deferSIGPIPE(func() error { return c.Run(ctx, s.client) })
}
