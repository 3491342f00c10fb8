package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"odradek/clientlib"
	"odradek/clientlib/restore/plan"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object/points"
)

// ErrDamaged is the kind of the error for a restore point whose objects are missing, corrupt, or encrypted with an
// unknown key.
var ErrDamaged = errors.New("the restore point is damaged")

// damaged explains the ways out of damage. details has one finding per line.
func (r *run) damaged(outcome string, details error) error {
	var names []string // the point's errors have topic IDs
	for i := 0; r.plan != nil && i < len(r.plan.Topics); i++ {
		t := &r.plan.Topics[i]
		names = append(names, "the topic with ID "+t.Restore.Source.Topic.String(), "topic "+t.From)
	}
	return kindError{fmt.Errorf("restore point %d is damaged, so %s; put the objects back, select another point "+
		"with --point or other topics with --topic, or restore what is left with --allow-loss:\n%s", r.point.Number,
		outcome, strings.NewReplacer(names...).Replace(details.Error())), errors.Join(ErrDamaged, details)}
}

// DescribeLoss returns one line that names the partition, the offsets and the cause of a loss.
func DescribeLoss(l plan.Loss) string {
	return fmt.Sprintf("%s-%d: offsets %d to %d: %s", l.Topic, l.Partition, l.From, l.To-1, l.Cause)
}

func lossError(losses []plan.Loss) error {
	var lines []string
	for _, l := range losses {
		lines = append(lines, DescribeLoss(l))
	}
	return errors.New(strings.Join(lines, "\n"))
}

// verify checks that the point has all objects that the brokers will read, or finds out what is lost.
func (r *run) verify(ctx context.Context) error {
	if err := r.keepAcceptedLosses(); err != nil {
		return err
	}
	if streams := r.plan.Streams(); !r.AllowLoss {
		if r.Progress != nil {
			r.Progress(fmt.Sprintf("verifying the objects of %d partitions", len(streams)))
		}
		parts := slices.Collect(slices.Chunk(streams, len(streams)/workers+1))
		err := inParallel(len(parts), func(i int) error { return r.point.Verify(ctx, parts[i]) })
		if points.Damaged(err) {
			return r.damaged("nothing was restored", err)
		} else if err != nil || !r.ReadData {
			return err
		}
	}
	losses, err := r.survey(ctx, r.allPartitions())
	if err == nil {
		losses, err = r.withoutRestored(ctx, losses)
	}
	if err != nil {
		return err
	} else if len(losses) > 0 && !r.AllowLoss {
		return r.damaged("nothing was restored", lossError(losses))
	}
	return r.plan.Accept(losses)
}

// place is where a survey of a partition begins.
type place struct {
	topic     *plan.Topic
	partition int32
	from      record.Offset
}

func (r *run) allPartitions() (places []place) {
	for i := range r.plan.Topics {
		for _, id := range r.plan.Topics[i].Streams {
			places = append(places, place{topic: &r.plan.Topics[i], partition: id.Partition})
		}
	}
	return places
}

// survey reads partitions, and returns their losses.
func (r *run) survey(ctx context.Context, places []place) ([]plan.Loss, error) {
	found := make([][]plan.Loss, len(places))
	var read atomic.Int64
	err := inParallel(len(places), func(i int) (err error) {
		if n := read.Add(1) - 1; i%workers == 0 && r.Progress != nil { // one worker reports
			r.Progress(fmt.Sprintf("reading the records of %d partitions: %d started", len(places), n))
		}
		found[i], err = r.plan.Survey(ctx, r.point, places[i].topic, places[i].partition, places[i].from)
		return err
	})
	return plan.MergeLosses(slices.Concat(found...)), err
}

// topic returns the plan's topic with a name in the target, or nil.
func (r *run) topic(name string) *plan.Topic {
	i, ok := slices.BinarySearchFunc(r.plan.Topics, name, func(t plan.Topic, name string) int {
		return strings.Compare(t.Name, name)
	})
	if !ok {
		return nil
	}
	return &r.plan.Topics[i]
}

// continued returns the plan's topics that are already being restored, by their IDs in the target.
func (r *run) continued() map[record.UUID]*plan.Topic {
	topics := map[record.UUID]*plan.Topic{}
	for _, running := range r.running {
		if t := r.topic(running.Name); t != nil && t.Restore.Source == running.Source {
			topics[running.ID] = t
		}
	}
	return topics
}

// keepAcceptedLosses enters the offsets that an interrupted restore already skips.
func (r *run) keepAcceptedLosses() error {
	var losses []plan.Loss
	topics := r.continued()
	for _, accepted := range r.accepted {
		for i := 0; topics[accepted.ID] != nil && i < len(accepted.Ranges); i++ {
			losses = append(losses, plan.Loss{Topic: topics[accepted.ID].Name, LostRange: accepted.Ranges[i],
				Cause: "the interrupted restore has accepted this loss"})
		}
	}
	if len(losses) > 0 && !r.AllowLoss {
		return errorOf(ErrDamaged, "the interrupted restore skips lost offsets: add --allow-loss to continue it, or "+
			"delete its topics to start again:\n%w", lossError(losses))
	}
	return r.plan.Accept(losses)
}

// withoutRestored removes the offsets that an interrupted restore has read before they were lost.
func (r *run) withoutRestored(ctx context.Context, losses []plan.Loss) (rest []plan.Loss, err error) {
	var names []string
	total := 0
	for _, t := range r.continued() { // any order: the status is sorted
		names, total = append(names, t.Name), total+len(t.Restore.Partitions)
	}
	if len(losses) == 0 || total == 0 {
		return losses, nil
	}
	var partitions []clientlib.TierPartition
	if err := r.await(ctx, r.Progress, func() (x state, err error) {
		if partitions, _, err = r.restoring(ctx, names); len(partitions) < total {
			x = state{status: "waiting for the leaders of the interrupted restore", cause: "a partition is offline"}
		}
		return x, err
	}); err != nil {
		return nil, err
	}
	status := map[clientlib.TopicPartition]*clientlib.TierPartition{}
	for i := range partitions {
		status[partitions[i].TopicPartition] = &partitions[i]
	}
	for _, l := range losses {
		if p := status[clientlib.TopicPartition{Topic: l.Topic, Partition: l.Partition}]; p != nil {
			if l.From < record.Offset(p.TierEnd) {
				return nil, errorOf(ErrDamaged, "the interrupted restore has already borrowed damaged objects: delete "+
					"topic %s, and restore it again with --allow-loss:\n%s", l.Topic, DescribeLoss(l))
			}
			l.From = max(l.From, record.Offset(max(p.LogEnd, p.TierEnd)))
		}
		if l.From < l.To {
			rest = append(rest, l)
		}
	}
	return rest, nil
}

// suspectsDamage reports whether a leader's error is that of an object.Missing. Other errors, such as an outage of the
// store, must not make the command download the partition.
func suspectsDamage(text string) bool {
	return strings.Contains(text, " is missing") || strings.Contains(text, " is corrupt")
}

// examine reads the rest of the partitions whose leaders have met damage since the verification. With AllowLoss, it
// makes the leaders skip what is lost.
func (r *run) examine(ctx context.Context, partitions []clientlib.TierPartition) error {
	var places []place
	for _, p := range partitions {
		at := place{r.topic(p.Topic), p.Partition, record.Offset(max(p.LogEnd, p.TierEnd))}
		if !p.Restored && at.topic != nil && suspectsDamage(p.Error) && r.examined[at] != p.Error {
			places, r.examined[at] = append(places, at), p.Error
		}
	}
	if len(places) == 0 {
		return nil
	}
	r.backup.reader.Cache.Clear()
	r.backup.reader.Bucket.Cache.Clear()
	losses, err := r.survey(ctx, places)
	switch {
	case err != nil || len(losses) == 0 && r.AllowLoss:
		return err
	case len(losses) == 0: // a lost manifest or page costs no offsets, but leaders replace it only with AllowLoss
		var streams []stream.ID
		for _, at := range places {
			streams = append(streams, stream.ID{Topic: at.topic.Restore.Source.Topic, Partition: at.partition})
		}
		if err = r.point.Verify(ctx, streams); points.Damaged(err) {
			return r.damaged("the restore has stopped", err)
		}
		return err
	case !r.AllowLoss:
		return r.damaged("the restore has stopped", lossError(losses))
	}
	if err := r.plan.Accept(losses); err != nil {
		return err
	}
	if err := r.stillRunning(ctx); err != nil { // the requests would create a deleted topic again
		return err
	}
	return r.create(ctx)
}
