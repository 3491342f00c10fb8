package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"odradek/clientlib"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object/points"
	"odradek/internal/admin/restore/plan"
)

// ErrDamaged is wrapped by the error for a restore point whose objects are missing, corrupt, or encrypted with an
// unknown key.
var ErrDamaged = errors.New("the restore point is damaged")

// damageError returns an error that describes the damage and how the user can proceed. details has one finding per
// line.
func (r *restoreRun) damageError(outcome string, details error) error {
	var names []string // the restore point's errors identify topics by ID
	for i := 0; r.plan != nil && i < len(r.plan.Topics); i++ {
		t := &r.plan.Topics[i]
		names = append(names, "the topic with ID "+t.Restore.Source.Topic.String(), "topic "+t.From)
	}
	return kindError{fmt.Errorf("restore point %d is damaged, so %s; objects were lost, or a broker's log was corrupt "+
		"before the upload; put lost objects back, select another point with --point or other topics with --topic, "+
		"or restore what is left with --allow-loss:\n%s", r.point.Number,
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

// verify checks that the restore point has all objects that the brokers will read, or determines which records are
// lost.
func (r *restoreRun) verify(ctx context.Context) error {
	if err := r.keepAcceptedLosses(); err != nil {
		return err
	}
	if streams := r.plan.Streams(); !r.AllowLoss {
		if r.Progress != nil {
			r.Progress(fmt.Sprintf("verifying the objects of %d partitions", len(streams)))
		}
		parts := slices.Collect(slices.Chunk(streams, len(streams)/maxConcurrentRequests+1))
		err := inParallel(len(parts), func(i int) error { return r.point.Verify(ctx, parts[i]) })
		if points.IsDamaged(err) {
			return r.damageError("nothing was restored", err)
		} else if err != nil || !r.ReadData {
			return err
		}
	}
	losses, err := r.scanForLosses(ctx, r.allPartitions())
	if err == nil {
		losses, err = r.withoutRestored(ctx, losses)
	}
	if err == nil && r.AllowLoss {
		err = r.warnOfLostManifests(ctx)
	}
	if err != nil {
		return err
	} else if len(losses) > 0 && !r.AllowLoss {
		return r.damageError("nothing was restored", lossError(losses))
	}
	return r.plan.Accept(losses)
}

// warnOfLostManifests names the partitions that can be wrong although none of their offsets is listed as lost.
func (r *restoreRun) warnOfLostManifests(ctx context.Context) error {
	partitions := r.allPartitions()
	lost := make([]bool, len(partitions))
	err := inParallel(len(partitions), func(i int) (err error) {
		id := stream.ID{Topic: partitions[i].topic.Restore.Source.Topic, Partition: partitions[i].partition}
		lost[i], err = r.point.LacksManifest(ctx, id)
		return err
	})
	for i, p := range partitions {
		if lost[i] {
			r.warn("the manifest of %s-%d is damaged: if the topic was compacted, deleted keys can reappear, so check "+
				"its keys or select another point", p.topic.Name, p.partition)
		}
	}
	return err
}

// scanStart is the partition and offset at which a scan for lost records begins.
type scanStart struct {
	topic     *plan.Topic
	partition int32
	from      record.Offset
}

func (r *restoreRun) allPartitions() (starts []scanStart) {
	for i := range r.plan.Topics {
		for _, id := range r.plan.Topics[i].Streams {
			starts = append(starts, scanStart{topic: &r.plan.Topics[i], partition: id.Partition})
		}
	}
	return starts
}

// scanForLosses reads the given partitions from the backup, and returns the offset ranges that cannot be read.
func (r *restoreRun) scanForLosses(ctx context.Context, starts []scanStart) ([]plan.Loss, error) {
	found := make([][]plan.Loss, len(starts))
	var read atomic.Int64
	err := inParallel(len(starts), func(i int) (err error) {
		if n := read.Add(1) - 1; i%maxConcurrentRequests == 0 && r.Progress != nil { // only one worker reports progress
			r.Progress(fmt.Sprintf("reading the records of %d partitions: %d started", len(starts), n))
		}
		found[i], err = r.plan.Survey(ctx, r.point, starts[i].topic, starts[i].partition, starts[i].from)
		return err
	})
	return plan.MergeLosses(slices.Concat(found...)), err
}

// topic returns the planned topic that has the given name in the target cluster, or nil.
func (r *restoreRun) topic(name string) *plan.Topic {
	i, ok := slices.BinarySearchFunc(r.plan.Topics, name, func(t plan.Topic, name string) int {
		return strings.Compare(t.Name, name)
	})
	if !ok {
		return nil
	}
	return &r.plan.Topics[i]
}

// resumedTopics returns the planned topics that are already being restored, by their IDs in the target cluster.
func (r *restoreRun) resumedTopics() map[record.UUID]*plan.Topic {
	topics := map[record.UUID]*plan.Topic{}
	for _, running := range r.inProgress {
		if t := r.topic(running.Name); t != nil && t.Restore.Source == running.Source {
			topics[running.ID] = t
		}
	}
	return topics
}

// keepAcceptedLosses adds to the plan the lost offsets that an interrupted restore already skips.
func (r *restoreRun) keepAcceptedLosses() error {
	var losses []plan.Loss
	topics := r.resumedTopics()
	for _, accepted := range r.acceptedLosses {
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

// withoutRestored removes from the losses those offsets that an interrupted restore had read before the backup lost
// them.
func (r *restoreRun) withoutRestored(ctx context.Context, losses []plan.Loss) (rest []plan.Loss, err error) {
	var names []string
	total := 0
	for _, t := range r.resumedTopics() { // any order: the status is sorted
		names, total = append(names, t.Name), total+len(t.Restore.Partitions)
	}
	if len(losses) == 0 || total == 0 {
		return losses, nil
	}
	var partitions []clientlib.TierPartition
	if err := r.await(ctx, r.Progress, func() (result pollResult, err error) {
		if partitions, _, err = r.restoringPartitions(ctx, names); len(partitions) < total {
			result = pollResult{status: "waiting for the leaders of the interrupted restore",
				cause: "a partition is offline"}
		}
		return result, err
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

// suspectsDamage reports whether a leader's error comes from an object.Missing. Other errors, such as an outage of the
// object store, must not make the command download the partition.
func suspectsDamage(text string) bool {
	return strings.Contains(text, " is missing") || strings.Contains(text, " is corrupt")
}

// investigateDamage reads the rest of each partition whose leader has found damage since the verification. With
// AllowLoss, it makes the leaders skip the lost records.
func (r *restoreRun) investigateDamage(ctx context.Context, partitions []clientlib.TierPartition) error {
	var starts []scanStart
	for _, p := range partitions {
		at := scanStart{r.topic(p.Topic), p.Partition, record.Offset(max(p.LogEnd, p.TierEnd))}
		if !p.Restored && at.topic != nil && suspectsDamage(p.Error) && r.examined[at] != p.Error {
			starts, r.examined[at] = append(starts, at), p.Error
		}
	}
	if len(starts) == 0 {
		return nil
	}
	r.backup.reader.Cache.Clear()
	r.backup.reader.Bucket.Cache.Clear()
	losses, err := r.scanForLosses(ctx, starts)
	switch {
	case err != nil || len(losses) == 0 && r.AllowLoss:
		return err
	// A lost manifest or manifest page loses no records, but leaders replace it only with AllowLoss.
	case len(losses) == 0:
		var streams []stream.ID
		for _, at := range starts {
			streams = append(streams, stream.ID{Topic: at.topic.Restore.Source.Topic, Partition: at.partition})
		}
		if err = r.point.Verify(ctx, streams); points.IsDamaged(err) {
			return r.damageError("the restore has stopped", err)
		}
		return err
	case !r.AllowLoss:
		return r.damageError("the restore has stopped", lossError(losses))
	}
	if err := r.plan.Accept(losses); err != nil {
		return err
	}
	if err := r.checkStillRestoring(ctx); err != nil { // the requests would recreate a deleted topic
		return err
	}
	return r.create(ctx)
}
