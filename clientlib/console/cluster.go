package console

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/health"
)

// brokerPatience is how long one broker may take to answer: a page does not wait for one that hangs.
const brokerPatience = 3 * time.Second

type brokerRow struct {
	clientlib.Registered
	Leads, Replicas, Behind int
	Dirs                    []clientlib.LogDir
	Quorum                  string // leader, voter, observer, or nothing
	Silent, Troubled        bool
	Cordoned                bool
}

// Ill reports whether something is wrong with a broker.
func (b *brokerRow) Ill() bool { return b.Fenced || b.Silent || b.Troubled }

// State is a broker's state in a word.
func (b *brokerRow) State() string {
	switch {
	case b.Fenced:
		return "offline (fenced)"
	case b.Silent:
		return "not responding"
	case b.Troubled:
		return "degraded"
	case b.Cordoned && b.Replicas == 0:
		return "drained"
	case b.Cordoned:
		return "cordoned"
	}
	return "online"
}

// Used is how much of a directory's disk is used, in hundredths; -1: nobody says.
func (brokerRow) Used(d clientlib.LogDir) int64 {
	if d.TotalBytes <= 0 || d.FreeBytes < 0 {
		return -1
	}
	return (d.TotalBytes - d.FreeBytes) * 100 / d.TotalBytes
}

// Fullest is the directory whose disk has least room; nil: nobody says.
func (b *brokerRow) Fullest() (out *clientlib.LogDir) {
	for i := range b.Dirs {
		if d := &b.Dirs[i]; b.Used(*d) >= 0 && (out == nil || b.Used(*d) > b.Used(*out)) {
			out = d
		}
	}
	return out
}

// state is what overview and cluster page have in common.
type state struct {
	*health.Report
	Rows     []brokerRow
	Internal int
}

// cluster looks at everything. The command odradek cluster health asks the same.
func (s *session) cluster(ctx context.Context) (*state, error) {
	l := health.Looker{Client: s.client, Patience: brokerPatience, Topics: s.allTopics, Hidden: s.user != ""}
	found, err := l.Look(ctx)
	if err != nil {
		return nil, err
	}
	s.troubles.Note(found)
	out := &state{Report: found}
	for _, b := range found.Brokers {
		row := brokerRow{Registered: b, Silent: found.Unresponsive(b.ID), Cordoned: found.Cordoned(b.ID)}
		for _, d := range found.Dirs {
			if d.Broker == b.ID {
				row.Dirs = append(row.Dirs, d)
			}
		}
		row.Troubled = slices.ContainsFunc(found.Troubles, func(t health.Trouble) bool {
			return t.Broker == b.ID && t.Urgency != health.Watch
		})
		out.Rows = append(out.Rows, row)
	}
	for i := range found.Topics {
		t := &found.Topics[i]
		if t.Internal {
			out.Internal++
		}
		for j := range t.Partitions {
			out.count(&t.Partitions[j])
		}
	}
	return out, nil
}

func (s *state) count(p *clientlib.Partition) {
	if p.Leader >= 0 {
		s.broker(p.Leader).Leads++
	}
	for _, r := range p.Replicas {
		b := s.broker(r)
		if b.Replicas++; !slices.Contains(p.ISR, r) && !slices.Contains(p.Adding, r) {
			b.Behind++
		}
	}
}

// Address is where programs reach the cluster.
func (s *state) Address() string {
	if len(s.Cluster.Brokers) == 0 {
		return "HOST:PORT"
	}
	return s.Cluster.Brokers[0].Address
}

func (s *state) broker(id int32) *brokerRow {
	if i := slices.IndexFunc(s.Rows, func(b brokerRow) bool { return b.ID == id }); i >= 0 {
		return &s.Rows[i]
	}
	return new(brokerRow) // nobody knows it
}

type clusterPage struct {
	*state
	Features clientlib.Features
	Broker   string // whose configuration is shown
	Configs  []clientlib.ConfigEntry
	Failed   string // why there are none
}

func (p *clusterPage) command() command {
	if p.Broker != "" {
		return odradek("config describe").with("--broker", p.Broker)
	}
	return odradek("cluster status")
}

func (c *Console) cluster(w http.ResponseWriter, r *http.Request, s *session) error {
	ctx, cancel := context.WithTimeout(r.Context(), brokerPatience)
	defer cancel()
	told := make(chan clientlib.Features, 1)
	go func() {
		features, _ := s.admin().Features(ctx) // before Kafka 2.7 there are none
		told <- features
	}()
	found, err := s.cluster(r.Context())
	if err != nil {
		return err
	}
	page := &clusterPage{state: found, Broker: r.URL.Query().Get("broker")}
	if q := found.Quorum; q != nil {
		for _, v := range q.Voters {
			found.broker(v.ID).Quorum = "voter"
		}
		for _, v := range q.Observers {
			found.broker(v.ID).Quorum = "observer"
		}
		found.broker(q.Leader).Quorum = "leader"
	}
	page.Features = <-told
	if page.Broker != "" {
		id, err := strconv.ParseInt(page.Broker, 10, 32)
		if err != nil || !slices.ContainsFunc(found.Rows, func(b brokerRow) bool { return int64(b.ID) == id }) {
			return wrong("broker %q does not exist", page.Broker)
		}
		ctx, cancel := context.WithTimeout(r.Context(), brokerPatience)
		defer cancel()
		if page.Configs, err = s.admin().Configs(ctx, clientlib.BrokerResource(int32(id))); err != nil {
			page.Failed = err.Error()
		}
		slices.SortStableFunc(page.Configs, func(a, b clientlib.ConfigEntry) int { return set(b) - set(a) })
	}
	return c.show(w, r, s, "cluster", "Cluster", page)
}
