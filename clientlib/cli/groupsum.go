package cli

import (
	"context"
	"fmt"
	"time"

	"odradek/clientlib"
)

// printGroupSum says in one line how a group is, above the table that a terminal gets.
func (s *session) printGroupSum(ctx context.Context, d *describedGroupJSON) {
	out := s.cmd.OutOrStdout()
	if s.json() || !terminal(out) || len(d.Offsets) == 0 {
		return
	}
	var behind, fresh int64
	var none []clientlib.TopicPartition // in which nothing is committed
	ends := map[clientlib.TopicPartition]int64{}
	unknown, oldest := 0, -1.0
	for i := range d.Offsets {
		o := &d.Offsets[i]
		tp := clientlib.TopicPartition{Topic: o.Topic, Partition: o.Partition}
		switch {
		case o.End < 0:
			unknown++
		case o.Offset < 0:
			none, ends[tp] = append(none, tp), o.End
		default:
			behind += o.Lag
		}
		if o.LagSeconds != nil {
			oldest = max(oldest, *o.LagSeconds)
		}
	}
	if len(none) > 0 {
		starts, _ := s.admin().Impatient(lookPatience).Offsets(ctx, clientlib.OffsetEarliest, false, none...)
		for _, o := range starts {
			fresh += max(ends[o.TopicPartition]-o.Offset, 0)
		}
		unknown += len(none) - len(starts)
	}
	text := fmt.Sprintf("group %s: %s, %s, lag %d", d.Group, d.State, count(int64(len(d.Members)), "member"), behind+fresh)
	if fresh > 0 {
		text += fmt.Sprintf(" (%d after committed offsets, %d in %s without a committed offset)", behind, fresh,
			count(int64(len(none)), "partition"))
	}
	if oldest > 0 {
		text += ", age of the oldest unconsumed record " +
			time.Duration(oldest*float64(time.Second)).Round(100*time.Millisecond).String()
	}
	if unknown > 0 {
		text += fmt.Sprintf("; the lag of %s is unknown", count(int64(unknown), "partition"))
	}
	fmt.Fprintf(out, "%s\n\n", text)
}
