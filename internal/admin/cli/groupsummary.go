package cli

import (
	"context"
	"fmt"
	"time"

	"odradek/clientlib"
)

// printGroupSummaries prints a summary line for each group, if the output is a terminal.
func (s *session) printGroupSummaries(ctx context.Context, list []describedGroupJSON) error {
	if s.json() || !terminal(s.cmd.OutOrStdout()) {
		return nil
	}
	var uncommitted []clientlib.TopicPartition
	for i := range list {
		for j := range list[i].Offsets {
			if o := &list[i].Offsets[j]; o.End >= 0 && o.Offset < 0 {
				uncommitted = append(uncommitted, o.partition())
			}
		}
	}
	starts, err := s.offsetsByPartition(ctx, clientlib.OffsetEarliest, uncommitted)
	for i := range list {
		if len(list[i].Offsets) > 0 {
			s.printGroupSummary(&list[i], starts)
		}
	}
	return err
}

// printGroupSummary prints a one-line summary of a group, which precedes the table on a terminal.
func (s *session) printGroupSummary(d *describedGroupJSON, starts map[clientlib.TopicPartition]int64) {
	var behind, fresh, uncommitted int64
	unknown, oldest := 0, -1.0
	for i := range d.Offsets {
		o := &d.Offsets[i]
		start, hasStart := starts[o.partition()]
		switch {
		case o.End < 0, o.Offset < 0 && !hasStart, d.isShareGroup() && o.Lag < 0:
			unknown++
		case o.Offset < 0:
			uncommitted++
			fresh += max(o.End-start, 0)
		default:
			behind += o.Lag
		}
		if o.LagSeconds != nil {
			oldest = max(oldest, *o.LagSeconds)
		}
	}
	text := fmt.Sprintf("group %s: %s, %s, lag %d", d.Group, d.State, count(int64(len(d.Members)), "member"), behind+fresh)
	if fresh > 0 {
		text += fmt.Sprintf(" (%d after committed offsets, %d in %s without a committed offset)", behind, fresh,
			count(uncommitted, "partition"))
	}
	if oldest > 0 {
		text += ", age of the oldest unconsumed record " +
			time.Duration(oldest*float64(time.Second)).Round(100*time.Millisecond).String()
	}
	if unknown > 0 {
		text += fmt.Sprintf("; the lag of %s is unknown", count(int64(unknown), "partition"))
	}
	fmt.Fprintf(s.cmd.OutOrStdout(), "%s\n\n", text)
}
