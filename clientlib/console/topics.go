package console

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/clientlib"
	"odradek/clientlib/proto"
)

const (
	perPage = 100
	// topicsFresh is how old the list of topics may be: who pages through it, or types a search, does not have 10 000 topics asked for each time.
	topicsFresh = 3 * time.Second
)

// topicCache is the last list of topics.
type topicCache struct {
	mu   sync.Mutex
	list []clientlib.Topic
	at   time.Time
}

func (s *session) allTopics(ctx context.Context) ([]clientlib.Topic, error) {
	c := &s.topics
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.at) < topicsFresh {
		return c.list, nil
	}
	list, err := s.admin().TopicsMoving(ctx)
	if err != nil && len(list) == 0 {
		return nil, err
	}
	c.list, c.at = list, time.Now()
	return list, nil
}

// changed has the next page ask anew.
func (s *session) changed() {
	s.topics.mu.Lock()
	defer s.topics.mu.Unlock()
	s.topics.at = time.Time{}
}

// paging is which part of a list a page shows.
type paging struct {
	query    url.Values
	Page, Of int // from 1 on
	Total    int
}

// cut returns the part of a list that a page shows.
func cut[T any](r *http.Request, list []T) ([]T, paging) {
	p := paging{query: r.URL.Query(), Total: len(list), Of: max((len(list)+perPage-1)/perPage, 1)}
	n, _ := strconv.Atoi(p.query.Get("page"))
	p.Page = min(max(n, 1), p.Of)
	return list[(p.Page-1)*perPage : min(p.Page*perPage, len(list))], p
}

// fewMax is how many partitions a page shows at first.
const fewMax = 20

// few returns the partitions that a page shows at first: of many those that want attention most.
// more is how many there are; 0: all are shown.
func few[T any](r *http.Request, list []T, worse func(a, b T) int) (shown []T, more int) {
	if len(list) <= fewMax || r.URL.Query().Has("all") {
		return list, 0
	}
	sorted := slices.Clone(list)
	slices.SortStableFunc(sorted, worse)
	return sorted[:fewMax], len(list)
}

// To is the address of another page of the list.
func (p paging) To(page int) string {
	q := url.Values{}
	for key, values := range p.query { // any order: Encode sorts
		q[key] = values
	}
	q.Set("page", strconv.Itoa(page))
	return "?" + q.Encode()
}

// By is the address of the list in another order.
func (p paging) By(order string) string {
	q := url.Values{}
	for key, values := range p.query { // any order: Encode sorts
		q[key] = values
	}
	q.Del("page")
	q.Set("sort", order)
	return "?" + q.Encode()
}

type topicRow struct {
	Name       string
	Internal   bool
	Partitions int
	Replicas   int
	Leaderless int
	Behind     int // partitions that lack replicas in sync
	Bytes      int64
	Sized      int   // partitions whose leader has said how large they are
	Records    int64 // offsets between the ends; -1: nobody could say
	In         rate
	Out        float64 // records a second that groups read; -1: not known
	Lag        int64   // of all groups that read it; -1: none is known
	Remote     int64   // bytes of tiered partitions in the object store

	tiered []clientlib.TierPartition
}

type topicsPage struct {
	Search, Sort string
	Internal     bool
	Hidden       int
	Rows         []topicRow
	paging

	NewPartitions, NewReplicas string // that a new topic gets if nobody says; nothing: that is not known
}

func (p *topicsPage) command() command { return odradek("topic list") }

func rowOf(t *clientlib.Topic) topicRow {
	row := topicRow{Name: t.Name, Internal: t.Internal, Partitions: len(t.Partitions), Records: -1, Lag: -1}
	for i := range t.Partitions {
		p := &t.Partitions[i]
		row.Replicas = max(row.Replicas, len(p.Replicas)-len(p.Adding))
		if p.Leader < 0 {
			row.Leaderless++
		} else if !p.Healthy() {
			row.Behind++
		}
	}
	return row
}

func (c *Console) topics(w http.ResponseWriter, r *http.Request, s *session) error {
	all, err := s.allTopics(r.Context())
	if err != nil {
		return err
	}
	q := r.URL.Query()
	page := &topicsPage{Search: strings.TrimSpace(q.Get("q")), Sort: q.Get("sort"), Internal: q.Has("internal")}
	var rows []topicRow
	for i := range all {
		t := &all[i]
		if t.Internal && !page.Internal {
			page.Hidden++
			continue
		}
		if strings.Contains(strings.ToLower(t.Name), strings.ToLower(page.Search)) {
			rows = append(rows, rowOf(t))
		}
	}
	s.addTraffic(rows)
	if page.Sort == "size" {
		s.measure(r.Context(), rows, all)
	}
	slices.SortFunc(rows, func(a, b topicRow) int {
		switch page.Sort {
		case "size":
			return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name))
		case "in":
			return cmp.Or(cmp.Compare(b.In.PerSecond, a.In.PerSecond), cmp.Compare(a.Name, b.Name))
		case "lag":
			return cmp.Or(cmp.Compare(b.Lag, a.Lag), cmp.Compare(a.Name, b.Name))
		case "partitions":
			return cmp.Or(cmp.Compare(b.Partitions, a.Partitions), cmp.Compare(a.Name, b.Name))
		case "trouble":
			return cmp.Or(cmp.Compare(b.Leaderless, a.Leaderless), cmp.Compare(b.Behind, a.Behind), cmp.Compare(a.Name, b.Name))
		}
		return cmp.Compare(a.Name, b.Name)
	})
	page.Rows, page.paging = cut(r, rows)
	if page.Sort != "size" {
		s.measure(r.Context(), page.Rows, all)
	}
	page.NewPartitions, page.NewReplicas = s.defaults(r.Context())
	return c.show(w, r, s, "topics", "Topics", page)
}

// defaults are how many partitions and replicas a new topic gets if nobody says. Who may not see the
// brokers' configurations is not told.
func (s *session) defaults(ctx context.Context) (partitions, replicas string) {
	const ofPartitions, ofReplicas = "num.partitions", "default.replication.factor"
	found := s.ofBrokers(ctx, ofPartitions, ofReplicas)
	return found[ofPartitions], found[ofReplicas]
}

// ofBrokers are values of the brokers' configuration, as the first one has it.
func (s *session) ofBrokers(ctx context.Context, keys ...string) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, measurePatience)
	defer cancel()
	cluster, err := s.admin().Cluster(ctx)
	if err != nil || len(cluster.Brokers) == 0 {
		return nil
	}
	out := map[string]string{}
	configs, _ := s.admin().Configs(ctx, clientlib.BrokerResource(cluster.Brokers[0].ID), keys...)
	for _, e := range configs {
		if e.Value != nil {
			out[e.Name] = *e.Value
		}
	}
	return out
}

// addTraffic adds how many records come in, and how far groups are behind, as far as it is known.
func (s *session) addTraffic(rows []topicRow) {
	s.watch()
	lags, _ := s.knownLags()
	behind := map[string]int64{}
	for i := range lags {
		for _, p := range lags[i].Partitions {
			behind[p.Topic] += max(p.Lag, 0)
		}
	}
	for i := range rows {
		rows[i].In, rows[i].Out = s.rates.of(rows[i].Name), s.rates.out(rows[i].Name)
		if n, known := behind[rows[i].Name]; known {
			rows[i].Lag = n
		}
	}
}

// Size is how large one copy of the topic is, as far as leaders have said it.
func (t *topicRow) Size() string {
	switch t.Sized {
	case t.Partitions:
		return size(t.Bytes)
	case 0:
		return "–"
	}
	return "over " + size(t.Bytes)
}

// measurePatience bounds how long a list waits for sizes: they come from every broker.
const measurePatience = time.Second

// measure adds how large the topics of a page are: one copy of each partition, its leader's. What
// cannot be found out in time stays away.
func (s *session) measure(ctx context.Context, rows []topicRow, all []clientlib.Topic) {
	ctx, cancel := context.WithTimeout(ctx, measurePatience)
	defer cancel()
	if len(rows) == 0 {
		return
	}
	at := map[string]*topicRow{}
	for i := range rows {
		at[rows[i].Name] = &rows[i]
	}
	req := kmsg.NewPtrDescribeLogDirsRequest()
	brokers := map[int32]bool{}
	leaders := map[clientlib.TopicPartition]int32{}
	for i := range all {
		t := &all[i]
		if at[t.Name] == nil {
			continue
		}
		asked := kmsg.NewDescribeLogDirsRequestTopic()
		asked.Topic = t.Name
		for j := range t.Partitions {
			asked.Partitions = append(asked.Partitions, t.Partitions[j].Partition)
			brokers[t.Partitions[j].Leader] = true
			leaders[clientlib.TopicPartition{Topic: t.Name, Partition: t.Partitions[j].Partition}] = t.Partitions[j].Leader
		}
		req.Topics = append(req.Topics, asked)
	}
	var mu sync.Mutex
	var asking sync.WaitGroup
	asking.Go(func() { s.measureRemote(ctx, at) })
	for id := range brokers { // any order: all are asked
		if id < 0 {
			continue
		}
		asking.Go(func() {
			own := *req // its version is set when it is sent
			resp, err := s.client.Do(ctx, clientlib.Operation{Request: &own, Target: proto.Broker(id)})
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			for _, d := range resp.(*kmsg.DescribeLogDirsResponse).Dirs {
				for _, t := range d.Topics {
					for _, p := range t.Partitions {
						tp := clientlib.TopicPartition{Topic: t.Topic, Partition: p.Partition}
						if row := at[t.Topic]; row != nil && leaders[tp] == id {
							row.Bytes, row.Sized = row.Bytes+p.Size, row.Sized+1
						}
					}
				}
			}
		})
	}
	asking.Wait()
}

// find answers the search that every page has: with the one thing that is meant, or with a list.
func (c *Console) find(w http.ResponseWriter, r *http.Request, s *session) error {
	found := &foundPage{Search: strings.TrimSpace(r.URL.Query().Get("q"))}
	meant := strings.ToLower(found.Search)
	all, err := s.allTopics(r.Context())
	if err != nil {
		return err
	}
	add := func(kind, name, link string) {
		if strings.ToLower(name) == meant && found.Exact == "" {
			found.Exact = link
		}
		if found.Total++; len(found.List) < perPage {
			found.List = append(found.List, foundThing{kind, name, link})
		}
	}
	for i := range all {
		if name := all[i].Name; strings.Contains(strings.ToLower(name), meant) {
			add("topic", name, "/topic?name="+url.QueryEscape(name))
		}
	}
	groups, _, _ := s.allGroups(r.Context()) // who may not see them finds the rest
	for _, g := range groups {
		if strings.Contains(strings.ToLower(g.ID), meant) {
			add("group", g.ID, "/group?id="+url.QueryEscape(g.ID))
		}
	}
	transactions, _, _ := s.allTransactions(r.Context()) // likewise
	for _, t := range transactions {
		if strings.Contains(strings.ToLower(t.ID), meant) {
			add("transaction", t.ID, "/transactions?q="+url.QueryEscape(t.ID))
		}
	}
	cluster, err := s.admin().Cluster(r.Context())
	if err != nil {
		return err
	}
	for _, b := range cluster.Brokers {
		if id := strconv.Itoa(int(b.ID)); id == meant || strings.Contains(strings.ToLower(b.Address), meant) {
			add("broker", id+" "+b.Address, "/cluster?broker="+id)
		}
	}
	if len(cluster.Brokers) > 0 && found.Search != "" {
		configs, _ := s.admin().Configs(r.Context(), clientlib.BrokerResource(cluster.Brokers[0].ID)) // who may not see them finds the rest
		for _, e := range configs {
			if strings.Contains(e.Name, meant) {
				add("configuration", e.Name, "/cluster?broker="+strconv.Itoa(int(cluster.Brokers[0].ID))+"#"+url.PathEscape(e.Name))
			}
		}
	}
	if len(found.List) == 1 {
		found.Exact = found.List[0].Link
	}
	if found.Exact != "" {
		http.Redirect(w, r, found.Exact, http.StatusSeeOther)
		return nil
	}
	return c.show(w, r, s, "find", "Search", found)
}

type foundThing struct{ Kind, Name, Link string }

type foundPage struct {
	Search, Exact string
	Total         int
	List          []foundThing
}
