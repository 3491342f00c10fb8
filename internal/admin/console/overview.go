package console

import (
	"context"
	"net/http"
	"time"

	"odradek/clientlib"
	"odradek/clientlib/lag"
)

type overviewPage struct {
	*state
	Behind   []lag.Group // the groups with the highest lag
	Counting bool
	Partly   bool     // the lag of some groups or partitions is unknown
	In       rate     // the write rate of all non-internal topics
	Start    []string // the commands of the Get started hint; empty once there are records
	Charts   []*chart
}

func (p *overviewPage) command() command { return odradek("cluster health") }

// alarms returns the number of problems. It appears in the page title, so that a background tab shows it.
func (p *overviewPage) alarms() int { return p.Count() }

// behindMax is the maximum number of groups on the overview.
const behindMax = 10

// startMax is the largest number of partitions for which the overview checks whether the cluster is empty.
const startMax = 50

// starterTopic returns a topic for the Get started hint, and whether it must be created. It returns "" if the cluster
// has records.
func (s *session) starterTopic(ctx context.Context, topics []clientlib.Topic) (name string, create bool) {
	var parts []clientlib.TopicPartition
	for i := range topics {
		if topics[i].Internal {
			continue
		}
		all := partitionsOf(&topics[i])
		// An offline partition may have records.
		if readable, _ := withLeader(&topics[i], all); len(readable) < len(all) {
			return "", false
		}
		if parts = append(parts, all...); len(parts) > startMax {
			return "", false
		}
	}
	if len(parts) == 0 {
		return "greetings", true
	}
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	list, err := s.admin().Impatient(measureTimeout).Offsets(ctx, clientlib.OffsetLatest, false, parts...)
	if err != nil {
		return "", false
	}
	for _, end := range list {
		if end.Offset > 0 {
			return "", false
		}
	}
	return parts[0].Topic, false
}

func (c *Console) overview(w http.ResponseWriter, r *http.Request, s *session) error {
	found, err := s.cluster(r.Context())
	if err != nil {
		return err
	}
	s.watch()
	var names []string
	for i := range found.Topics {
		if !found.Topics[i].Internal {
			names = append(names, found.Topics[i].Name)
		}
	}
	groups, at := s.knownLags()
	page := &overviewPage{state: found, Counting: at.IsZero(), In: s.rates.writeRate(names...)}
	if topic, create := s.starterTopic(r.Context(), found.Topics); topic != "" {
		to := c.target(s)
		if create {
			page.Start = []string{to.line(odradek("topic create", topic))}
		}
		page.Start = append(page.Start, "echo hello | "+to.line(odradek("produce", topic)),
			to.line(odradek("consume", topic)))
	}
	node, now := s.node, time.Now()
	if len(found.Dirs) == 0 { // brokers report log directories only to users who may describe the cluster
		node = nil
	}
	page.In.Drawn = "" // the throughput chart replaces the sparkline
	page.Charts = overviewCharts(s.rates.recentActivity(now), found.Rows, node, now)
	_, _, lagErr := s.lags.Last()
	page.Partly = lagErr != nil ||
		found.Offline() > 0 && (found.Leaderless || clientlib.GroupsTopic.CheckIn(found.Topics) != nil)
	for i := range groups {
		page.Partly = page.Partly || groups[i].Partly
	}
	for _, g := range lag.Busiest(groups) {
		if g.Lag > 0 && len(page.Behind) < behindMax {
			page.Behind = append(page.Behind, g)
		}
	}
	return c.show(w, r, s, "overview", "Overview", page)
}
