package group

import (
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/record"
)

// logModel is a simple model of the log that keeps the last record of each key. It is independent of Shard.
type logModel struct {
	last    map[string]entry
	pending map[record.ProducerID]map[string]entry
	read    int // the number of log records that have been applied
}

type entry struct {
	value string
	at    int
}

func newLogModel() *logModel {
	return &logModel{last: map[string]entry{}, pending: map[record.ProducerID]map[string]entry{}}
}

func (f *logModel) apply(l logged, at int) {
	producer, key := l.producer.ID, string(l.key)
	switch {
	case l.marker:
		for key, e := range f.pending[producer] {
			if l.commit && (f.last[key].value == "" || f.last[key].at < e.at) {
				f.last[key] = e
			}
		}
		delete(f.pending, producer)
	case l.value == nil:
		delete(f.last, key)
		for _, held := range f.pending {
			delete(held, key)
		}
	case producer != record.NoProducer:
		if f.pending[producer] == nil {
			f.pending[producer] = map[string]entry{}
		}
		f.pending[producer][key] = entry{string(l.value), at}
	default:
		f.last[key] = entry{string(l.value), at}
	}
}

// compare encodes the coordinator's state as records, and returns an error if they differ from the model.
func (f *logModel) compare(s *Shard) error {
	stored := 0
	check := func(key, value []byte) error {
		stored++
		if f.last[string(key)].value != string(value) {
			return fmt.Errorf("of key %q the shard has %x, the log %x", key, value, f.last[string(key)].value)
		}
		return nil
	}
	held := 0
	for _, g := range s.order {
		if g.metadata.exists {
			p := g.metadata.pair(g.id)
			if err := check(p.Key, p.Value); err != nil {
				return err
			}
		}
		for _, t := range g.topics {
			for _, o := range t.partitions {
				held += len(o.pending)
				if p := o.offset.pair(g.id, t.topic.name, o.partition); o.committed {
					if err := check(p.Key, p.Value); err != nil {
						return err
					}
				}
			}
		}
	}
	for _, keys := range f.pending {
		held -= len(keys)
	}
	if stored != len(f.last) || held != 0 {
		return fmt.Errorf("the shard has %d keys, the log %d; pending offsets differ by %d", stored, len(f.last), held)
	}
	return nil
}

// group returns a group's metadata from the model.
func (f *logModel) group(id string) (v kmsg.GroupMetadataValue, known bool) {
	e, known := f.last[string(groupKey(id))]
	if known && v.ReadFrom([]byte(e.value)) != nil {
		panic("the shard has written metadata that cannot be read")
	}
	return v, known
}

// checkExpiry returns an error if an offset may not expire yet.
func (f *logModel) checkExpiry(key []byte, now record.UnixMillis, retention int64) error {
	var k kmsg.OffsetCommitKey
	var v kmsg.OffsetCommitValue
	if err := k.ReadFrom(key); err != nil {
		return err
	}
	e := f.last[string(key)]
	if err := v.ReadFrom([]byte(e.value)); err != nil {
		return fmt.Errorf("%s-%d of %s has nothing that could expire: %w", k.Topic, k.Partition, k.Group, err)
	}
	from := v.CommitTimestamp
	g, known := f.group(k.Group)
	if known && g.ProtocolType != "" && len(g.Members) == 0 {
		from = g.CurrentStateTimestamp
	}
	for i := range g.Members {
		if topics, _ := subscribedTopics(g.Members[i].Subscription); len(topics) == 0 || topics[0] == k.Topic {
			return fmt.Errorf("%s-%d expired, which %s of %s reads", k.Topic, k.Partition, g.Members[i].MemberID,
				k.Group)
		}
	}
	if age := int64(now) - from; age < retention {
		return fmt.Errorf("%s-%d of %s expired after %d ms", k.Topic, k.Partition, k.Group, age)
	}
	return nil
}

// assignedOnce returns an error if a group metadata record assigns a partition to more than one member.
func assignedOnce(l logged) error {
	if l.value == nil || binary.BigEndian.Uint16(l.key) != keyGroup {
		return nil
	}
	var v kmsg.GroupMetadataValue
	if err := v.ReadFrom(l.value); err != nil {
		return err
	}
	owner := map[int32]string{}
	for _, m := range v.Members {
		for _, p := range partitionsOf(m.Assignment) {
			if owner[p] != "" {
				return fmt.Errorf("generation %d gives partition %d to %s and to %s", v.Generation, p, owner[p],
					m.MemberID)
			}
			owner[p] = m.MemberID
		}
	}
	return nil
}

// pendingRequests returns the number of JoinGroup and SyncGroup requests that a coordinator is holding.
func pendingRequests(s *Shard) (n int) {
	for _, g := range s.order {
		if g.members == nil {
			continue
		}
		for _, m := range g.members.joinOrder {
			if m.join.active {
				n++
			}
			if m.sync.active {
				n++
			}
		}
	}
	return n
}
