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

// brokerTimeout limits the wait for one broker, so that a hung broker does not block a page.
const brokerTimeout = 3 * time.Second

type brokerRow struct {
	clientlib.Registered
	Leads, Replicas, Behind int
	Dirs                    []clientlib.LogDir
	Quorum                  string // leader, voter, observer, or empty
	Silent, Troubled        bool
	Cordoned                bool
}

// Ill reports whether the broker is offline or has a problem.
func (b *brokerRow) Ill() bool { return b.Fenced || b.Silent || b.Troubled }

// State returns the broker's state for display.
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

// Used returns the disk usage of a log directory in percent, or -1 if it is unknown.
func (brokerRow) Used(d clientlib.LogDir) int64 {
	if d.TotalBytes <= 0 || d.FreeBytes < 0 {
		return -1
	}
	return (d.TotalBytes - d.FreeBytes) * 100 / d.TotalBytes
}

// Fullest returns the log directory with the highest disk usage, or nil if none is known.
func (b *brokerRow) Fullest() (out *clientlib.LogDir) {
	for i := range b.Dirs {
		if d := &b.Dirs[i]; b.Used(*d) >= 0 && (out == nil || b.Used(*d) > b.Used(*out)) {
			out = d
		}
	}
	return out
}

// state is the data shared by the overview and cluster pages.
type state struct {
	*health.Report
	Rows     []brokerRow
	Internal int
}

// cluster collects the state of the cluster with the same checks as odradek cluster health.
func (s *session) cluster(ctx context.Context) (*state, error) {
	l := health.Checker{Client: s.client, Patience: brokerTimeout, Topics: s.allTopics, Hidden: s.user != ""}
	report, err := l.Check(ctx)
	if err != nil {
		return nil, err
	}
	s.troubles.Note(report)
	out := &state{Report: report}
	for _, b := range report.Brokers {
		row := brokerRow{Registered: b, Silent: report.Unresponsive(b.ID), Cordoned: report.Cordoned(b.ID)}
		for _, d := range report.Dirs {
			if d.Broker == b.ID {
				row.Dirs = append(row.Dirs, d)
			}
		}
		row.Troubled = slices.ContainsFunc(report.Troubles, func(t health.Trouble) bool {
			return t.Broker == b.ID && t.Urgency != health.Watch
		})
		out.Rows = append(out.Rows, row)
	}
	for i := range report.Topics {
		t := &report.Topics[i]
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

// Address returns a bootstrap address for example commands.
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
	return new(brokerRow) // a placeholder for an unregistered broker
}

type clusterPage struct {
	*state
	Features clientlib.Features
	Broker   string // the broker whose configuration is shown
	Configs  []clientlib.ConfigEntry
	Failed   string // the error from reading that configuration
}

func (p *clusterPage) command() command {
	if p.Broker != "" {
		return odradek("config describe").with("--broker", p.Broker)
	}
	return odradek("cluster status")
}

func (c *Console) cluster(w http.ResponseWriter, r *http.Request, s *session) error {
	ctx, cancel := s.admin().WithTimeout(r.Context(), brokerTimeout)
	defer cancel()
	featuresCh := make(chan clientlib.Features, 1)
	go func() {
		features, _ := s.admin().Features(ctx) // unsupported before Kafka 2.7
		featuresCh <- features
	}()
	report, err := s.cluster(r.Context())
	if err != nil {
		return err
	}
	page := &clusterPage{state: report, Broker: r.URL.Query().Get("broker")}
	if q := report.Quorum; q != nil {
		for _, v := range q.Voters {
			report.broker(v.ID).Quorum = "voter"
		}
		for _, v := range q.Observers {
			report.broker(v.ID).Quorum = "observer"
		}
		report.broker(q.Leader).Quorum = "leader"
	}
	page.Features = <-featuresCh
	if page.Broker != "" {
		id, err := strconv.ParseInt(page.Broker, 10, 32)
		if err != nil || !slices.ContainsFunc(report.Rows, func(b brokerRow) bool { return int64(b.ID) == id }) {
			return badRequest("broker %q does not exist", page.Broker)
		}
		ctx, cancel := s.admin().WithTimeout(r.Context(), brokerTimeout)
		defer cancel()
		if page.Configs, err = s.admin().Configs(ctx, clientlib.BrokerResource(int32(id))); err != nil {
			page.Failed = err.Error()
		}
		slices.SortStableFunc(page.Configs,
			func(a, b clientlib.ConfigEntry) int { return configRank(b) - configRank(a) })
	}
	return c.show(w, r, s, "cluster", "Cluster", page)
}
