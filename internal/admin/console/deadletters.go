package console

import (
	"context"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/internal/admin/queues"
	"odradek/internal/admin/schemas"
)

// deadLetters counts the records of a share group's dead-letter topic. The counts come from offsets, so they include
// the dead letters of other groups that use the same topic. A count is -1 if it is unknown.
type deadLetters struct {
	Topic   string
	Stored  int64
	Waiting int64 // the dead letters that no redrive of the group has handled
}

// deadLettersOf counts the dead letters of a group. It returns nil if the group has no dead-letter topic, or if the
// user may not see the group's configs.
func (s *session) deadLettersOf(ctx context.Context, group string) *deadLetters {
	name, _ := queues.Config(ctx, s.admin(), group, config.ShareDeadLetterTopic)
	if name == "" {
		return nil
	}
	letters := &deadLetters{Topic: name, Stored: -1, Waiting: -1}
	topic, err := s.findTopic(ctx, name)
	if err != nil {
		return letters
	}
	starts, ends := s.ends(ctx, topic)
	if len(starts) < len(topic.Partitions) || len(ends) < len(topic.Partitions) {
		return letters
	}
	letters.Stored = 0
	for partition, end := range ends { // any order: a sum
		letters.Stored += end - starts[partition]
	}
	progress, err := s.admin().GroupOffsets(ctx, queues.ProgressGroup(group))
	if err != nil {
		return letters
	}
	letters.Waiting = letters.Stored
	for _, o := range progress {
		// A redrive starts again at the log start if its offset is outside the log.
		if start := starts[o.Partition]; o.Topic == name && o.Offset > start && o.Offset <= ends[o.Partition] {
			letters.Waiting -= o.Offset - start
		}
	}
	return letters
}

// countDeadLetters adds the dead-letter counts to the page's share groups. It omits counts that do not arrive in time.
func (s *session) countDeadLetters(ctx context.Context, page *groupsPage) {
	ctx, cancel := s.admin().WithTimeout(ctx, brokerTimeout)
	defer cancel()
	_ = schemas.ForEach(ctx, len(page.Rows), func(ctx context.Context, i int) error {
		if row := &page.Rows[i]; row.Type == clientlib.ShareGroupType {
			row.DeadLetters = s.deadLettersOf(ctx, row.ID)
		}
		return nil
	})
	for i := range page.Rows {
		page.DeadLetters = page.DeadLetters || page.Rows[i].DeadLetters != nil
	}
}
