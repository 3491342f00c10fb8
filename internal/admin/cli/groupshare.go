package cli

import (
	"context"
	"fmt"

	"odradek/clientlib"
	"odradek/internal/admin/queues"
)

// addShareOffsets adds the rows of the share groups. Their offset is the start offset, and their member is the holder
// of the oldest unfinished record.
func (s *session) addShareOffsets(ctx context.Context, ids []string, groups []clientlib.DescribedGroup,
	list []describedGroupJSON) error {
	status, err := queues.Status(ctx, s.admin(), ids...)
	for i := range groups {
		for _, p := range status[groups[i].ID] {
			holder := p.Holder(groups[i].Members)
			row := groupOffsetJSON{Topic: p.Topic, Partition: p.Partition, Offset: p.StartOffset, End: -1, Lag: p.Lag,
				Member: holder.ID, Host: holder.Host, ClientID: holder.ClientID}
			if age := p.AgeSeconds(); age >= 0 {
				row.LagSeconds = &age
			}
			if d := p.Detail; d != nil {
				row.Share = queues.JSONOf(d)
				if d.DeadLetterError != "" {
					s.say("odradek: cannot write the dead letters of %s-%d: %s", p.Topic, p.Partition,
						d.DeadLetterError)
				}
			}
			list[i].Offsets = append(list[i].Offsets, row)
		}
	}
	return err
}

func (s *session) showShareOffsets(list []describedGroupJSON, err error) error {
	var lines [][]string
	for _, g := range list {
		for _, o := range g.Offsets {
			acquired, delayed := "-", "-"
			if o.Share != nil {
				acquired, delayed = fmt.Sprint(o.Share.Acquired), fmt.Sprint(o.Share.Delayed)
			}
			lines = append(lines, []string{g.Group, o.Topic, fmt.Sprint(o.Partition), known(o.Offset), known(o.Lag),
				acquired, delayed, o.age(), dashIfEmpty(o.Member), dashIfEmpty(o.Host), dashIfEmpty(o.ClientID)})
		}
	}
	return s.show(list, []string{"GROUP", "TOPIC", "PARTITION", "START-OFFSET", "LAG", "ACQUIRED", "DELAYED",
		"OLDEST-SECONDS", "HELD-BY", "HOST", "CLIENT-ID"}, lines, err)
}

func (g *describedGroupJSON) isShareGroup() bool { return g.Type == clientlib.ShareGroupType }
