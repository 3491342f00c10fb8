package mirroring

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"odradek/core/errcode"
	"odradek/core/mirror"
	"odradek/core/record"
)

// Comparison is the result of Verify for one partition.
type Comparison struct {
	Topic     string        `json:"topic"`
	Partition int32         `json:"partition"`
	From      record.Offset `json:"from"`
	To        record.Offset `json:"to"` // exclusive
	// SourceEnd is the source's high watermark. It is above To if this cluster lacks the source's newest records.
	SourceEnd record.Offset `json:"sourceEnd"`
	// End is the local high watermark. It is above To after a promotion, or if the source has lost records.
	End record.Offset `json:"end"`
	// FirstDifference is null if the offsets from From to To are equal.
	FirstDifference *record.Offset `json:"firstDifference"`
}

// Verify compares every record of the matching topics that exist in both clusters. It works without a mirror. It also
// returns the matching topics of the source that the local cluster lacks.
func Verify(s *Session, patterns []string) (all []Comparison, missing []string, err error) {
	var clusters [2]*cluster
	for side := range clusters {
		if err := s.retry(func() error { clusters[side], err = s.metadata(Side(side), nil); return err }); err != nil {
			return nil, nil, err
		}
	}
	if a, b := clusters[Local], clusters[Source]; a.id == b.id && slices.Equal(a.addresses, b.addresses) {
		return nil, nil, errorf(Failed, "the source is this cluster, so the comparison would prove nothing: check "+
			"bootstrap.servers in the source's client file")
	}
	names := slices.DeleteFunc(sortedKeys(clusters[Local].topics), func(name string) bool {
		return clusters[Source].topics[name] == nil || !mirror.MatchesTopic(patterns, name)
	})
	for _, p := range patterns {
		if !slices.ContainsFunc(names, func(name string) bool { return mirror.MatchesTopic([]string{p}, name) }) {
			return nil, nil, errorf(NotFound, "the two clusters have no common topic that matches %s", p)
		}
	}
	missing = slices.DeleteFunc(sortedKeys(clusters[Source].topics), func(name string) bool {
		return clusters[Local].topics[name] != nil || !mirror.MatchesTopic(patterns, name)
	})
	for _, name := range names {
		s.Progress("comparing " + name)
		compared, err := s.verifyTopic(name)
		for attempt := 0; codeOf(err) == errcode.OffsetOutOfRange && attempt < 3; attempt++ {
			compared, err = s.verifyTopic(name) // retry, because retention advanced a log start offset
		}
		if all = append(all, compared...); err != nil {
			return all, missing, err
		}
	}
	return all, missing, nil
}

// tombstoneRetention returns delete.retention.ms of a topic, or -1 if it is not compacted.
func (s *Session) tombstoneRetention(side Side, topic string) (ms int64, err error) {
	err = s.retry(func() error {
		configs, err := s.topicConfigs(side, []string{topic})
		if ms = -1; strings.Contains(configs[topic]["cleanup.policy"], "compact") {
			ms, _ = strconv.ParseInt(configs[topic]["delete.retention.ms"], 10, 64)
		}
		return err
	})
	return ms, err
}

func (s *Session) verifyTopic(name string) (all []Comparison, err error) {
	var spans [2][]span
	var retention [2]int64
	for side := range Side(2) {
		if _, spans[side], err = s.spans(side, name); err != nil {
			return nil, err
		}
		if retention[side], err = s.tombstoneRetention(side, name); err != nil {
			return nil, err
		}
	}
	for i := range max(len(spans[Local]), len(spans[Source])) {
		c := Comparison{Topic: name, Partition: int32(i)}
		if i < len(spans[Source]) {
			c.SourceEnd = spans[Source][i].end
		}
		if i < len(spans[Local]) {
			c.End = spans[Local][i].end
		}
		if i < min(len(spans[Local]), len(spans[Source])) {
			logs := [2]span{spans[Local][i], spans[Source][i]}
			c.From = max(logs[Local].start, logs[Source].start)
			c.To = max(min(logs[Local].end, logs[Source].end), c.From)
			if err := s.verifyPartition(&c, logs, retention); err != nil {
				return all, err
			}
		} else if i < len(spans[Source]) && spans[Source][i].end > spans[Source][i].start {
			c.FirstDifference = &spans[Source][i].start // the partition is missing here
		}
		all = append(all, c)
	}
	return all, nil
}

func (s *Session) verifyPartition(c *Comparison, logs [2]span, retention [2]int64) error {
	compacted := max(retention[Local], retention[Source]) >= 0
	var readers [2]*reader
	for side := range Side(2) {
		readers[side] = &reader{s: s, side: side, p: partition{c.Topic, c.Partition}, span: span{c.From, c.To},
			fetchBytes: scanBytes}
		if compacted && c.From < c.To { // a later record may supersede a missing one
			readers[side].end = logs[side].end
		}
	}
	differs := func(offset record.Offset) {
		if c.FirstDifference == nil || offset < *c.FirstDifference {
			c.FirstDifference = &offset
		}
	}
	k := compactionChecker{now: s.now.Wall, latest: map[uint64]record.Offset{}, missing: map[uint64][]record.Offset{},
		open: map[record.ProducerID][]keyedRecord{}, differs: differs}
	err := mergeLogs(readers[Local], readers[Source], func(localRecord, sourceRecord *digest) bool {
		d, lacking := cmp.Or(localRecord, sourceRecord), Source
		if localRecord == nil {
			lacking = Local
		}
		missing := (localRecord == nil || sourceRecord == nil) && d.offset < c.To
		if missing && retention[lacking] < 0 ||
			localRecord != nil && sourceRecord != nil && localRecord.sum != sourceRecord.sum {
			differs(d.offset)
		}
		if compacted {
			k.addRecord(d, missing, retention[lacking])
		}
		return compacted || c.FirstDifference == nil
	})
	k.finish()
	return err
}

// compactionChecker determines whether log compaction explains the records that exist in only one of the logs.
type compactionChecker struct {
	now     record.UnixMillis
	latest  map[uint64]record.Offset   // the last committed record of each key
	missing map[uint64][]record.Offset // the missing records of each key that nothing has superseded yet
	open    map[record.ProducerID][]keyedRecord
	differs func(record.Offset)
}

// keyedRecord is a record with a key. suspect is set if the record is missing from one log and is not an expired
// tombstone.
type keyedRecord struct {
	key     uint64
	offset  record.Offset
	suspect bool
}

func (k *compactionChecker) addRecord(d *digest, missing bool, retentionMs int64) {
	expired := int64(k.now-d.time) >= retentionMs
	r := keyedRecord{d.key, d.offset, missing && !(d.tombstone && expired)}
	switch {
	case d.marker:
		if missing && (!expired || d.resets) {
			k.differs(d.offset)
		}
		for _, r := range k.open[d.producer] {
			if d.commit {
				k.commit(r)
			}
		}
		delete(k.open, d.producer)
	case d.keyless: // Kafka's log cleaner drops records without a key
	case d.producer != record.NoProducer:
		k.open[d.producer] = append(k.open[d.producer], r)
	default:
		k.commit(r)
	}
}

func (k *compactionChecker) commit(r keyedRecord) {
	latest := max(k.latest[r.key], r.offset)
	missing := k.missing[r.key]
	if r.suspect {
		missing = append(missing, r.offset)
	}
	k.latest[r.key] = latest
	if missing = slices.DeleteFunc(missing, func(o record.Offset) bool { return o < latest }); len(missing) > 0 {
		k.missing[r.key] = missing
	} else {
		delete(k.missing, r.key)
	}
}

func (k *compactionChecker) finish() {
	for _, offsets := range k.missing { // any order: the lowest offset counts
		k.differs(slices.Min(offsets))
	}
	for _, records := range k.open { // any order: the lowest offset counts
		for _, r := range records {
			if r.suspect { // compaction never removes records of an open transaction
				k.differs(r.offset)
			}
		}
	}
}
