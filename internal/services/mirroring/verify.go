package mirroring

import (
	"cmp"
	"fmt"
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
	// Incomplete explains which offsets could not be compared. It is empty if the copy has all of them.
	Incomplete string `json:"incomplete,omitempty"`
}

// Verification is the result of Verify.
type Verification struct {
	Partitions []Comparison
	Uncompared []string // why topics that should be in both clusters were not compared
	Unmirrored []string // topics of the source that this cluster lacks, and that no mirror selects
}

// Err returns an Unmet error unless everything was compared and is equal.
func (v *Verification) Err() error {
	var differences, gaps []string
	for _, c := range v.Partitions {
		if at := (partition{c.Topic, c.Partition}); c.FirstDifference != nil {
			differences = append(differences, fmt.Sprintf("the clusters differ at offset %d of %v",
				*c.FirstDifference, at))
		} else if c.Incomplete != "" {
			gaps = append(gaps, fmt.Sprintf("%v is incomplete: %s; see odradek mirror status", at, c.Incomplete))
		}
	}
	switch problems := slices.Concat(differences, v.Uncompared, gaps); len(problems) {
	case 0:
		return nil
	case 1:
		return errorf(Unmet, "%s", problems[0])
	default:
		return errorf(Unmet, "%s (1 of %d problems)", problems[0], len(problems))
	}
}

// Verify compares every record of the topics that match the patterns or, without patterns, of all mirrored and all
// common topics. If no mirror copies from the source, this cluster must have all its topics. After an error, the result
// is partial.
func Verify(s *Session, patterns []string) (v Verification, err error) {
	scope, err := s.newVerifyScope(patterns)
	if err != nil {
		return v, err
	}
	for _, name := range scope.topics() {
		if !scope.requires(name) {
			v.Unmirrored = append(v.Unmirrored, name)
			continue
		}
		if !scope.clusters[Source].lists(name) {
			v.Uncompared = append(v.Uncompared, "the source has deleted the mirrored topic "+name+", or its user may "+
				"not describe it: grant the permission, or select other topics with --topic")
			continue
		}
		s.Progress("comparing " + name)
		compared, err := s.verifyTopic(scope, name)
		for attempt := 0; codeOf(err) == errcode.OffsetOutOfRange && attempt < 3; attempt++ {
			compared, err = s.verifyTopic(scope, name) // retry, because retention advanced a log start offset
		}
		v.Partitions = append(v.Partitions, compared...)
		if err != nil {
			return v, err
		}
	}
	return v, nil
}

// undescribed is the tombstone retention of a topic whose cluster does not describe its cleanup policy.
const undescribed = -2

// tombstoneRetention returns delete.retention.ms of a topic, -1 if it is not compacted, or undescribed.
func (s *Session) tombstoneRetention(side Side, topic string) (ms int64, err error) {
	err = s.retry(func() error {
		configs, err := s.topicConfigs(side, []string{topic})
		if ms = -1; strings.Contains(configs[topic]["cleanup.policy"], "compact") {
			if ms, _ = strconv.ParseInt(configs[topic]["delete.retention.ms"], 10, 64); ms < 0 {
				ms = never // as in Redpanda
			}
		} else if configs[topic]["cleanup.policy"] == "" {
			ms = undescribed
		}
		return err
	})
	return ms, err
}

func (s *Session) tombstoneRetentions(topic string) (ms [2]int64, err error) {
	if ms[Local], err = s.tombstoneRetention(Local, topic); err != nil {
		return ms, err
	}
	if ms[Source], err = s.tombstoneRetention(Source, topic); err != nil && !isTemporary(err) {
		ms[Source], err = ms[Local], nil // the user may not describe the source's configs
	}
	return ms, err
}

func (s *Session) verifyTopic(scope *verifyScope, name string) (all []Comparison, err error) {
	_, wanted, err := s.spans(Source, name)
	if err != nil {
		return nil, err
	}
	local, err := s.awaitCopy(scope, name, wanted)
	if err != nil {
		return nil, err
	}
	// Read the source last, so that a correct copy neither starts nor ends after it.
	sourceTopic, source, err := s.spans(Source, name)
	var retention [2]int64
	if err == nil && len(local) > 0 {
		retention, err = s.tombstoneRetentions(name)
	}
	for i := 0; err == nil && i < max(len(local), len(wanted)); i++ {
		logs, state := [2]span{spanAt(local, i), spanAt(source, i)}, scope.state(name)
		c := Comparison{Topic: name, Partition: int32(i), SourceEnd: logs[Source].end, End: logs[Local].end}
		c.From = max(logs[Local].start, logs[Source].start)
		c.To = max(min(c.End, c.SourceEnd), c.From)
		switch {
		case len(local) == 0:
			c.Incomplete = "this cluster lacks the topic"
		case i >= len(local):
			c.Incomplete = "this cluster lacks the partition"
			if c.From < c.SourceEnd {
				c.FirstDifference = new(c.From)
			}
		case state != nil && sourceTopic.isRecreated(state.SourceID):
			c.Incomplete = "the source has recreated the topic"
		default:
			c.Incomplete = uncomparedOffsets(logs, spanAt(wanted, i).end, state, c.Partition)
		}
		if err = s.verifyPartition(&c, logs, retention); err == nil {
			all = append(all, c)
		}
	}
	return all, err
}

func spanAt(spans []span, i int) span {
	if i < len(spans) {
		return spans[i]
	}
	return span{}
}

// uncomparedOffsets describes offsets that only one log has. It ignores those that the source has appended since it
// ended at wanted, those that the source has deleted, and those that were produced to this cluster. state may be nil.
func uncomparedOffsets(logs [2]span, wanted record.Offset, state *mirror.Topic, index int32) string {
	local, source, copied := logs[Local], logs[Source], record.Offset(0)
	if state.ReadOnly() {
		copied = local.end
	} else if state != nil && state.State == mirror.Promoted {
		copied = state.Partition(index).Seal.Copied
	}
	switch lacking := min(local.start, source.end); {
	case source.start < lacking:
		return fmt.Sprintf("this cluster lacks the offsets %d to %d", source.start, lacking-1)
	case local.end < wanted:
		return fmt.Sprintf("this cluster lacks the offsets %d to %d", local.end, wanted-1)
	case source.end < copied:
		return fmt.Sprintf("the source lacks the offsets %d to %d", source.end, copied-1)
	}
	return ""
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
	k := newCompactionChecker(s.now.Wall, differs)
	sourceHasGap := false
	err := mergeLogs(readers[Local], readers[Source], func(localRecord, sourceRecord *digest) bool {
		d, lacking := cmp.Or(localRecord, sourceRecord), Source
		if localRecord == nil {
			lacking = Local
		}
		missing := (localRecord == nil || sourceRecord == nil) && d.offset < c.To
		sourceHasGap = sourceHasGap || missing && lacking == Source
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
	if err == nil && sourceHasGap && retention[Source] == undescribed {
		// Only compaction leaves gaps. It is not assumed from the start, because its check keeps all keys in memory.
		c.FirstDifference, retention[Source] = nil, 0
		return s.verifyPartition(c, logs, retention)
	}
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

func newCompactionChecker(now record.UnixMillis, differs func(record.Offset)) *compactionChecker {
	return &compactionChecker{now: now, latest: map[uint64]record.Offset{}, missing: map[uint64][]record.Offset{},
		open: map[record.ProducerID][]keyedRecord{}, differs: differs}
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
