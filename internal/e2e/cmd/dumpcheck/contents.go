package dumpcheck

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// contents is what clients see of a broker: every topic with its id and its partitions' records, and what only Kafka serves.
type contents struct {
	ids     map[string]string            // of topics
	logs    map[string]*log              // by partition folder
	configs map[string]map[string]string // the topics' own; nil: not asked
	offsets map[string]int64             // committed by groups
	printed string                       // by Kafka's own consumer, of consumedTopic
}

// log is one partition: where it begins and ends, and each record as one line, as who reads everything sees it and as who reads what is committed. Control records are among them.
type log struct {
	earliest, latest, stable int64
	records, committed       []string
}

// recordLine is a record in full.
func recordLine(r *kgo.Record) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d %d control=%t %q=%q", r.Offset, r.Timestamp.UnixMilli(), r.Attrs.IsControl(), r.Key, r.Value)
	if r.Key == nil {
		b.WriteString(" null-key")
	}
	if r.Value == nil {
		b.WriteString(" null-value")
	}
	for _, h := range r.Headers {
		fmt.Fprintf(&b, " %q=%q", h.Key, h.Value)
	}
	return b.String()
}

// see reads everything, control records and what transactions aborted too. A broker of Apache Kafka is asked for configs besides.
func see(ctx context.Context, address string, kafka bool) (*contents, error) {
	return seeWith(ctx, address, func(c *contents, admin *kadm.Client) (err error) {
		if c.offsets, err = committedOffsets(ctx, admin); err != nil || !kafka {
			return err
		}
		return c.askConfigs(ctx, admin)
	})
}

// seeWith reads all records, and has the rest asked for by more.
func seeWith(ctx context.Context, address string, more func(*contents, *kadm.Client) error) (*contents, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(address))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	topics, err := admin.ListTopicsWithInternal(ctx)
	if err != nil {
		return nil, err
	}
	c := &contents{ids: map[string]string{}, logs: map[string]*log{}}
	for _, t := range topics {
		if t.Err != nil {
			return nil, fmt.Errorf("topic %s: %w", t.Topic, t.Err)
		}
		c.ids[t.Topic] = t.ID.String()
	}
	// A leader that has just been elected may say so until its log is synced; clients ask again.
	for err = c.ends(ctx, admin, topics.Names()); errors.Is(err, kerr.OffsetNotAvailable) && ctx.Err() == nil; err = c.ends(ctx, admin, topics.Names()) {
		time.Sleep(50 * time.Millisecond)
	}
	if err != nil {
		return nil, err
	}
	err = c.readAll(ctx, address, kgo.ReadUncommitted(), func(l *log) (int64, *[]string) { return l.latest, &l.records })
	if err == nil {
		err = c.readAll(ctx, address, kgo.ReadCommitted(), func(l *log) (int64, *[]string) { return l.stable, &l.committed })
	}
	if err != nil {
		return nil, err
	}
	return c, more(c, admin)
}

func (c *contents) ends(ctx context.Context, admin *kadm.Client, topics []string) error {
	starts, err := admin.ListStartOffsets(ctx, topics...)
	if err == nil {
		err = starts.Error()
	}
	if err != nil {
		return err
	}
	ends, err := admin.ListEndOffsets(ctx, topics...)
	if err == nil {
		err = ends.Error()
	}
	if err != nil {
		return err
	}
	stable, err := admin.ListCommittedOffsets(ctx, topics...)
	if err == nil {
		err = stable.Error()
	}
	if err != nil {
		return err
	}
	starts.Each(func(o kadm.ListedOffset) {
		end, _ := ends.Lookup(o.Topic, o.Partition)
		last, _ := stable.Lookup(o.Topic, o.Partition)
		c.logs[fmt.Sprintf("%s-%d", o.Topic, o.Partition)] = &log{earliest: o.Offset, latest: end.Offset, stable: last.Offset}
	})
	return nil
}

// readAll reads each partition from its start to the end that an isolation level has. What lies before that end must be seen by it: a marker is.
func (c *contents) readAll(ctx context.Context, address string, isolation kgo.IsolationLevel, of func(*log) (end int64, records *[]string)) error {
	from := map[string]map[int32]kgo.Offset{}
	left := map[string]bool{}
	for folder, l := range c.logs {
		if end, _ := of(l); end > l.earliest {
			topic, partition := split(folder)
			if from[topic] == nil {
				from[topic] = map[int32]kgo.Offset{}
			}
			from[topic][partition] = kgo.NewOffset().At(l.earliest)
			left[folder] = true
		}
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ConsumePartitions(from), kgo.KeepControlRecords(), kgo.FetchIsolationLevel(isolation), kgo.FetchMaxWait(200*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	for len(left) > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("reading, with %v unread: %w", slices.Sorted(maps.Keys(left)), err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			folder := fmt.Sprintf("%s-%d", r.Topic, r.Partition)
			end, records := of(c.logs[folder])
			if r.Offset < end {
				*records = append(*records, recordLine(r))
			}
			if r.Offset >= end-1 {
				delete(left, folder)
			}
		})
	}
	return nil
}

func (c *contents) askConfigs(ctx context.Context, admin *kadm.Client) error {
	c.configs = map[string]map[string]string{}
	configs, err := admin.DescribeTopicConfigs(ctx, slices.Sorted(maps.Keys(c.ids))...)
	if err != nil {
		return err
	}
	for _, r := range configs {
		if r.Err != nil {
			return fmt.Errorf("configs of %s: %w", r.Name, r.Err)
		}
		own := map[string]string{}
		for _, e := range r.Configs {
			if e.Source.String() == "DYNAMIC_TOPIC_CONFIG" {
				own[e.Key] = e.MaybeValue()
			}
		}
		c.configs[r.Name] = own
	}
	return nil
}

func (c *contents) count() (n int) {
	for _, l := range c.logs {
		n += len(l.records)
	}
	return n
}

// same compares what is there with what is wanted. Topics of coordinators may have got longer when another broker has opened them.
func (c *contents) same(want *contents, grown bool) error {
	if !maps.Equal(c.ids, want.ids) {
		return fmt.Errorf("the topics are %v, want %v", c.ids, want.ids)
	}
	if !maps.Equal(c.offsets, want.offsets) || len(c.offsets) == 0 {
		return fmt.Errorf("groups are at %v, want %v", c.offsets, want.offsets)
	}
	for _, folder := range slices.Sorted(maps.Keys(want.logs)) {
		w, g := want.logs[folder], c.logs[folder]
		if g == nil {
			return fmt.Errorf("%s is gone", folder)
		}
		longer := grown && strings.HasPrefix(folder, "__")
		if g.earliest != w.earliest || (g.latest != w.latest || g.stable != w.stable) && !longer {
			return fmt.Errorf("%s is %d..%d, stable up to %d, want %d..%d, %d", folder, g.earliest, g.latest, g.stable, w.earliest, w.latest, w.stable)
		}
		err := sameRecords(g.records, w.records, longer)
		if err == nil {
			err = sameRecords(g.committed, w.committed, longer)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", folder, err)
		}
	}
	if len(c.logs) != len(want.logs) {
		return fmt.Errorf("%d partitions, want %d", len(c.logs), len(want.logs))
	}
	return nil
}

func sameRecords(got, want []string, longer bool) error {
	for i, r := range want {
		if i >= len(got) || got[i] != r {
			return fmt.Errorf("record %d of %d is %.300s, want %.300s", i, len(want), slices.Concat(got, []string{"none"})[min(i, len(got))], r)
		}
	}
	if len(got) > len(want) && !longer {
		return fmt.Errorf("%d records, want %d", len(got), len(want))
	}
	return nil
}

// split takes a folder's name apart at its last dash.
func split(folder string) (topic string, partition int32) {
	dash := strings.LastIndexByte(folder, '-')
	_, _ = fmt.Sscan(folder[dash+1:], &partition)
	return folder[:dash], partition
}
