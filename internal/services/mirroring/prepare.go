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

// prepareLoop starts the copy attempts that are due. Once per interval it also checks for leader changes on the source,
// because a network-partitioned leader keeps returning empty responses.
func (c *Copier) prepareLoop(s *Session) {
	for refreshAt := int64(0); ; {
		s.wait(func() bool { return c.prepareAt <= c.now.Mono }, max(refreshAt, c.now.Mono+1))
		if c.now.Mono >= refreshAt {
			refreshAt = c.now.Mono + c.cfg.interval()
			if len(c.fetchers) > 0 {
				c.refreshLeaders(s)
			}
		}
		if list := c.takeDue(); len(list) > 0 {
			c.prepare(s, list)
		}
	}
}

func (c *Copier) takeDue() (due []*partitionCopy) {
	c.prepareAt = never
	c.waiting = slices.DeleteFunc(c.waiting, func(p *partitionCopy) bool {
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
	slices.SortFunc(due, comparePartitionCopies)
	return due
}

func topicsOf(list []*partitionCopy) (names []string) {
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
	source, err := s.sourceMetadata(c.mirror, topicsOf(list))
	for _, p := range list {
		if p.fetcher == nil {
			continue
		}
		if err != nil && !isTemporary(err) {
			c.restart(p, err)
		} else if err == nil {
			if l, err := source.leader(p.partition); err == nil &&
				(l.epoch > p.sourceEpoch || source.topics[p.topic].isRecreated(p.sourceID)) {
				c.restart(p, nil)
			}
		}
	}
}

// filterPrepared returns the partitions that are still in the preparing phase and pass check. It restarts those that
// fail it.
func (c *Copier) filterPrepared(list []*partitionCopy, check func(*partitionCopy) error) (kept []*partitionCopy) {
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

// prepare reads the end offsets of both logs and assigns each partition to a fetcher. It reads the local offsets first,
// so that a shorter source log indicates a truncation and not a race.
func (c *Copier) prepare(s *Session, list []*partitionCopy) {
	m := c.mirror
	probed := c.queryLocalOffsets(s, list)
	if list = c.filterPrepared(list,
		func(p *partitionCopy) error { return p.applyLocalOffsets(probed(p)) }); len(list) == 0 {
		return
	}
	source, err := s.sourceMetadata(m, topicsOf(list))
	list = c.filterPrepared(list, func(p *partitionCopy) error {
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
	list = c.filterPrepared(list, func(p *partitionCopy) error {
		if err := cmp.Or(starts.errs[p.partition], ends.errs[p.partition]); err != nil {
			return err
		}
		p.source = span{starts.byPartition[p.partition], ends.byPartition[p.partition]}
		p.next = max(p.local.start, p.local.end-compareWindowSize, p.source.start)
		return c.checkLength(s, p)
	})
	errs := c.readTails(s, list)
	for _, p := range c.filterPrepared(list, func(p *partitionCopy) error { return errs[p] }) {
		if p.audit.state == auditRequested {
			p.phase, c.audits = auditing, append(c.audits, p)
			continue
		}
		l, _ := source.leader(p.partition)
		p.fetchedEnd, p.lastEpoch = p.local.end, record.NoEpoch
		p.beginComparing()
		if p.next >= p.local.end {
			p.beginCopying()
		}
		c.fetcherFor(l.broker).add(p)
	}
}

func (p *partitionCopy) appendEntry(end record.Offset) mirror.Append {
	return mirror.Append{TopicID: p.id, Partition: p.index, LeaderEpoch: p.leaderEpoch,
		Generation: p.state.Generation, End: end}
}

// queryLocalOffsets sends an empty MirrorAppend to get the local offsets of partitions. It returns a function that
// looks up the result for one partition.
func (c *Copier) queryLocalOffsets(s *Session, list []*partitionCopy) func(*partitionCopy) (mirror.Appended, error) {
	req, places := &mirror.AppendRequest{}, map[*partitionCopy]int{}
	for i, p := range list {
		req.Partitions, places[p] = append(req.Partitions, p.appendEntry(record.NoOffset)), i
	}
	r := s.sendAll([]call{{to: proto.Broker(int32(c.cfg.Node.NodeID)), req: req}})[0]
	return func(p *partitionCopy) (mirror.Appended, error) { return appendResult(r, p, places[p], len(list)) }
}

// appendResult returns the result for partition i of a MirrorAppend request that had n partitions.
func appendResult(r Result, p *partitionCopy, i, n int) (mirror.Appended, error) {
	resp, ok := r.Response.(*mirror.AppendResponse)
	if !ok {
		return mirror.Appended{}, r.Err
	}
	if resp.ErrorCode != errcode.None || len(resp.Partitions) != n {
		return mirror.Appended{}, errorForCode(Local, "MirrorAppend", noPartition,
			cmp.Or(resp.ErrorCode, errcode.UnknownServerError), resp.Message)
	}
	out, message := resp.Partitions[i], ""
	if out.ErrorCode == errcode.KafkaStorageError {
		message = "the log directory is nearly full or offline: add space"
	}
	return out, errorForCode(Local, "MirrorAppend", p.partition, out.ErrorCode, message)
}

func (p *partitionCopy) applyLocalOffsets(out mirror.Appended, err error) error {
	if err != nil {
		return err
	}
	if out.End != p.local.end {
		p.endEpoch = record.NoEpoch
	}
	if p.local = (span{out.Start, out.End}); out.HighWatermark < out.End {
		return errorForCode(Local, "MirrorAppend", p.partition, errcode.NotEnoughReplicas,
			"the followers have not replicated the log yet")
	}
	return nil
}

func (p *partitionCopy) findLeader(s *Session, source *cluster) error {
	l, err := source.leader(p.partition)
	if t := source.topics[p.topic]; t != nil && t.isRecreated(p.state.SourceID) {
		err = errorf(Failed, "%s", recreatedReason) // Rounds will stop the topic
	}
	if err != nil {
		s.markMetadataStale(Source)
		return err
	}
	p.sourceID, p.sourceEpoch = source.topics[p.topic].id, l.epoch
	return nil
}

// checkLength stops a topic if the source's offsets contradict the local log for Config.Patience.
func (c *Copier) checkLength(s *Session, p *partitionCopy) error {
	var reason string
	switch {
	case p.source.end < p.local.end:
		reason = fmt.Sprintf("the source's log of %v ends at offset %d, but the mirror has copied it up to %d",
			p.partition, p.source.end, p.local.end)
	case p.mayBeRecreated() && p.local.start == p.local.end:
		reason = p.earlierStartReason()
	default:
		p.sourceShorterSince = 0
		return nil
	}
	if p.sourceShorterSince = cmp.Or(p.sourceShorterSince,
		c.now.Mono+1); c.now.Mono-p.sourceShorterSince >= c.cfg.Patience {
		c.stop(p, reason+divergedHint)
		return nil
	}
	s.markMetadataStale(Source)
	return errorf(Unreachable, "%s", reason)
}

// readTails reads the local records of each partition from p.next to the log end, and stores their digests in p.tail.
// It returns the errors by partition.
func (c *Copier) readTails(s *Session, list []*partitionCopy) map[*partitionCopy]error {
	errs, next := map[*partitionCopy]error{}, map[partition]record.Offset{}
	byName := map[partition]*partitionCopy{}
	for _, p := range list {
		next[p.partition], byName[p.partition] = p.next, p
	}
	for progressAt := c.now.Mono; ; {
		req := newFetch(maxFetchBytes, fetchWaitMs)
		list = slices.DeleteFunc(slices.Clone(list), func(p *partitionCopy) bool {
			return p.phase != preparing || errs[p] != nil || next[p.partition] >= p.local.end
		})
		for _, p := range list {
			addFetch(req, p.partition, p.id, next[p.partition], windowBytes).CurrentLeaderEpoch = int32(p.leaderEpoch)
		}
		if len(list) == 0 {
			return errs
		}
		resp, err := sendRequest[*kmsg.FetchResponse](s, call{to: proto.Broker(int32(c.cfg.Node.NodeID)), req: req,
			version: fetchByName})
		if err == nil && (resp.ErrorCode != 0 || c.now.Mono-progressAt > s.RequestTimeout) {
			err = errorForCode(Local, "Fetch", noPartition, cmp.Or(resp.ErrorCode, int16(errcode.RequestTimedOut)), "")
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
					next[p.partition], errs[p] = p.addToTail(&t.Partitions[i], from, s.Codec)
					if next[p.partition] > from {
						progressAt = c.now.Mono
					}
				}
			}
		}
	}
}

// addToTail adds fetched local records to the tail, and returns the offset after them.
func (p *partitionCopy) addToTail(q *kmsg.FetchResponseTopicPartition, from record.Offset,
	codec record.Codec) (record.Offset, error) {
	if q.ErrorCode != 0 {
		return from, errorForCode(Local, "Fetch", p.partition, q.ErrorCode, "")
	}
	batches, err := wholeBatches(Local, p.partition, q.RecordBatches, codec)
	for i := range batches {
		// Skip records that cannot be decoded, so that they do not block the copying of later records.
		p.tail.digests, _ = appendDigests(p.tail.digests, &batches[i], span{from, p.local.end}, codec)
		from = max(from, batches[i].NextOffset())
	}
	return from, err
}

// controllerReportLoop reports topics that must be stopped, and the final offsets of promoted partitions, to the
// controller. It retries until the metadata image reflects them.
func (c *Copier) controllerReportLoop(s *Session) {
	for attempts := 0; ; attempts++ {
		if !c.needsControllerReport {
			s.wait(func() bool { return c.needsControllerReport }, never)
			attempts = 0
		}
		m, stops, seals := c.mirror, c.inPhase(stopping), c.inPhase(sealing)
		c.needsControllerReport = len(stops)+len(seals) > 0
		for _, p := range slices.CompactFunc(stops, func(a, b *partitionCopy) bool { return a.topic == b.topic }) {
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

func (c *Copier) reportSeals(s *Session, m *mirror.Mirror, list []*partitionCopy) {
	probed := c.queryLocalOffsets(s, list)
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
