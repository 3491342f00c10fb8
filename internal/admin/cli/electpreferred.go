package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/clientlib"
)

// electPreferred moves the leadership of the named partitions, or of all, to their first replicas.
func (s *session) electPreferred(ctx context.Context, names []string, dryRun bool) error {
	var eligible []clientlib.TopicPartition
	list, lines := []electedJSON{}, [][]string(nil)
	_, err := s.partitionsWhere(ctx, names, func(id clientlib.TopicPartition, p *clientlib.Partition) bool {
		if len(p.Replicas) == 0 || p.Leader == p.Replicas[0] {
			return false
		}
		state := "out-of-sync"
		if p.Leader >= 0 && slices.Contains(p.ISR, p.Replicas[0]) {
			state, eligible = "eligible", append(eligible, id)
		}
		list = append(list, electedJSON{id.Topic, id.Partition, state})
		return true
	})
	if err != nil {
		return err
	}
	if !dryRun {
		if err := s.admin().ElectPreferred(ctx, eligible...); err != nil {
			return fmt.Errorf("%w; the other elections may have succeeded: run the command again", err)
		}
	}
	for i := range list {
		if list[i].State == "eligible" && !dryRun {
			list[i].State = "elected"
		}
		lines = append(lines, []string{list[i].Topic, fmt.Sprint(list[i].Partition), list[i].State})
	}
	if len(list) == 0 {
		s.say("nothing to elect: the preferred replicas already lead")
	} else if n := len(list) - len(eligible); n > 0 {
		err = errors.New("the preferred replica of " + count(int64(n), "partition") + " is not in sync: wait for " +
			"odradek cluster health --wait, and run the command again")
	}
	return s.show(list, []string{"TOPIC", "PARTITION", "STATE"}, lines, err)
}
