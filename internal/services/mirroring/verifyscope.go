package mirroring

import (
	"errors"
	"fmt"
	"slices"

	"odradek/clientlib/proto"
	"odradek/core/mirror"
	"odradek/core/record"
)

// verifyScope determines the topics and offsets that Verify must compare.
type verifyScope struct {
	patterns []string
	clusters [2]*cluster
	mirrors  []*mirrorView // those that copy from the source
	stalled  bool          // a wait for a mirror has expired, so later topics do not wait
}

func (s *Session) newVerifyScope(patterns []string) (x *verifyScope, err error) {
	x = &verifyScope{patterns: patterns}
	mirrorsErr := s.retry(func() error { x.mirrors, err = s.describeAll(""); return err })
	if isTemporary(mirrorsErr) {
		return nil, mirrorsErr
	}
	for side := range Side(2) {
		if err := s.retry(func() error { x.clusters[side], err = s.metadata(side, nil); return err }); err != nil {
			return nil, err
		}
	}
	if a, b := x.clusters[Local], x.clusters[Source]; a.id == b.id && slices.Equal(a.addresses, b.addresses) {
		return nil, errorf(Failed, "the source is this cluster, so the comparison would prove nothing: check "+
			"bootstrap.servers in the source's client file")
	}
	if mirrorsErr != nil && len(patterns) == 0 && !errors.Is(mirrorsErr, proto.ErrUnsupported) {
		return nil, fmt.Errorf("cannot list the mirrored topics, so name them with --topic: %w", mirrorsErr)
	}
	x.mirrors = slices.DeleteFunc(x.mirrors, func(v *mirrorView) bool { return v.Source != x.clusters[Source].id })
	names := slices.DeleteFunc(x.topics(), func(name string) bool { return !x.requires(name) })
	if len(patterns) == 0 && len(names) == 0 {
		patterns = []string{"*"}
	}
	for _, p := range patterns {
		if !slices.ContainsFunc(names, func(name string) bool { return mirror.MatchesTopic([]string{p}, name) }) {
			return nil, errorf(NotFound, "the two clusters have no common topic that matches %s", p)
		}
	}
	return x, nil
}

// lists reports whether a listing of all topics has a topic, even if only with an error.
func (c *cluster) lists(topic string) bool { return c.topics[topic] != nil || c.errs[topic] != nil }

// topics returns the selected topics that the source lists or that a mirror has copied, sorted.
func (x *verifyScope) topics() []string {
	names := slices.Concat(sortedKeys(x.clusters[Source].topics), sortedKeys(x.clusters[Source].errs))
	for _, v := range x.mirrors {
		for _, t := range v.selectTopics(nil) {
			if t.ReadOnly() || v.Selects(t.Name) {
				names = append(names, t.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		if len(x.patterns) > 0 {
			return !mirror.MatchesTopic(x.patterns, name)
		}
		return x.mirrorOf(name) == nil && !mirror.MatchesTopic([]string{"*"}, name)
	})
}

// requires reports whether this cluster must have a selected topic.
func (x *verifyScope) requires(topic string) bool {
	return len(x.mirrors) == 0 || x.mirrorOf(topic) != nil || x.clusters[Local].lists(topic) ||
		slices.Contains(x.patterns, topic)
}

// mirrorOf returns the mirror that has or selects a topic, or nil.
func (x *verifyScope) mirrorOf(topic string) (selecting *mirrorView) {
	for _, v := range x.mirrors {
		if v.topic(topic) != nil {
			return v
		}
		if v.Selects(topic) {
			selecting = v
		}
	}
	return selecting
}

// state returns the mirror state of a topic, or nil.
func (x *verifyScope) state(topic string) *mirror.Topic {
	if v := x.mirrorOf(topic); v != nil && v.topic(topic) != nil {
		return &v.topic(topic).Topic
	}
	return nil
}

// isCopying reports whether a mirror is expected to copy more of a topic.
func (x *verifyScope) isCopying(topic string) bool {
	v, t := x.mirrorOf(topic), x.state(topic)
	return v != nil && !v.Paused && (t == nil && !v.Closed || t != nil && t.State == mirror.Copying)
}

// copyStallTimeout is how long Verify waits for a mirror without errors that makes no progress.
const copyStallTimeout = 120 * second

// awaitCopy waits for as long as a mirror advances a topic towards the wanted end offsets, or is busy with the backlog
// of other topics. It returns the offsets of the local partitions, or none if the topic does not exist.
func (s *Session) awaitCopy(x *verifyScope, topic string, wanted []span) (local []span, err error) {
	progress := newCopyProgress(s.now.Mono)
	for n, least, since := 0, record.Offset(never), s.now.Mono; ; n++ {
		if x.clusters[Local].lists(topic) || x.state(topic) != nil {
			if _, local, err = s.spans(Local, topic); err != nil {
				return nil, err
			}
		}
		lag := record.Offset(0)
		for i := range wanted {
			lag += max(wanted[i].end-spanAt(local, i).end, 0)
		}
		if lag == 0 && len(local) >= len(wanted) || x.stalled || !x.isCopying(topic) {
			return local, nil
		}
		if lag < least {
			least, since = lag, s.now.Mono
		}
		s.Progress(fmt.Sprintf("the mirror has yet to copy %d offsets of %s", lag, topic))
		s.sleep(backoff(n, 500*millisecond))
		v := x.mirrorOf(topic)
		if latest, err := s.describe(v.Name); err == nil {
			*v = *latest
		}
		progress.observe(s.now.Mono, v)
		x.stalled = s.now.Mono-max(since, progress.at) >= copyStallTimeout ||
			v.Error != "" && s.now.Mono-since > s.RequestTimeout
	}
}
