package console

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/clientlib/units"
)

type partitionRow struct {
	clientlib.Partition
	Start, End int64 // -1: nobody could say

	Tier *clientlib.TierPartition // nil unless it is tiered
}

type readerRow struct {
	Group string
	Lag   int64
}

type topicPage struct {
	Name       string
	Internal   bool
	Partitions []partitionRow
	More       int // partitions there are; 0: all are shown
	Number     int
	Records    int64
	Size       string                  // of one copy
	Configs    []clientlib.ConfigEntry // what somebody set first
	Denied     string                  // why there are no configs
	Readers    []readerRow
	Key, Value string // of the configuration that is to be changed
	In         rate
	Active     []string // groups with members that read it
	Returns    bool     // who goes on writing or reading makes the topic anew after it is deleted
	Tiered     bool
	Remote     int64 // bytes in the object store
}

func (p *topicPage) command() command { return odradek("topic describe", p.Name) }

// named finds the one topic that a request is about.
func (s *session) named(ctx context.Context, name string) (*clientlib.Topic, error) {
	if name == "" {
		return nil, wrong("no topic specified: select one on the Topics page")
	}
	asking, cancel := context.WithTimeout(ctx, brokerPatience)
	defer cancel()
	topics, err := s.admin().TopicsMoving(asking, name)
	if asking.Err() != nil && ctx.Err() == nil { // that broker hangs: another one knows it, too
		topics, err = s.admin().Topics(ctx, name)
	}
	if err != nil {
		return nil, err
	}
	if len(topics) != 1 {
		return nil, &problem{http.StatusNotFound, "topic " + name + " does not exist"}
	}
	return &topics[0], nil
}

func partitionsOf(t *clientlib.Topic) []clientlib.TopicPartition {
	out := make([]clientlib.TopicPartition, len(t.Partitions))
	for i := range t.Partitions {
		out[i] = clientlib.TopicPartition{Topic: t.Name, Partition: t.Partitions[i].Partition}
	}
	return out
}

func (c *Console) topic(w http.ResponseWriter, r *http.Request, s *session) error {
	ctx := r.Context()
	t, err := s.named(ctx, r.URL.Query().Get("name"))
	if err != nil {
		return err
	}
	page := &topicPage{Name: t.Name, Internal: t.Internal}
	starts, ends := s.ends(ctx, t)
	for i := range t.Partitions {
		row := partitionRow{Partition: t.Partitions[i], Start: -1, End: -1}
		if start, ok := starts[row.Partition.Partition]; ok {
			row.Start = start
		}
		if end, ok := ends[row.Partition.Partition]; ok {
			row.End = end
		}
		if row.Start >= 0 && row.End >= 0 {
			page.Records += row.End - row.Start
		}
		page.Partitions = append(page.Partitions, row)
	}
	page.Number = len(page.Partitions)
	page.Partitions, page.More = few(r, page.Partitions, func(a, b partitionRow) int {
		return cmp.Or(cmp.Compare(min(a.Leader, 0), min(b.Leader, 0)), cmp.Compare(len(a.ISR)-len(a.Replicas), len(b.ISR)-len(b.Replicas)))
	})
	rows := []topicRow{rowOf(t)}
	s.measure(ctx, rows, []clientlib.Topic{*t})
	page.Size = rows[0].Size()
	page.addTier(&rows[0])
	page.Configs, err = s.admin().Configs(ctx, clientlib.TopicResource(t.Name))
	if err != nil {
		page.Denied = err.Error()
	}
	slices.SortStableFunc(page.Configs, func(a, b clientlib.ConfigEntry) int { return set(b) - set(a) })
	page.Key = r.URL.Query().Get("key")
	for _, e := range page.Configs {
		if e.Name == page.Key && e.Value != nil {
			page.Value = *e.Value
		}
	}
	s.addUse(ctx, page, !c.options.ReadOnly && !t.Internal)
	return c.show(w, r, s, "topic", t.Name, page)
}

// addUse tells who writes and reads, as far as it is known: nobody waits for groups here.
func (s *session) addUse(ctx context.Context, page *topicPage, deletable bool) {
	groups, _, _ := s.lags.Last()
	for i := range groups {
		row := readerRow{Group: groups[i].ID, Lag: -1}
		for _, p := range groups[i].Partitions {
			if p.Topic == page.Name {
				row.Lag = max(row.Lag, 0) + max(p.Lag, 0)
			}
		}
		if row.Lag >= 0 {
			page.Readers = append(page.Readers, row)
			if groups[i].Members > 0 {
				page.Active = append(page.Active, row.Group)
			}
		}
	}
	s.watch() // for the next page
	page.In = s.rates.of(page.Name)
	if deletable && (page.In.PerSecond > 0 || page.Active != nil) {
		const key = "auto.create.topics.enable"
		page.Returns = s.ofBrokers(ctx, key)[key] == "true"
	}
}

// set ranks an entry by whether somebody set it for this topic.
func set(e clientlib.ConfigEntry) int {
	switch {
	case e.Source == "DYNAMIC_TOPIC_CONFIG":
		return 2
	case !e.Default:
		return 1
	}
	return 0
}

// ends are where the logs of a topic begin and end. Partitions whose leader does not say so in time are left out.
func (s *session) ends(ctx context.Context, t *clientlib.Topic) (starts, ends map[int32]int64) {
	parts, _ := led(t, partitionsOf(t))
	if len(parts) > 0 {
		starts, ends, _ = s.bounds(ctx, parts)
	}
	return starts, ends
}

// count reads a field that is a number; nothing is what stands for none.
func count(r *http.Request, field string, most int64) (int64, error) {
	text := strings.TrimSpace(r.FormValue(field))
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 || n > most {
		return 0, wrong("invalid %s: expected a number from 0 to %d, got %q", field, most, text)
	}
	return n, nil
}

func (c *Console) createTopic(w http.ResponseWriter, r *http.Request, s *session) error {
	partitions, err := count(r, "partitions", 1<<20)
	if err != nil {
		return err
	}
	replicas, err := count(r, "replicas", 1<<10)
	if err != nil {
		return err
	}
	topic := clientlib.NewTopic{Name: strings.TrimSpace(r.FormValue("name")), Partitions: int32(partitions), ReplicationFactor: int16(replicas)}
	for line := range strings.Lines(r.FormValue("configs")) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		key, value, ok := strings.Cut(line, "=")
		if !ok {
			return wrong("invalid config %q: expected key=value, one per line", line)
		}
		if err := units.Check(strings.TrimSpace(key), value); err != nil {
			return wrong("invalid config %q: %v", line, err)
		}
		topic.Configs = append(topic.Configs, clientlib.ConfigValue{Name: strings.TrimSpace(key),
			Value: units.Read(strings.TrimSpace(key), strings.TrimSpace(value))})
	}
	if _, err := s.admin().CreateTopics(r.Context(), false, topic); err != nil {
		return err
	}
	s.changed()
	return back(w, r, "/topic", "created", "name", topic.Name)
}

func (c *Console) growTopic(w http.ResponseWriter, r *http.Request, s *session) error {
	name := r.FormValue("name")
	partitions, err := count(r, "partitions", 1<<20)
	if err != nil {
		return err
	}
	if err := s.mover().Grow(r.Context(), name, int32(partitions)); err != nil {
		return err
	}
	s.changed()
	return back(w, r, "/topic", "grown", "name", name)
}

func (c *Console) deleteTopic(w http.ResponseWriter, r *http.Request, s *session) error {
	name := r.FormValue("name")
	if typed := r.FormValue("typed"); name == "" || typed != name {
		return wrong("nothing was deleted: you typed %q, but the name is %q", typed, name)
	}
	if _, err := s.admin().DeleteTopics(r.Context(), name); err != nil {
		return err
	}
	s.changed()
	return back(w, r, "/topics", "deleted")
}
