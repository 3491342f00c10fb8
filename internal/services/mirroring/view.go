package mirroring

import (
	"cmp"
	"slices"
	"strings"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// mirrorView is the state of a mirror, merged from the responses of all local brokers.
type mirrorView struct {
	mirror.Description // from the broker with the newest metadata, plus all brokers' errors and source offsets
	newest, oldest     record.Offset
	newestBroker       proto.Target      // the broker with the newest metadata
	now                record.UnixMillis // the time on the broker with the lowest ID, which runs the rounds
	logs               map[partition]mirror.Log
}

func (v *mirrorView) topic(name string) *mirror.TopicDescription {
	i, ok := slices.BinarySearchFunc(v.Topics, name, func(t mirror.TopicDescription, name string) int {
		return strings.Compare(t.Name, name)
	})
	if !ok {
		return nil
	}
	return &v.Topics[i]
}

// selectTopics returns the topics that patterns select, or all topics if there are no patterns.
func (v *mirrorView) selectTopics(patterns []string) (topics []*mirror.TopicDescription) {
	for i := range v.Topics {
		if len(patterns) == 0 || mirror.MatchesTopic(patterns, v.Topics[i].Name) {
			topics = append(topics, &v.Topics[i])
		}
	}
	return topics
}

// requireMatches rejects a pattern that selects no topic, which is probably a typing mistake.
func (v *mirrorView) requireMatches(patterns []string) error {
	for _, p := range patterns {
		if len(v.selectTopics([]string{p})) == 0 {
			return errorf(NotFound, "the mirror %s has no topic that matches %s", v.Name, p)
		}
	}
	return nil
}

// askBrokers sends a DescribeMirrors request to every local broker.
func (s *Session) askBrokers(req mirror.DescribeRequest) (responses []*mirror.DescribeResponse, first error) {
	local, err := s.metadata(Local, []string{})
	if err != nil {
		return nil, err
	}
	var calls []call
	for _, broker := range local.brokers {
		own := req
		calls = append(calls, call{to: proto.Broker(broker), req: &own})
	}
	for _, r := range s.sendAll(calls) {
		resp, _ := r.Response.(*mirror.DescribeResponse)
		if r.Err == nil {
			r.Err = errorForCode(Local, "DescribeMirrors", noPartition, resp.ErrorCode, resp.Message)
		}
		if first = cmp.Or(first, r.Err); r.Err == nil {
			responses = append(responses, resp)
		}
	}
	if first != nil {
		s.markMetadataStale(Local)
	}
	return responses, first
}

// describeAll describes one mirror, or all for an empty name. It tolerates brokers that do not respond, unless the
// others have older metadata than the session has seen before. In such a view, a new topic would appear to be deleted.
func (s *Session) describeAll(name string) ([]*mirrorView, error) {
	responses, err := s.askBrokers(mirror.DescribeRequest{Name: name})
	if len(responses) == 0 {
		return nil, err
	}
	byOffset := func(a, b *mirror.DescribeResponse) int { return cmp.Compare(a.Offset, b.Offset) }
	newest := slices.MaxFunc(responses, byOffset)
	if newest.Offset < s.newestOffset {
		s.markMetadataStale(Local)
		return nil, errorf(Unreachable, "the brokers that respond have outdated metadata: see odradek cluster health")
	}
	s.newestOffset = newest.Offset
	var views []*mirrorView
	for _, d := range newest.Mirrors {
		v := &mirrorView{Description: d, newest: newest.Offset, oldest: slices.MinFunc(responses, byOffset).Offset,
			now: responses[0].Now, logs: map[partition]mirror.Log{}, newestBroker: proto.Broker(int32(newest.Broker))}
		v.Error, v.Waiting, v.Coverage = "", "", mirror.Coverage{}
		for _, resp := range responses {
			for i := range resp.Mirrors {
				if other := &resp.Mirrors[i]; other.Name == d.Name && other.Generation == d.Generation {
					v.merge(other)
				}
			}
		}
		views = append(views, v)
	}
	slices.SortFunc(views, func(a, b *mirrorView) int { return strings.Compare(a.Name, b.Name) })
	return views, nil
}

// merge adds one broker's description to the view. It accepts the offsets of a partition only from the current leader,
// and only if that broker has the topic's current generation.
func (v *mirrorView) merge(d *mirror.Description) {
	v.Error, v.Waiting = cmp.Or(v.Error, d.Error), cmp.Or(v.Waiting, d.Waiting)
	v.Quota = cmp.Or(v.Quota, d.Quota)
	v.SourceChecked = max(v.SourceChecked, d.SourceChecked)
	mergeCoverage(&v.Coverage, d.Coverage)
	for i := range d.Topics {
		reported := &d.Topics[i]
		t := v.topic(reported.Name)
		if t == nil || t.ID != reported.ID || t.Generation != reported.Generation {
			continue
		}
		for _, log := range reported.Logs {
			if p := int(log.Partition); p >= 0 && p < len(t.Epochs) && log.LeaderEpoch == t.Epochs[p] {
				v.logs[partition{t.Name, log.Partition}] = log
			}
		}
		t.SourceEnds = maxOffsets(t.SourceEnds, reported.SourceEnds)
	}
}

// mergeCoverage keeps the first survey, because only one broker at a time should run rounds.
func mergeCoverage(c *mirror.Coverage, other mirror.Coverage) {
	if !c.Surveyed && other.Surveyed {
		c.Surveyed, c.Gaps = true, other.Gaps
	}
	c.OffsetsHeld = c.OffsetsHeld || other.OffsetsHeld
	c.SchemasTopic = cmp.Or(c.SchemasTopic, other.SchemasTopic)
}

// maxOffsets returns the larger offset of each partition.
func maxOffsets(a, b []record.Offset) []record.Offset {
	if len(a) < len(b) {
		a, b = b, a
	}
	a = slices.Clone(a)
	for i, offset := range b {
		a[i] = max(a[i], offset)
	}
	return a
}

func (s *Session) describe(name string) (*mirrorView, error) {
	views, err := s.describeAll(name)
	if err == nil && len(views) == 0 {
		err = errorf(NotFound, "the mirror %s does not exist: odradek mirror status lists the mirrors", name)
	}
	if err != nil {
		return nil, err
	}
	return views[0], nil
}

func (s *Session) alter(req *mirror.AlterRequest) error {
	resp, err := sendRequest[*mirror.AlterResponse](s, call{to: proto.Any(), req: req})
	if err != nil {
		return err
	}
	if resp.ErrorCode == errcode.RequestTimedOut {
		s.markMetadataStale(Local)
	}
	return errorForCode(Local, "AlterMirror", noPartition, resp.ErrorCode, resp.Message)
}

// alterTopics sends the changes in one or more requests, each limited to mirror.MaxWeight. It returns the first error.
func (s *Session) alterTopics(m *mirror.Mirror, req mirror.AlterRequest, changes []mirror.TopicChange) (first error) {
	req.Name, req.Generation = m.Name, m.Generation
	for again := true; again; again = len(changes) > 0 {
		n, weight := 0, 0
		for ; n < len(changes) && (n == 0 || weight+changes[n].Weight() <= mirror.MaxWeight); n++ {
			weight += changes[n].Weight()
		}
		part := req
		part.Topics, changes = changes[:n], changes[n:]
		first = cmp.Or(first, s.alter(&part))
	}
	return first
}

// changeOf returns a TopicChange that the controller applies only if the topic's generation is unchanged.
func changeOf(t *mirror.TopicDescription) mirror.TopicChange {
	return mirror.TopicChange{Name: t.Name, Generation: t.Generation, Partitions: int32(len(t.Epochs))}
}
