package console

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"odradek/clientlib"
	"odradek/core/errcode"
	"odradek/internal/admin/validate"
)

type partitionRow struct {
	clientlib.Partition
	Start, End int64 // -1 if unknown

	Tier *clientlib.TierPartition // nil unless it is tiered
}

type readerRow struct {
	Group  string
	Lag    int64
	Partly bool // Lag omits partitions
}

type topicPage struct {
	Name       string
	Internal   bool
	Partitions []partitionRow
	More       int // the total number of partitions; 0 if all are shown
	Number     int
	Records    int64
	Size       string                  // the size of one replica of each partition
	Configs    []clientlib.ConfigEntry // explicitly set entries first
	Denied     string                  // the error from reading the configs
	Readers    []readerRow
	Key, Value string // the config being edited
	In         rate
	Active     []string // consuming groups that have members
	Returns    bool     // active clients would recreate the topic after its deletion
	Tiered     bool
	Remote     int64     // bytes in the object store
	Table      *tableRow // nil if the topic has no Iceberg table

	RecordsPartly, RemotePartly bool // the figure omits partitions
}

func (p *topicPage) command() command { return odradek("topic describe", p.Name) }

// findTopic returns the topic with the given name.
func (s *session) findTopic(ctx context.Context, name string) (*clientlib.Topic, error) {
	if name == "" {
		return nil, badRequest("no topic specified: select one on the Topics page")
	}
	listCtx, cancel := s.admin().WithTimeout(ctx, brokerTimeout)
	defer cancel()
	topics, err := s.admin().TopicsMoving(listCtx, name)
	unanswered := listCtx.Err() != nil || err != nil && clientlib.Code(err) == errcode.None
	if unanswered && ctx.Err() == nil { // that broker hangs, so try another
		topics, err = s.admin().Topics(ctx, name)
	}
	if err != nil {
		return nil, err
	}
	if len(topics) != 1 {
		return nil, &httpError{http.StatusNotFound, "topic " + name + " does not exist"}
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
	t, err := s.findTopic(ctx, r.URL.Query().Get("name"))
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
		} else {
			page.RecordsPartly = true
		}
		page.Partitions = append(page.Partitions, row)
	}
	page.Number = len(page.Partitions)
	page.Partitions, page.More = worstFirst(r, page.Partitions, func(a, b partitionRow) int {
		return cmp.Or(cmp.Compare(min(a.Leader, 0), min(b.Leader, 0)), cmp.Compare(len(a.ISR)-len(a.Replicas), len(b.ISR)-len(b.Replicas)))
	})
	rows := []topicRow{rowOf(t)}
	s.measure(ctx, rows, []clientlib.Topic{*t})
	page.Size, page.RemotePartly = rows[0].Size(), rows[0].RemotePartly()
	page.addTier(&rows[0])
	page.Configs, err = s.admin().Configs(ctx, clientlib.TopicResource(t.Name))
	if err != nil {
		page.Denied = err.Error()
	}
	slices.SortStableFunc(page.Configs, func(a, b clientlib.ConfigEntry) int { return configRank(b) - configRank(a) })
	page.Table = s.tableOf(ctx, t.Name, page.Configs)
	page.Key = r.URL.Query().Get("key")
	for _, e := range page.Configs {
		if e.Name == page.Key && e.Value != nil {
			page.Value = *e.Value
		}
	}
	s.addUsage(ctx, page, !c.options.ReadOnly && !t.Internal)
	return c.show(w, r, s, "topic", t.Name, page)
}

// addUsage adds the topic's write rate and consumer groups from cached data, without waiting for a refresh.
func (s *session) addUsage(ctx context.Context, page *topicPage, deletable bool) {
	groups, _, _ := s.lags.Last()
	for i := range groups {
		row := readerRow{Group: groups[i].ID, Lag: -1}
		for _, p := range groups[i].Partitions {
			if p.Topic == page.Name {
				row.Lag = max(row.Lag, 0) + max(p.Lag, 0)
				row.Partly = row.Partly || p.Lag < 0
			}
		}
		if row.Lag >= 0 {
			page.Readers = append(page.Readers, row)
			if groups[i].Members > 0 {
				page.Active = append(page.Active, row.Group)
			}
		}
	}
	s.watch() // start sampling for the next page view
	page.In = s.rates.writeRate(page.Name)
	if deletable && (page.In.PerSecond > 0 || page.Active != nil) {
		const key = "auto.create.topics.enable"
		page.Returns = s.brokerConfigs(ctx, key)[key] == "true"
	}
}

// configRank orders config entries: topic overrides, then other non-default values, then defaults.
func configRank(e clientlib.ConfigEntry) int {
	switch {
	case e.Source == "DYNAMIC_TOPIC_CONFIG":
		return 2
	case !e.Default:
		return 1
	}
	return 0
}

// ends returns the start and end offsets of a topic's partitions. It omits partitions whose leader does not respond in
// time.
func (s *session) ends(ctx context.Context, t *clientlib.Topic) (starts, ends map[int32]int64) {
	parts, _ := withLeader(t, partitionsOf(t))
	if len(parts) > 0 {
		starts, ends, _ = s.bounds(ctx, parts)
	}
	return starts, ends
}

// formInt parses a numeric form field. An empty field is 0.
func formInt(r *http.Request, field string, limit int64) (int64, error) {
	text := strings.TrimSpace(r.FormValue(field))
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 || n > limit {
		return 0, badRequest("invalid %s: expected a number from 0 to %d, got %q", field, limit, text)
	}
	return n, nil
}

func (c *Console) createTopic(w http.ResponseWriter, r *http.Request, s *session) error {
	partitions, err := formInt(r, "partitions", 1<<20)
	if err != nil {
		return err
	}
	replicas, err := formInt(r, "replicas", 1<<10)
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
			return badRequest("invalid config %q: expected key=value, one per line", line)
		}
		parsed, err := validate.Config(key, value)
		if err != nil {
			return asBadRequest(err)
		}
		topic.Configs = append(topic.Configs, parsed)
	}
	if _, err := s.admin().CreateTopics(r.Context(), false, topic); err != nil {
		return validate.ExplainConfigError(err)
	}
	s.invalidateTopics()
	return redirectAfterChange(w, r, "/topic", "created", "name", topic.Name)
}

func (c *Console) growTopic(w http.ResponseWriter, r *http.Request, s *session) error {
	name := r.FormValue("name")
	partitions, err := formInt(r, "partitions", 1<<20)
	if err != nil {
		return err
	}
	if err := s.mover().Grow(r.Context(), name, int32(partitions)); err != nil {
		return err
	}
	s.invalidateTopics()
	return redirectAfterChange(w, r, "/topic", "grown", "name", name)
}

func (c *Console) deleteTopic(w http.ResponseWriter, r *http.Request, s *session) error {
	name := r.FormValue("name")
	if typed := r.FormValue("typed"); name == "" || typed != name {
		return badRequest("nothing was deleted: you typed %q, but the name is %q", typed, name)
	}
	if _, err := s.admin().DeleteTopics(r.Context(), name); err != nil {
		return err
	}
	s.invalidateTopics()
	return redirectAfterChange(w, r, "/topics", "deleted")
}
