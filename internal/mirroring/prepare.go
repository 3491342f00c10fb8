package mirroring

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib/proto"
	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// prepareForever starts and restarts partitions. Once per interval it also looks for new leaders on the source, because
// a leader that is cut off keeps responding without records.
func (c *Copier) prepareForever(s *Session) {
	for refreshAt := int64(0); ; {
		s.wait(func() bool { return c.prepareAt <= c.now.Mono }, max(refreshAt, c.now.Mono+1))
		if c.now.Mono >= refreshAt {
			refreshAt = c.now.Mono + c.cfg.interval()
			if len(c.lanes) > 0 {
				c.refreshLeaders(s)
			}
		}
		if list := c.takeDue(); len(list) > 0 {
			c.prepare(s, list)
		}
	}
}

func (c *Copier) takeDue() (due []*part) {
	c.prepareAt = never
	c.waiting = slices.DeleteFunc(c.waiting, func(p *part) bool {
		switch {
		case p.phase != waiting:
		case p.retryAt > c.now.Mono:
			c.prepareAt = min(c.prepareAt, p.retryAt)
			return false
		default:
			p.phase, due = preparing, append(due, p)
		}
		return true
	})
	slices.SortFunc(due, compareParts)
	return due
}

func topicsOf(list []*part) (names []string) {
	for _, p := range list {
		names = append(names, p.topic)
	}
	return slices.Compact(names)
}

func (c *Copier) refreshLeaders(s *Session) {
	list := c.inPhase(comparing, copying)
	if len(list) == 0 {
		return
	}
	source, err := s.source(c.mirror, topicsOf(list))
	for _, p := range list {
		if p.lane == nil {
			continue
		}
		if err != nil && !temporary(err) {
			c.restart(p, err)
		} else if err == nil {
			if l, err := source.leader(p.partition); err == nil &&
				(l.epoch > p.sourceEpoch || source.topics[p.topic].replaces(p.sourceID)) {
				c.restart(p, nil)
			}
		}
	}
}

// keep returns the parts that are still being prepared and pass a check, and restarts those that fail it.
func (c *Copier) keep(list []*part, check func(*part) error) (kept []*part) {
	for _, p := range list {
		if p.phase != preparing {
			continue
		}
		if err := check(p); err != nil {
			c.restart(p, err)
		} else if p.phase == preparing {
			kept = append(kept, p)
		}
	}
	return kept
}

// prepare reads the local log ends before those of the source, so that a shorter source log means a truncation.
func (c *Copier) prepare(s *Session, list []*part) {
	m := c.mirror
	probed := c.probe(s, list)
	if list = c.keep(list, func(p *part) error { return p.takeProbe(probed(p)) }); len(list) == 0 {
		return
	}
	source, err := s.source(m, topicsOf(list))
	list = c.keep(list, func(p *part) error {
		if err != nil {
			return err
		}
		return p.findLeader(s, source)
	})
	if len(list) == 0 {
		return
	}
	var names []partition
	for _, p := range list {
		names = append(names, p.partition)
	}
	starts, ends := s.listOffsets(source, names, logStart), s.listOffsets(source, names, highWatermark)
	list = c.keep(list, func(p *part) error {
		if err := cmp.Or(starts.errs[p.partition], ends.errs[p.partition]); err != nil {
			return err
		}
		p.source = span{starts.of[p.partition], ends.of[p.partition]}
		p.next = max(p.local.start, p.local.end-window, p.source.start)
		return c.checkLength(s, p)
	})
	errs := c.readTails(s, list)
	for _, p := range c.keep(list, func(p *part) error { return errs[p] }) {
		l, _ := source.leader(p.partition)
		if p.phase, p.tip, p.lastEpoch = comparing, p.local.end, record.NoEpoch; p.next >= p.local.end {
			p.beginCopying()
		}
		c.laneOf(l.broker).add(p)
	}
}

func (p *part) append(end record.Offset) mirror.Append {
	return mirror.Append{TopicID: p.id, Partition: p.index, LeaderEpoch: p.leaderEpoch,
		Generation: p.state.Generation, End: end}
}

// probe asks the broker for the offsets of partitions, and returns a function that looks up each result.
func (c *Copier) probe(s *Session, list []*part) func(*part) (mirror.Appended, error) {
	req, places := &mirror.AppendRequest{}, map[*part]int{}
	for i, p := range list {
		req.Partitions, places[p] = append(req.Partitions, p.append(record.NoOffset)), i
	}
	r := s.all([]call{{to: proto.Broker(int32(c.cfg.Node.NodeID)), req: req}})[0]
	return func(p *part) (mirror.Appended, error) { return appended(r, p, places[p], len(list)) }
}

// appended returns the result of one of n partitions of a MirrorAppend.
func appended(r Result, p *part, i, n int) (mirror.Appended, error) {
	resp, ok := r.Response.(*mirror.AppendResponse)
	if !ok {
		return mirror.Appended{}, r.Err
	}
	if resp.ErrorCode != errcode.None || len(resp.Partitions) != n {
		return mirror.Appended{}, rejected(Local, "MirrorAppend", noPartition,
			cmp.Or(resp.ErrorCode, errcode.UnknownServerError), resp.Message)
	}
	out, message := resp.Partitions[i], ""
	if out.ErrorCode == errcode.KafkaStorageError {
		message = "the log directory is nearly full or offline: add space"
	}
	return out, rejected(Local, "MirrorAppend", p.partition, out.ErrorCode, message)
}

func (p *part) takeProbe(out mirror.Appended, err error) error {
	if err != nil {
		return err
	}
	if out.End != p.local.end {
		p.endEpoch = record.NoEpoch
	}
	if p.local = (span{out.Start, out.End}); out.HighWatermark < out.End {
		return rejected(Local, "MirrorAppend", p.partition, errcode.NotEnoughReplicas,
			"the followers have not replicated the log yet")
	}
	return nil
}

func (p *part) findLeader(s *Session, source *cluster) error {
	l, err := source.leader(p.partition)
	if t := source.topics[p.topic]; t != nil && t.replaces(p.state.SourceID) {
		err = errorf(Failed, "%s", recreated) // the rounds stop the topic
	}
	if err != nil {
		s.doubt(Source)
		return err
	}
	p.sourceID, p.sourceEpoch = source.topics[p.topic].id, l.epoch
	return nil
}

// checkLength stops a topic if the source's log stays shorter than the local one.
func (c *Copier) checkLength(s *Session, p *part) error {
	if p.source.end >= p.local.end {
		p.behindAt = 0
		return nil
	}
	reason := fmt.Sprintf("the source's log of %v ends at offset %d, but the mirror has copied it up to %d",
		p.partition, p.source.end, p.local.end)
	if p.behindAt = cmp.Or(p.behindAt, c.now.Mono+1); c.now.Mono-p.behindAt >= c.cfg.Patience {
		c.stop(p, reason+diverged)
		return nil
	}
	s.doubt(Source)
	return errorf(Unreachable, "%s", reason)
}

// readTails reads the digests of the local records from each part's next offset on, and returns the errors.
func (c *Copier) readTails(s *Session, list []*part) map[*part]error {
	errs, next := map[*part]error{}, map[partition]record.Offset{}
	byName := map[partition]*part{}
	for _, p := range list {
		next[p.partition], byName[p.partition] = p.next, p
	}
	for progressAt := c.now.Mono; ; {
		req := newFetch(maxFetchBytes, fetchWaitMs)
		list = slices.DeleteFunc(slices.Clone(list), func(p *part) bool {
			return p.phase != preparing || errs[p] != nil || next[p.partition] >= p.local.end
		})
		for _, p := range list {
			addFetch(req, p.partition, p.id, next[p.partition], windowBytes).CurrentLeaderEpoch = int32(p.leaderEpoch)
		}
		if len(list) == 0 {
			return errs
		}
		resp, err := ask[*kmsg.FetchResponse](s, call{to: proto.Broker(int32(c.cfg.Node.NodeID)), req: req,
			version: fetchByName})
		if err == nil && (resp.ErrorCode != 0 || c.now.Mono-progressAt > s.RequestTimeout) {
			err = rejected(Local, "Fetch", noPartition, cmp.Or(resp.ErrorCode, int16(errcode.RequestTimedOut)), "")
		}
		if err != nil {
			for _, p := range list {
				errs[p] = err
			}
			return errs
		}
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				if p := byName[partition{t.Topic, t.Partitions[i].Partition}]; p != nil && p.phase == preparing {
					from := next[p.partition]
					next[p.partition], errs[p] = p.takeTail(&t.Partitions[i], from, s.Codec)
					if next[p.partition] > from {
						progressAt = c.now.Mono
					}
				}
			}
		}
	}
}

// takeTail adds fetched local records to the tail, and returns the offset after them.
func (p *part) takeTail(q *kmsg.FetchResponseTopicPartition, from record.Offset,
	codec record.Codec) (record.Offset, error) {
	if q.ErrorCode != 0 {
		return from, rejected(Local, "Fetch", p.partition, q.ErrorCode, "")
	}
	batches, err := wholeBatches(Local, p.partition, q.RecordBatches, codec)
	for i := range batches {
		// Records that cannot be decoded are not compared. They must not keep the later ones from being copied.
		p.tail, _ = appendDigests(p.tail, &batches[i], span{from, p.local.end}, codec)
		from = max(from, batches[i].NextOffset())
	}
	return from, err
}

// doChoresForever reports stopped topics and seals to the controller, until the image shows them.
func (c *Copier) doChoresForever(s *Session) {
	for attempts := 0; ; attempts++ {
		if !c.chores {
			s.wait(func() bool { return c.chores }, never)
			attempts = 0
		}
		m, stops, seals := c.mirror, c.inPhase(stopping), c.inPhase(sealing)
		c.chores = len(stops)+len(seals) > 0
		for _, p := range slices.CompactFunc(stops, func(a, b *part) bool { return a.topic == b.topic }) {
			p.err = s.stopTopic(m, mirror.TopicChange{Name: p.topic, Generation: p.state.Generation}, p.reason)
		}
		if len(seals) > 0 {
			c.reportSeals(s, m, seals)
		}
		s.sleep(backoff(attempts, 500*millisecond))
	}
}

func (s *Session) stopTopic(m *mirror.Mirror, change mirror.TopicChange, reason string) error {
	change.Reason = reason[:min(len(reason), mirror.MaxReason)]
	return s.alterTopics(m, mirror.AlterRequest{Action: mirror.Stop}, []mirror.TopicChange{change})
}

func (c *Copier) reportSeals(s *Session, m *mirror.Mirror, list []*part) {
	probed := c.probe(s, list)
	var changes []mirror.TopicChange
	for _, p := range list {
		out, err := probed(p)
		if p.err = err; err != nil || out.Seal == (mirror.Seal{}) || p.phase != sealing {
			continue
		}
		if n := len(changes); n == 0 || changes[n-1].Name != p.topic {
			changes = append(changes, mirror.TopicChange{Name: p.topic, Generation: p.state.Generation})
		}
		t := &changes[len(changes)-1]
		t.Offsets = append(t.Offsets, mirror.PartitionChange{Partition: p.index, Seal: out.Seal})
	}
	if len(changes) > 0 {
		list[0].err = cmp.Or(s.alterTopics(m, mirror.AlterRequest{Action: mirror.ReportSeals}, changes), list[0].err)
	}
}
