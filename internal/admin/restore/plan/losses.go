package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/record"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object"
	"odradek/disk/object/points"
)

// Loss is a range of offsets of a partition that a restore cannot read. It includes From and excludes To. Topic is the
// topic's name in the target cluster.
type Loss struct {
	Topic string
	tier.LostRange
	Cause string
}

func lossOf(topic string, partition int32, l *points.Loss) Loss {
	cause := l.Err.Error()
	if missing, ok := errors.AsType[*object.Missing](l.Err); ok { // omit the offsets, which may cover the whole object
		short := &object.Missing{Key: missing.Key, Err: missing.Err}
		cause = strings.Replace(cause, missing.Error(), short.Error(), 1)
	}
	return Loss{topic, tier.LostRange{Partition: partition, From: l.From, To: l.To}, cause}
}

// Survey reads a partition of a planned topic, starting at the given offset, and returns the losses that the plan has
// not accepted yet. It does not change the plan, so you can survey several partitions concurrently.
func (p *Plan) Survey(ctx context.Context, point *points.Point, t *Topic, partition int32,
	from record.Offset) (losses []Loss, err error) {
	id, span := stream.ID{Topic: t.Restore.Source.Topic, Partition: partition}, t.Restore.Partitions[partition]
	how := points.Salvage{Committed: t.Restore.Committed, Skip: points.AcceptedLosses(&t.Restore, partition),
		Undecided: p.undecided}
	point = point.ForSalvage()
	for at := max(from, span.LogStart); at < span.End; {
		piece, err := point.ReadIntact(ctx, id, at, how)
		if err != nil {
			return nil, err
		}
		for i := range piece.Lost {
			losses = append(losses, lossOf(t.Name, partition, &piece.Lost[i]))
		}
		at = piece.Next
	}
	return MergeLosses(losses), nil
}

// Accept adds losses to the plan, so that its requests make the brokers skip these offsets.
func (p *Plan) Accept(losses []Loss) error {
	ranges := map[string][]tier.LostRange{}
	for _, l := range losses {
		ranges[l.Topic] = append(ranges[l.Topic], l.LostRange)
	}
	p.Lost = MergeLosses(slices.Concat(p.Lost, losses))
	for i := range p.Topics {
		t := &p.Topics[i]
		if len(ranges[t.Name]) == 0 {
			continue
		}
		t.Restore.Salvage, t.Restore.Lost = true, tier.MergeLost(t.Restore.Lost, ranges[t.Name])
		if t.Weight() > tiermsg.MaxRestoreWeight {
			return fmt.Errorf("topic %s has %d ranges of lost offsets, which is more than one restore can skip: put "+
				"objects back, or select another point", t.From, len(t.Restore.Lost))
		}
	}
	return nil
}

// MergeLosses sorts losses, and joins adjacent ones that have the same cause.
func MergeLosses(losses []Loss) (merged []Loss) {
	slices.SortStableFunc(losses, func(a, b Loss) int {
		return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition),
			cmp.Compare(a.From, b.From))
	})
	for _, l := range losses {
		if n := len(merged); n > 0 {
			if last := &merged[n-1]; last.Topic == l.Topic && last.Partition == l.Partition && last.To == l.From &&
				last.Cause == l.Cause {
				last.To = l.To
				continue
			}
		}
		merged = append(merged, l)
	}
	return merged
}
