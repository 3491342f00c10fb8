package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/core/config"
	"odradek/core/image"
	"odradek/core/stream"
	"odradek/core/tier"
	"odradek/core/tier/tiermsg"
	"odradek/disk/object/points"
)

// selectTopics validates the selected topics, or selects all topics if there is no selection. It sorts them by their
// names in the target cluster.
func selectTopics(catalog *image.Image, wanted []Selection) ([]Selection, error) {
	selected := slices.Clone(wanted)
	for t := range catalog.Topics() {
		if len(wanted) == 0 && !config.InternalTopic(t.Name) {
			selected = append(selected, Selection{From: t.Name})
		}
	}
	if len(selected) > tiermsg.MaxFinish {
		return nil, fmt.Errorf("%w: one restore can create at most %d topics, not %d: restore them in several parts",
			ErrOptions, tiermsg.MaxFinish, len(selected))
	}
	taken := map[string]bool{}
	for i := range selected {
		s := &selected[i]
		s.To = cmp.Or(s.To, s.From)
		if config.InternalTopic(s.From) || config.InternalTopic(s.To) {
			return nil, fmt.Errorf("%w: %s=%s names an internal topic; committed offsets are restored with the "+
				"topics that they belong to", ErrOptions, s.From, s.To)
		}
		if _, ok := catalog.Topic(s.From); !ok {
			return nil, fmt.Errorf("%w %s: the topic did not exist at that time, or is excluded from backup",
				ErrNoTopic, s.From)
		}
		if err := config.CheckTopicName(s.To); err != nil {
			return nil, fmt.Errorf("%w: %v", ErrOptions, err)
		}
		if taken[s.To] {
			return nil, fmt.Errorf("%w: two topics would be named %s", ErrOptions, s.To)
		}
		taken[s.To] = true
	}
	slices.SortFunc(selected, func(a, b Selection) int { return strings.Compare(a.To, b.To) })
	return selected, nil
}

func (b *builder) addTopic(s Selection) error {
	source, _ := b.catalog.Topic(s.From)
	entries := b.withoutUnwantedTable(s, b.configsOf(s.From))
	t := Topic{From: s.From, RestoreTopic: tiermsg.RestoreTopic{Name: s.To,
		ReplicationFactor: b.replicationFactorOf(source, s.To),
		Restore: tier.Restore{Committed: b.committed[s.From], Salvage: b.options.AllowLoss,
			Source: tier.Source{Prefix: b.point.Root.Prefix, Store: b.point.Root.Store, Point: b.point.Number,
				Topic: source.ID}}}}
	for _, e := range entries {
		t.Configs = append(t.Configs, image.ConfigEntry{Name: e.Key, Value: e.Value})
	}
	for i := range source.Partitions {
		id := stream.ID{Topic: source.ID, Partition: int32(i)}
		p, ok := b.logs.Partition(id)
		switch {
		case !ok:
			b.warn("%s-%d is restored empty, because it was offline and has no earlier backup", s.From, i)
		case p.Carried:
			b.warn("%s-%d was offline, and has only the records of an earlier restore point", s.From, i)
			fallthrough
		default:
			t.Streams = append(t.Streams, id)
		}
		restored := rangeOf(&p, config.EnablesTiering(entries))
		if restored.Start > restored.LogStart {
			t.Borrowed += p.Pointer.Bytes
		}
		t.Restore.Partitions = append(t.Restore.Partitions, restored)
		t.LeaderEpoch, t.Bytes = max(t.LeaderEpoch, p.Epoch+1), t.Bytes+p.Bytes
	}
	if t.Weight() > tiermsg.MaxRestoreWeight {
		return fmt.Errorf("topic %s has %d partitions, but a restore can create fewer than %d per topic", s.From,
			len(source.Partitions), tiermsg.MaxRestoreWeight)
	}
	b.Topics = append(b.Topics, t)
	return nil
}

// rangeOf returns the range of a partition to restore. If both the source topic and the new topic are tiered, the new
// topic borrows the source's objects: it references them instead of replaying their records. It cannot borrow objects
// that extend beyond the restore point.
func rangeOf(p *points.Partition, staysTiered bool) tier.RestoredPartition {
	r := tier.RestoredPartition{LogStart: p.LogStart, Start: p.LogStart, End: p.End}
	if staysTiered && p.Pointer.Tiered && p.Pointer.End <= p.End {
		r.Start = max(p.LogStart, p.Pointer.End)
	}
	return r
}

// configsOf returns a topic's explicitly set configs with the overrides applied. It omits configs that the target
// cluster cannot use.
func (b *builder) configsOf(topic string) (entries []config.Entry) {
	overrides := b.options.Configs
	for _, e := range config.Entries(b.catalog, image.ResourceTopic, topic) {
		k, known := config.Find(config.TopicKeys, e.Key)
		switch {
		case slices.ContainsFunc(overrides, func(o config.Entry) bool { return o.Key == e.Key }):
		// Their values contain broker IDs.
		case e.Key == config.LeaderThrottledReplicas || e.Key == config.FollowerThrottledReplicas:
		case !known || k.Check(e.Value) != nil:
			b.warn("topic %s is restored without %s=%s, which this release does not accept", topic, e.Key, e.Value)
		default:
			entries = append(entries, e)
		}
	}
	return append(entries, overrides...)
}

// withoutUnwantedTable removes the Iceberg configs, except for overrides, if the target cannot write tables or if the
// topic gets another name. Such a copy must not claim the table of its original.
func (b *builder) withoutUnwantedTable(s Selection, entries []config.Entry) []config.Entry {
	if s.From == s.To && !b.options.NoTables {
		return entries
	}
	had := config.IcebergTableOf(s.From, entries).Name
	entries = slices.DeleteFunc(entries, func(e config.Entry) bool {
		return config.IcebergKey(e.Key) && !slices.Contains(b.options.Configs, e)
	})
	if had != "" && config.IcebergTableOf(s.To, entries).Name == "" {
		b.warn("topic %s is restored without the Iceberg table %s, which needs the original topic name and %s on all "+
			"brokers", s.To, had, config.IcebergURLKey)
	}
	return entries
}

func (b *builder) replicationFactorOf(source *image.Topic, name string) int16 {
	if b.options.ReplicationFactor > 0 {
		return b.options.ReplicationFactor
	}
	n := 1
	for _, p := range source.Partitions {
		n = max(n, len(p.Replicas))
	}
	if brokers := b.options.Brokers; brokers > 0 && n > brokers {
		n, b.reduced = brokers, append(b.reduced, name)
	}
	return int16(n)
}

func (b *builder) warnOfReducedReplication() {
	if len(b.reduced) == 0 {
		return
	}
	which := b.reduced[0]
	if n := len(b.reduced) - 1; n > 0 {
		which += fmt.Sprintf(" and %d more", n)
	}
	b.warn("the replication factor of topic %s is reduced to %d, the number of brokers", which, b.options.Brokers)
}

// Streams returns the partitions of the restore point that the brokers will read.
func (p *Plan) Streams() (ids []stream.ID) {
	for i := range p.Topics {
		ids = append(ids, p.Topics[i].Streams...)
	}
	return ids
}
