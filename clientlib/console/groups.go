package console

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/lag"
)

// lagPatience is how long a page waits for how far groups are behind. Then it comes without, and the next one has it.
const lagPatience = 60 * time.Millisecond

// knownLags is what is known of groups, after a short wait for what is not; at is zero if nothing is yet.
func (s *session) knownLags() ([]lag.Group, time.Time) {
	select {
	case <-s.lags.Look():
	case <-time.After(lagPatience):
	}
	groups, at, _ := s.lags.Last()
	return groups, at
}

type groupRow struct {
	clientlib.ListedGroup
	Known   bool // the rest is
	Members int
	Lag     int64
	Seconds float64
	Longer  bool
	Grows   int

	DeadLetters *deadLetters
}

type groupsPage struct {
	Search, Sort string
	State        string   // only groups in it; nothing: all
	States       []string // that groups are in now
	Rows         []groupRow
	Silent       bool // a broker does not answer: what it coordinates is missing
	Counting     bool // lags are not there yet
	DeadLetters  bool // a group on this page has a dead-letter topic
	At           time.Time
	paging
}

func (p *groupsPage) command() command { return odradek("group list") }

// allGroups lists the groups of all brokers that answer. silent: not all of them do.
func (s *session) allGroups(ctx context.Context) (list []clientlib.ListedGroup, silent bool, err error) {
	asking, cancel := context.WithTimeout(ctx, brokerPatience)
	defer cancel()
	list, err = s.admin().Groups(asking)
	silent, err = s.partly(ctx, len(list), err)
	return list, silent, err
}

// partly says of an error whether some brokers did not answer, or nothing can be shown.
func (s *session) partly(ctx context.Context, found int, err error) (silent bool, _ error) {
	if err == nil || found > 0 {
		return err != nil, nil
	}
	if clientlib.Code(err) != 0 { // it was refused
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, brokerPatience)
	defer cancel()
	_, err = s.admin().Cluster(ctx)
	return err == nil, err
}

func (c *Console) groups(w http.ResponseWriter, r *http.Request, s *session) error {
	q := r.URL.Query()
	page := &groupsPage{Search: strings.TrimSpace(q.Get("q")), Sort: q.Get("sort"), State: q.Get("state")}
	listed, silent, err := s.allGroups(r.Context())
	if err != nil {
		return err
	}
	page.Silent = silent
	known := map[string]*lag.Group{}
	lags, at := s.knownLags()
	for i := range lags {
		known[lags[i].ID] = &lags[i]
	}
	page.At, page.Counting = at, at.IsZero()
	var rows []groupRow
	for _, g := range listed {
		if g.State != "" && !slices.Contains(page.States, g.State) {
			page.States = append(page.States, g.State)
		}
		if !strings.Contains(strings.ToLower(g.ID), strings.ToLower(page.Search)) || page.State != "" && g.State != page.State {
			continue
		}
		row := groupRow{ListedGroup: g, Members: -1}
		if k := known[g.ID]; k != nil {
			row.Known, row.Members, row.Lag = true, k.Members, k.Lag
			row.Seconds, row.Longer, row.Grows = k.Seconds, k.Longer, k.Grows
		}
		rows = append(rows, row)
	}
	slices.Sort(page.States)
	if page.Sort != "name" {
		slices.SortStableFunc(rows, func(a, b groupRow) int { return cmp.Or(cmp.Compare(b.Lag, a.Lag), cmp.Compare(a.ID, b.ID)) })
	}
	page.Rows, page.paging = cut(r, rows)
	s.countDeadLetters(r.Context(), page)
	return c.show(w, r, s, "groups", "Groups", page)
}

type groupPage struct {
	clientlib.DescribedGroup
	Partitions []lag.Partition
	More       int   // partitions there are; 0: all are shown
	Lag        int64 // with the records of partitions that have no committed offset
	Fresh      int   // partitions that have none
	FreshLag   int64 // and what is in them
	Grows      int
	Topics     []string
	Rebalance  []string // sentences about the one that is under way
	Behind     []string // transactional ids that it waits behind

	Share *shareView // nil for a consumer group
}

func (p *groupPage) command() command { return odradek("group describe", p.ID) }

// Reader is the client that has a partition; nothing: nobody has.
func (p *groupPage) Reader(tp clientlib.TopicPartition) string {
	for _, m := range p.Members {
		if slices.Contains(m.Assignment, tp) {
			return m.ClientID + " " + m.Host
		}
	}
	return ""
}

func (s *session) describe(ctx context.Context, id string) (*clientlib.DescribedGroup, error) {
	if id == "" {
		return nil, wrong("no group specified: select one on the Groups page")
	}
	list, err := s.admin().DescribeGroups(ctx, id)
	if err != nil {
		return nil, err
	}
	return &list[0], nil
}

func (c *Console) group(w http.ResponseWriter, r *http.Request, s *session) error {
	ctx := r.Context()
	g, err := s.describe(ctx, r.URL.Query().Get("id"))
	if err != nil {
		return err
	}
	if g.Type == clientlib.ShareGroupType {
		return c.shareGroup(w, r, s, g)
	}
	page := &groupPage{DescribedGroup: *g, Rebalance: rebalance(g.Progress)}
	committed, err := s.admin().GroupOffsets(ctx, g.ID)
	if err != nil {
		return err
	}
	rows := map[clientlib.TopicPartition]lag.Partition{}
	for _, o := range committed {
		rows[o.TopicPartition] = lag.Partition{TopicPartition: o.TopicPartition, Offset: o.Offset, End: -1, Lag: -1, Seconds: -1}
	}
	for _, m := range g.Members { // they may read partitions in which nothing is committed yet
		for _, tp := range m.Assignment {
			if _, ok := rows[tp]; !ok {
				rows[tp] = lag.Partition{TopicPartition: tp, Offset: -1, End: -1, Lag: -1, Seconds: -1}
			}
		}
	}
	var parts []clientlib.TopicPartition
	for tp := range rows { // any order: sorted below
		parts = append(parts, tp)
	}
	ends, _ := s.admin().Impatient(measurePatience).Offsets(ctx, clientlib.OffsetLatest, false, parts...)
	for _, e := range ends {
		p := rows[e.TopicPartition]
		if p.End = e.Offset; p.Offset >= 0 {
			p.Lag = max(p.End-p.Offset, 0)
			page.Lag += p.Lag
		}
		rows[e.TopicPartition] = p
	}
	s.addFresh(ctx, page, rows)
	page.Behind = s.behind(ctx, rows)
	s.addSeconds(page, rows)
	s.readAges(ctx, rows)
	for _, p := range rows { // any order, likewise
		page.Partitions = append(page.Partitions, p)
		if !slices.Contains(page.Topics, p.Topic) {
			page.Topics = append(page.Topics, p.Topic)
		}
	}
	slices.Sort(page.Topics)
	slices.SortFunc(page.Partitions, func(a, b lag.Partition) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	page.Partitions, page.More = few(r, page.Partitions, func(a, b lag.Partition) int { return cmp.Compare(b.Lag, a.Lag) })
	return c.show(w, r, s, "group", "Group "+g.ID, page)
}

// addFresh counts what is in partitions that have members and no committed offset: a group that has
// read nothing yet is behind by all of it, unless it begins at the end.
func (s *session) addFresh(ctx context.Context, page *groupPage, rows map[clientlib.TopicPartition]lag.Partition) {
	var fresh []clientlib.TopicPartition
	for tp, p := range rows { // any order: they are asked for together
		if p.Offset < 0 && p.End >= 0 {
			fresh = append(fresh, tp)
		}
	}
	if len(fresh) == 0 {
		return
	}
	starts, _ := s.admin().Impatient(measurePatience).Offsets(ctx, clientlib.OffsetEarliest, false, fresh...)
	for _, o := range starts {
		p := rows[o.TopicPartition]
		p.Lag = max(p.End-o.Offset, 0)
		page.FreshLag += p.Lag
		page.Fresh++
		rows[o.TopicPartition] = p
	}
	page.Lag += page.FreshLag
}

// addSeconds takes from the last look at all groups for how long a group has been behind.
func (s *session) addSeconds(page *groupPage, rows map[clientlib.TopicPartition]lag.Partition) {
	lags, _ := s.knownLags()
	i := slices.IndexFunc(lags, func(g lag.Group) bool { return g.ID == page.ID })
	if i < 0 {
		return
	}
	page.Grows = lags[i].Grows
	for _, k := range lags[i].Partitions {
		if p, ok := rows[k.TopicPartition]; ok && p.Lag > 0 {
			p.Seconds, p.Longer = k.Seconds, k.Longer
			rows[k.TopicPartition] = p
		} else if ok && p.Lag == 0 {
			p.Seconds = 0
			rows[k.TopicPartition] = p
		}
	}
}

// agesMax is how many partitions are read for their page.
const agesMax = 20

// readAges reads the first record that a group has not read, where it has waited for longer than anybody looks: then its own time tells for how long.
func (s *session) readAges(ctx context.Context, rows map[clientlib.TopicPartition]lag.Partition) {
	ctx, cancel := context.WithTimeout(ctx, measurePatience/2)
	defer cancel()
	from, to := map[string]map[int32]int64{}, map[string]map[int32]int64{}
	asked := 0
	for tp, p := range rows { // any order: each by itself
		if p.Lag <= 0 || p.Offset < 0 || p.Seconds >= 0 && !p.Longer || asked == agesMax {
			continue
		}
		if from[tp.Topic] == nil {
			from[tp.Topic], to[tp.Topic] = map[int32]int64{}, map[int32]int64{}
		}
		from[tp.Topic][tp.Partition], to[tp.Topic][tp.Partition] = p.Offset, p.End
		asked++
	}
	if asked == 0 {
		return
	}
	k, err := s.reader(oneBatch, false)
	if err != nil {
		return
	}
	defer k.client.Close()
	for topic := range from { // any order, likewise
		_, _ = k.read(ctx, topic, from[topic], to[topic], func(r *clientlib.Consumed) verdict {
			tp := clientlib.TopicPartition{Topic: r.Topic, Partition: r.Partition}
			p := rows[tp]
			p.Seconds, p.Longer = max(time.Since(r.Timestamp).Seconds(), 0), false
			rows[tp] = p
			return stopPartition
		})
	}
}

func (c *Console) deleteGroup(w http.ResponseWriter, r *http.Request, s *session) error {
	id := r.FormValue("id")
	if typed := r.FormValue("typed"); id == "" || typed != id {
		return wrong("nothing was deleted: you typed %q, but the name is %q", typed, id)
	}
	if _, err := s.admin().DeleteGroups(r.Context(), id); err != nil {
		return err
	}
	return back(w, r, "/groups", "deleted")
}
