package mirroring

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/errcode"
	"odradek/core/image"
	"odradek/core/mirror"
	"odradek/core/record"
)

// roundsPerFullSync is the number of rounds between two updates of topic configs and ACLs.
const roundsPerFullSync = 6

// Rounds periodically copies the topics, configs, ACLs and committed offsets of one mirror. Each successful pass,
// called a round, stores a recovery point: a time up to which everything has been copied. Every broker has an instance,
// but only the one on the unfenced broker with the lowest ID is active.
type Rounds struct {
	loop
	cfg Config

	syncs        int
	spec         mirror.Spec      // the mirror's settings at the last topic sync
	previous     groupOffsets     // the source's committed offsets in the previous round
	missingSince map[string]int64 // when each topic was first seen missing or recreated on the source

	err, warning error
	aclErr       error
	failures     int
	waiting      string
	ends         Report
}

// NewRounds returns the Rounds machine for a mirror.
func NewRounds(cfg Config) *Rounds {
	r := &Rounds{cfg: cfg.withDefaults()}
	r.start(r.cfg.Options, r.roundLoop)
	return r
}

// Step implements Machine.
func (r *Rounds) Step(now Now, results []Result) []Call {
	r.deliver(now, results)
	r.runSessions()
	return r.takeCalls()
}

// Report returns the current status and errors.
func (r *Rounds) Report() *Report {
	report := &Report{Waiting: r.waiting, SourceEnds: r.ends.SourceEnds, SourceChecked: r.ends.SourceChecked}
	if r.err != nil && isTemporary(r.err) && r.failures < 2 { // such as a leader election
		report.Waiting = r.err.Error()
	} else if err := cmp.Or(r.err, r.aclErr, r.warning); err != nil {
		report.Error = err.Error()
	}
	return report
}

// active returns the mirror if this broker is responsible for running its rounds, or nil. A paused mirror has
// rounds only if it has promoted topics, whose source must still be checked for late writes.
func (r *Rounds) active() *mirror.Mirror {
	img := r.cfg.Image()
	m, lowest := img.Mirror(r.cfg.Name), record.NoNode
	for b := range img.Brokers() {
		if !b.Fenced && (lowest == record.NoNode || b.ID < lowest) {
			lowest = b.ID
		}
	}
	if m == nil || m.Paused && !hasTopicsIn(img, m, mirror.Promoted) || lowest != r.cfg.Node.NodeID {
		return nil
	}
	return m
}

func (r *Rounds) roundLoop(s *Session) {
	for {
		m, next := r.active(), r.now.Mono+r.cfg.interval()
		if m == nil {
			r.syncs, r.missingSince, r.failures, r.ends = 0, nil, 0, Report{}
			r.err, r.warning, r.aclErr = nil, nil, nil
			s.sleep(r.cfg.Poll)
			continue
		}
		round := r.round
		if m.Paused {
			round = r.pausedRound
		}
		if r.err = round(s, m); r.err == nil {
			r.failures = 0
		} else {
			r.failures++
		}
		r.waiting = ""
		s.sleep(next - r.now.Mono)
	}
}

// copyTarget is the offset up to which a partition must be copied before a round can finish.
type copyTarget struct {
	generation record.Offset
	end        record.Offset
	epoch      record.Epoch // the epoch of the source leader that reported end
}

// round runs one round. It reads the source's committed offsets, then the source's high watermarks, and commits the
// offsets locally once the local logs have reached those high watermarks. A consumer's offset is therefore never copied
// before the records that the consumer produced earlier.
func (r *Rounds) round(s *Session, m *mirror.Mirror) error {
	point := mirror.Point{Time: r.now.Wall, Sequence: m.Point.Sequence + 1}
	source, err := s.sourceMetadata(m, []string{})
	if err != nil {
		return err
	}
	copies := !m.Closed || hasTopicsIn(r.cfg.Image(), m, mirror.Copying)
	var offsets groupOffsets
	var offsetsErr error
	if copies {
		offsets, offsetsErr = s.allOffsets(source, m.Spec.Groups, nil)
	}
	v, source, err := r.syncTopics(s, m)
	if err = cmp.Or(err, offsetsErr); err != nil || !copies {
		return err
	}
	point.Covers = v.newest
	targets, err := r.readTargets(s, v, source)
	if err != nil {
		return err
	}
	ends, err := r.awaitTargets(s, v, targets)
	if ends == nil {
		return err
	}
	if err := r.copyOffsets(s, v, offsets.clampTo(ends)); err != nil {
		return err
	}
	return s.alter(&mirror.AlterRequest{Action: mirror.SetPoint, Name: m.Name, Generation: m.Generation, Point: point})
}

func hasTopicsIn(img *image.Image, m *mirror.Mirror, wanted mirror.State) bool {
	for _, state := range img.MirroredTopics(m.Name) {
		if state.State == wanted {
			return true
		}
	}
	return false
}

// syncTopics creates and updates local topics to match the source. If it succeeds, the returned view has all selected
// topics and partitions of the returned source metadata.
func (r *Rounds) syncTopics(s *Session, m *mirror.Mirror) (*mirrorView, *cluster, error) {
	v, source, err := r.inspect(s, m)
	if err != nil {
		return nil, nil, err
	}
	full := r.syncs%roundsPerFullSync == 0 || !r.spec.Equal(&v.Spec)
	r.syncs, r.spec = r.syncs+1, v.Spec
	if v.Closed {
		r.aclErr = nil
	} else if full || r.aclErr != nil {
		r.aclErr = s.syncACLs(v.Spec.ACLs)
	}
	changed, err := s.syncTopics(v, source, full, r.cfg.Image())
	if err != nil && full {
		r.syncs = 0 // repeat the full sync next round, so that the error stays visible
	}
	if err = cmp.Or(err, r.checkSourceTopicIDs(s, v, source)); err != nil {
		return nil, nil, err
	}
	err = s.retry(func() (err error) {
		if changed {
			if v, err = s.describe(m.Name); err != nil {
				return err
			}
		}
		changed = true
		return r.requireTopics(v, source)
	})
	return v, source, err
}

// requireTopics fails while the view lacks a topic or a partition of the source.
func (r *Rounds) requireTopics(v *mirrorView, source *cluster) error {
	for _, name := range v.newTopics(source) {
		other := otherMirror(r.cfg.Image(), v, name)
		if other == "" {
			return errorf(Unreachable, "the topic %s has not been created yet", name)
		}
		r.warning = errorf(Failed, "the topic %s belongs to the mirror %s: delete that mirror, or exclude the topic "+
			"with odradek mirror alter", name, other)
	}
	for _, t := range v.selectTopics(nil) {
		if sourceTopic := source.topics[t.Name]; t.State == mirror.Copying && sourceTopic != nil &&
			len(sourceTopic.leaders) > len(t.Epochs) {
			return errorf(Unreachable, "the new partitions of topic %s have not been created yet", t.Name)
		}
	}
	return nil
}

// checkSourceTopicIDs fails if a topic that is being copied is missing or has been recreated on the source. It stops
// the topic if that persists.
func (r *Rounds) checkSourceTopicIDs(s *Session, v *mirrorView, source *cluster) (first error) {
	suspects := map[string]int64{}
	for _, t := range v.selectTopics(nil) {
		sourceTopic, reason, patience := source.topics[t.Name], recreatedReason, r.cfg.Patience
		if t.State != mirror.Copying || sourceTopic != nil && !sourceTopic.isRecreated(t.SourceID) {
			continue
		}
		if s.markMetadataStale(Source); sourceTopic == nil {
			// A listing of all topics also omits topics that the user may not describe, so request this one by name.
			named, err := s.sourceMetadata(&v.Mirror, []string{t.Name})
			if err == nil {
				_, err = named.topic(t.Name)
			}
			if codeOf(err) != errcode.UnknownTopicOrPartition {
				first = cmp.Or(first, err, errorf(Unreachable, "the source's metadata omits the topic %s", t.Name))
				continue
			}
			reason, patience = "the topic no longer exists on the source; delete it here, or keep it with odradek "+
				"mirror failover --topic "+t.Name, r.cfg.Missing
			if s.unknownToAllBrokers(source, t.Name) { // stop sooner, because waiting blocks the recovery point
				patience = r.cfg.Patience
			}
		}
		suspects[t.Name] = cmp.Or(r.missingSince[t.Name], r.now.Mono+1)
		if r.now.Mono-suspects[t.Name] >= patience {
			first = cmp.Or(first, s.stopTopic(&v.Mirror, changeOf(t), reason))
		}
		first = cmp.Or(first, errorf(Unreachable, "topic %s: %s", t.Name, reason))
	}
	r.missingSince = suspects
	return first
}

// unknownToAllBrokers reports whether every broker of a cluster responds that a topic does not exist.
func (s *Session) unknownToAllBrokers(c *cluster, topic string) bool {
	return !slices.ContainsFunc(s.askBrokersAbout(c, topic), func(r Result) bool {
		if r.Err != nil {
			return true
		}
		_, err := clusterOf(c.side, r.Response.(*kmsg.MetadataResponse)).topic(topic)
		return codeOf(err) != errcode.UnknownTopicOrPartition
	})
}

func (r *Rounds) readTargets(s *Session, v *mirrorView, source *cluster) (map[partition]copyTarget, error) {
	var list []partition
	for _, t := range v.selectTopics(nil) {
		if t.State == mirror.Copying {
			list = append(list, partitionsOf(t.Name, len(t.Epochs))...)
		}
	}
	ends, targets := s.currentEnds(source, list), map[partition]copyTarget{}
	for _, p := range list {
		l, _ := source.leader(p)
		targets[p] = copyTarget{v.topic(p.topic).Generation, ends.byPartition[p], l.epoch}
	}
	return targets, ends.err
}

// whyBehind explains why a partition has not reached its target, or returns "" if it has.
func (v *mirrorView) whyBehind(p partition, t copyTarget) string {
	switch log, ok := v.logs[p]; {
	case !ok:
		return fmt.Sprintf("%v has no leader", p)
	case log.HighWatermark < t.end:
		return fmt.Sprintf("%v is copied up to offset %d of %d", p, log.HighWatermark, t.end)
	case log.Stable < t.end:
		return fmt.Sprintf("%v has an open transaction from offset %d", p, log.Stable)
	case !log.Checked || log.SourceEpoch < t.epoch:
		return fmt.Sprintf("%v has not been compared with the source's current leader", p)
	}
	return ""
}

// awaitTargets waits until all partitions have reached their targets, and returns the end offsets of those that are
// still being copied. It returns nil if the round must be abandoned. During a long wait it keeps creating new topics.
func (r *Rounds) awaitTargets(
	s *Session, v *mirrorView, targets map[partition]copyTarget,
) (map[partition]record.Offset, error) {
	m, pending := &v.Mirror, slices.SortedFunc(maps.Keys(targets), comparePartitions)
	removed := func(p partition) bool {
		t := v.topic(p.topic)
		return t == nil || t.Generation != targets[p].generation
	}
	for n, syncAt := 0, r.now.Mono+r.cfg.interval(); ; n++ {
		pending = slices.DeleteFunc(pending,
			func(p partition) bool { return removed(p) || v.whyBehind(p, targets[p]) == "" })
		if len(pending) == 0 {
			break
		}
		r.waiting, r.err = v.whyBehind(pending[0], targets[pending[0]]), nil
		s.sleep(backoff(n, min(second, r.cfg.interval())))
		if current := r.active(); current == nil || current.Paused {
			return nil, nil
		}
		var err error
		if r.now.Mono < syncAt {
			v, err = s.describe(m.Name)
		} else {
			var source *cluster
			syncAt = r.now.Mono + r.cfg.interval()
			if v, source, err = r.syncTopics(s, m); err == nil && slices.ContainsFunc(pending, func(p partition) bool {
				l, err := source.leader(p)
				return err == nil && l.epoch != targets[p].epoch // a new leader may never reach the target
			}) {
				return nil, nil
			}
		}
		if err != nil {
			return nil, err
		}
	}
	ends := map[partition]record.Offset{}
	for p, t := range targets { // any order: fills a map
		if !removed(p) {
			ends[p] = t.end
		}
	}
	return ends, nil
}

// copyOffsets commits the source's offsets locally. It lowers a local offset only if the source's offset has decreased
// since the previous round. If there is no previous round, it lowers offsets that have no leader epoch, assuming that
// they were copied before the group was reset on the source. It always lowers an offset of truncated records.
func (r *Rounds) copyOffsets(s *Session, v *mirrorView, offsets groupOffsets) error {
	changed := maps.Clone(offsets)
	if r.syncs%roundsPerFullSync != 1 { // a full round also restores offsets that have expired locally
		maps.DeleteFunc(changed, func(group string, of map[partition]committedOffset) bool {
			return maps.Equal(of, r.previous[group])
		})
	}
	rewinds := func(group string, p partition, local committedOffset) bool {
		if v.wasTruncated(p, local) {
			return true
		}
		if before, known := r.previous[group][p]; known {
			return offsets[group][p].offset < before.offset
		}
		return local.epoch == record.NoEpoch
	}
	active, err := s.copyOffsets(offsetCopy{wanted: changed, rewinds: rewinds, confirm: true})
	if err == nil {
		for _, group := range active {
			delete(offsets, group) // the next round tries again
		}
		r.previous = offsets
	}
	return err
}
