package mirrored

import (
	"fmt"

	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
	"odradek/internal/services/mirroring"
	"odradek/sim/cluster"
	"odradek/sim/mark"
	"odradek/sim/oracle/mirrorcheck"
	"odradek/sim/workload"
)

// sentCommit is an offset that the pipeline has sent since its applications started.
type sentCommit struct {
	log     *mirrorcheck.Log
	offset  record.Offset
	ackedAt record.UnixMillis // 0 if it is not acknowledged
}

// lowestOffsetSince returns the lowest offset that the pipeline's group can have had at or after a time, or NoOffset.
// A commit without an acknowledgement can take effect at any time.
func (x *side) lowestOffsetSince(l *mirrorcheck.Log, since record.UnixMillis) record.Offset {
	lowest := record.NoOffset
	for _, c := range x.commits {
		if c.log == l && c.ackedAt > 0 && c.ackedAt < since {
			lowest = c.offset
		}
	}
	for _, c := range x.commits {
		if c.log == l && c.ackedAt == 0 {
			lowest = min(lowest, c.offset)
		}
	}
	return lowest
}

func (x *side) lacks(format string, args ...any) {
	x.w.Fail(cluster.Correctness, "X7", fmt.Sprintf(format, args...))
}

// failover makes the topics writable while the applications of the other cluster may continue. Afterwards, the topics
// must have the configs of their creation, and the group must have the offsets of the recovery point (oracle X7).
func (x *side) failover(s *workload.Script) {
	x.step = "waiting for the mirror's topics"
	await(s, func() bool { return x.countTopics(mirror.Copying, mirror.Stopped) == len(x.topics) })
	logs, points := x.model.Logs(x.topics...), map[*mirrorcheck.Log]record.UnixMillis{}
	for _, l := range logs {
		points[l] = x.model.RecoveryPoint(l)
	}
	s.Insist(func() bool {
		return x.command(s, "failover", func(session *mirroring.Session) error {
			_, err := mirroring.Failover(session, mirrorcheck.Name, nil)
			return err
		}) == nil
	})
	x.w.Reach(mark.MirrorFailedOver)
	x.step = "checking the failover"
	offsets := x.groupOffsets(s, pipelineGroup)
	for _, l := range logs {
		if value, _ := x.model.Image.ConfigValue(image.ResourceTopic, l.Topic, "segment.ms"); value != segmentMs {
			x.lacks("after the failover, the topic %s has segment.ms=%q instead of %s", l.Topic, value, segmentMs)
		}
		lowest := x.other.lowestOffsetSince(x.model.SourceOf(l), points[l])
		if got, ok := offsets[l]; lowest >= 0 && !x.model.MayHaveLostRecords(l) && (!ok || got.offset < lowest) {
			x.lacks("after the failover, the group has %+v in %s-%d, but the source has had at least offset %d since "+
				"the recovery point", got, l.Topic, l.ID.Partition, lowest)
		}
	}
}

// resetOutput recreates an output topic, as a reset of a Streams application does, and processes more input. It returns
// when the other cluster has run some rounds with the stopped topic.
func (a *apps) resetOutput(s *workload.Script) {
	a.step = "resetting the pipeline's output"
	a.deleteTopic(s, ordersTopic)
	a.createTopic(s, ordersTopic)
	input, output := a.model.Logs(ledgerTopic)[0], a.model.Logs(ordersTopic)[0]
	var end record.Offset
	for _, l := range []*mirrorcheck.Log{input, output} {
		s.Insist(func() (ok bool) {
			a.burstProducer++
			end, ok = a.produce(s, l, &producerState{id: 2*firstProducerID + a.burstProducer})
			return ok
		})
	}
	a.commit(s, input, outputReference(output, end))
	await(s, func() bool { return a.other.countTopics(mirror.Stopped) > 0 })
	s.Sleep(second)
}

// pointsPerSync is the number of recovery points within which a mirror without faults copies configs and ACLs: six
// rounds, and the one that has already begun.
const pointsPerSync = 7

// cutOver ends a run with a promotion or a failover, after a last change of each kind of state. The cluster must then
// have the source's configs, ACLs and group offsets, and a group that has moved early keeps its offset (oracle X7).
func (x *side) cutOver(s *workload.Script) {
	source := x.other
	x.catchUp(s)
	x.awaitTrueReports(s)
	if x.opt.Recreates {
		source.runAndWait(s, (&apps{side: source}).resetOutput)
		x.awaitCaughtUp(s)
	}
	x.step = "changing the settings"
	await(s, func() bool { return x.delayedRequests == 0 && x.now() >= x.changesSettleAt })
	consumed := x.model.Logs(ledgerTopic)[0].End
	x.runAndWait(s, func(s *workload.Script) {
		s.Insist(func() bool { return x.commitWithoutEpoch(s, movedGroup, consumed) })
	})
	source.runAndWait(s, func(s *workload.Script) {
		source.commitWithoutEpoch(s, movedGroup, 0)
		source.changeConfig(s)
		source.changeACL(s)
		source.changeBatchGroup(s)
	})
	changed := source.settings(mirroring.Source)
	if s.OneIn(2) {
		x.awaitCaughtUp(s)
		last := x.model.Image.Mirror(mirrorcheck.Name).Point.Sequence + pointsPerSync
		for x.settings(mirroring.Local) != source.settings(mirroring.Source) &&
			x.model.Image.Mirror(mirrorcheck.Name).Point.Sequence < last {
			x.awaitCaughtUp(s)
		}
		x.failover(s)
	} else {
		x.promote(s)
	}
	// A forwarded request that was delayed can change the source again during the cutover.
	got, want := x.settings(mirroring.Local), source.settings(mirroring.Source)
	if got != want && got != changed {
		x.lacks("after the cutover, the configs and ACLs are %s, but the source has %s", got, want)
	}
	if got, want := x.ledgerOffset(s, source.batchGroup), source.ledgerOffset(s, source.batchGroup); got != want {
		x.lacks("after the cutover, the group %s has offset %d, but %d on the source", source.batchGroup, got, want)
	}
	if got := x.ledgerOffset(s, movedGroup); got != consumed {
		x.lacks("the group %s has committed offset %d on the mirror, but has %d after the cutover", movedGroup,
			consumed, got)
	}
}
