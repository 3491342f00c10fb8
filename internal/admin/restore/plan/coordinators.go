package plan

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/config"
	"odradek/core/record"
	"odradek/core/stream"
	"odradek/disk/object/points"
)

// The record types, which are the first field of a record's key, and the highest known version of each type's value.
const (
	transactionKeyType, maxTransactionVersion = 0, 1
	maxOffsetKeyType, maxOffsetVersion        = 1, 4
)

// visitor receives a record. A tombstone has a nil value.
type visitor func(recordType uint16, key, value []byte) error

// replay visits the records of a coordinator's topic that were committed at the restore point. Where records are lost,
// it calls lose, which may be nil, with the keys that it has seen in that partition so far.
func (b *builder) replay(ctx context.Context, name string, visit visitor, lose func(keys []string, cause error)) error {
	t, exists := b.catalog.Topic(name)
	for i := 0; exists && i < len(t.Partitions); i++ {
		id := stream.ID{Topic: t.ID, Partition: int32(i)}
		p, ok := b.logs.Partition(id)
		if !ok || p.Carried {
			b.warn("%s-%d was offline, so some committed offsets or transactions may be outdated or missing", name, i)
		}
		keys, losses := map[string]bool{}, len(b.Lost)
		for at := p.LogStart; at < p.End; {
			piece, err := b.read(ctx, name, id, at)
			if err == nil {
				err = b.visitRecords(piece.Batches, func(recordType uint16, key, value []byte) error {
					if lose != nil && b.options.AllowLoss {
						keys[string(key)] = true
					}
					return visit(recordType, key, value)
				})
			}
			if err != nil {
				return fmt.Errorf("cannot read %s-%d from offset %d: %w", name, i, at, err)
			}
			for j := range piece.Lost {
				if b.Lost = append(b.Lost, lossOf(name, id.Partition, &piece.Lost[j])); lose != nil {
					lose(slices.Sorted(maps.Keys(keys)), piece.Lost[j].Err)
				}
			}
			at = piece.Next
		}
		if len(b.Lost) > losses {
			b.warn("%s-%d is damaged, so some committed offsets or transactions may be outdated or missing", name, i)
		}
	}
	return nil
}

func (b *builder) read(ctx context.Context, name string, id stream.ID, at record.Offset) (p points.Piece, err error) {
	if b.options.AllowLoss {
		return b.point.ForSalvage().ReadIntact(ctx, id, at,
			points.Salvage{Committed: b.committed[name], Undecided: b.undecided})
	}
	p.Batches, p.Next, err = b.logs.Read(ctx, id, at, b.committed[name])
	return p, err
}

func (b *builder) visitRecords(batches []byte, visit visitor) error {
	it := record.Batches(batches)
	for it.Next() {
		if it.Batch.Count == 0 {
			continue
		}
		records := it.Batch.Records(b.options.Codec, nil)
		for records.Next() {
			if r := &records.Record; len(r.Key) >= 2 {
				if err := visit(binary.BigEndian.Uint16(r.Key), r.Key, r.Value); err != nil {
					return err
				}
			}
		}
		if err := records.Err(); err != nil {
			return err
		}
	}
	return it.Err()
}

// decode reads a value whose first field is its version.
func decode(value []byte, newest uint16, into interface{ ReadFrom([]byte) error }) error {
	if len(value) >= 2 && binary.BigEndian.Uint16(value) > newest {
		return fmt.Errorf("a record has version %d, which a newer release has written: restore with that release",
			binary.BigEndian.Uint16(value))
	}
	return into.ReadFrom(value)
}

// replayTransactions finds the transactions that the coordinator had decided to commit, but whose markers may be
// missing.
func (b *builder) replayTransactions(ctx context.Context) error {
	decided := map[string]*kmsg.TxnMetadataValue{} // by the record's key
	err := b.replay(ctx, config.TransactionsTopic, func(recordType uint16, key, value []byte) error {
		if delete(decided, string(key)); recordType != transactionKeyType || value == nil {
			return nil
		}
		v := new(kmsg.TxnMetadataValue)
		err := decode(value, maxTransactionVersion, v)
		if v.State == kmsg.TransactionStatePrepareCommit {
			decided[string(key)] = v
		}
		return err
	}, func(keys []string, cause error) {
		// A lost record may have completed a transaction whose outcome was decided, and the producer may then have
		// begun another transaction.
		for _, key := range keys {
			delete(decided, key)
		}
		b.undecided = fmt.Errorf("the outcome of their transaction is unknown, because %s is damaged: %w",
			config.TransactionsTopic, cause)
	})
	b.committed = map[string][]record.ProducerID{}
	for _, key := range slices.Sorted(maps.Keys(decided)) {
		id := record.ProducerID(decided[key].ProducerID)
		for _, t := range decided[key].Topics {
			if at, found := slices.BinarySearch(b.committed[t.Topic], id); !found {
				b.committed[t.Topic] = slices.Insert(b.committed[t.Topic], at, id)
			}
		}
	}
	return err
}

type offsetKey struct {
	group, topic string
	partition    int32
}

// replayOffsets finds the committed offsets of the plan's topics.
func (b *builder) replayOffsets(ctx context.Context) error {
	targets := map[string][]*Topic{} // by the topic's name in the restore point
	for i := range b.Topics {
		targets[b.Topics[i].From] = append(targets[b.Topics[i].From], &b.Topics[i])
	}
	latest := map[offsetKey]Offset{}
	err := b.replay(ctx, config.GroupsTopic, func(recordType uint16, key, value []byte) error {
		if recordType > maxOffsetKeyType {
			return nil
		}
		var k kmsg.OffsetCommitKey
		var v kmsg.OffsetCommitValue
		err := k.ReadFrom(key)
		if err == nil && value != nil && len(targets[k.Topic]) > 0 {
			err = decode(value, maxOffsetVersion, &v)
		}
		for _, t := range targets[k.Topic] {
			at := offsetKey{k.Group, t.Name, k.Partition}
			if delete(latest, at); value != nil && belongsTo(t, &k, &v) {
				latest[at] = Offset{t.Name, k.Partition, b.clampOffset(t, k.Partition, v.Offset), v.Metadata}
			}
		}
		return err
	}, nil)
	for _, k := range slices.SortedFunc(maps.Keys(latest), func(a, b offsetKey) int {
		return cmp.Or(strings.Compare(a.group, b.group), strings.Compare(a.topic, b.topic),
			cmp.Compare(a.partition, b.partition))
	}) {
		if n := len(b.Groups); n == 0 || b.Groups[n-1].ID != k.group {
			b.Groups = append(b.Groups, Group{ID: k.group})
		}
		g := &b.Groups[len(b.Groups)-1]
		g.Offsets = append(g.Offsets, latest[k])
	}
	return err
}

// belongsTo reports whether an offset belongs to this topic, and not to an earlier topic with the same name.
func belongsTo(t *Topic, k *kmsg.OffsetCommitKey, v *kmsg.OffsetCommitValue) bool {
	id := record.UUID(v.TopicID)
	return k.Partition >= 0 && int(k.Partition) < len(t.Restore.Partitions) &&
		(id == record.UUID{} || id == t.Restore.Source.Topic)
}

// clampOffset limits a committed offset to the end of its partition. In a partial restore point, the partition's
// records may be older than the committed offset.
func (b *builder) clampOffset(t *Topic, partition int32, offset int64) int64 {
	if b.point.Partial {
		return min(offset, int64(t.Restore.Partitions[partition].End))
	}
	return offset
}
