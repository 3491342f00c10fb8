package cli

import (
	"fmt"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/core/group/progress"
)

type groupRebalanceJSON struct {
	Count     int64              `json:"count"` // rebalances since this coordinator loaded the group
	Cause     string             `json:"cause"`
	At        int64              `json:"at"`     // all times are Unix milliseconds on the coordinator's clock
	Reason    string             `json:"reason"` // as given by the client
	By        *groupClientJSON   `json:"by"`     // null if no member caused it
	Since     int64              `json:"since"`  // when the group entered its state; -1 if unknown
	Until     *int64             `json:"until"`  // deadline of the current phase; null if not rebalancing
	Gathering bool               `json:"gathering"`
	Awaited   []groupAwaitedJSON `json:"awaited"`
}

type groupClientJSON struct {
	Member     string `json:"member"`
	InstanceID string `json:"instanceId"`
	ClientID   string `json:"clientId"`
	Host       string `json:"host"`
}

type groupAwaitedJSON struct {
	groupClientJSON
	To    string `json:"to"`
	Until int64  `json:"until"`
}

// groupRebalance returns nil if the coordinator reports no progress. Kafka never does, and Odradek does not for a group
// that never had members.
func groupRebalance(p *progress.Progress) *groupRebalanceJSON {
	if p == nil {
		return nil
	}
	out := &groupRebalanceJSON{Count: p.Rebalances, Cause: p.Cause.Kind.String(), At: p.Cause.At, Reason: p.Cause.Reason,
		Since: max(p.Since, -1), Gathering: p.Gathering, Awaited: []groupAwaitedJSON{}}
	if p.Cause.By != (progress.Client{}) {
		out.By = new(groupClientJSON(p.Cause.By))
	}
	if p.Until != 0 {
		out.Until = &p.Until
	}
	for _, w := range p.Awaited {
		out.Awaited = append(out.Awaited, groupAwaitedJSON{groupClientJSON(w.Who), w.For.String(), w.Until})
	}
	return out
}

// printRebalance explains a rebalance in progress. With always, it also explains the last completed one.
func (s *session) printRebalance(g *clientlib.DescribedGroup, always bool) {
	p := g.Progress
	if p == nil || !always && p.Until == 0 {
		return
	}
	format := formatMember
	if terminal(s.cmd.ErrOrStderr()) {
		format = formatMemberBriefly
	}
	if p.Until != 0 {
		state := "rebalancing"
		if p.Since >= 0 {
			state += " (started " + formatMillis(p.Now-p.Since) + " ago)"
		}
		switch {
		case p.Gathering:
			state += "; the group accepts new members for another " + formatMillis(p.Until-p.Now)
		case len(p.Awaited) > 0:
			state += fmt.Sprintf("; the coordinator is waiting for %d of the group's members", len(p.Awaited))
		}
		s.say("odradek: group %s is %s", g.ID, state)
		for _, w := range p.Awaited {
			s.say("odradek: group %s waits up to %s longer for %s to %s", g.ID, formatMillis(w.Until-p.Now),
				format(&w.Who),
				w.For)
		}
	}
	cause := p.Cause.Kind.String()
	if p.Cause.By != (progress.Client{}) {
		cause += ": " + format(&p.Cause.By)
	}
	if p.Cause.Reason != "" {
		cause += fmt.Sprintf("; the client gave this reason for the rebalance: %q", p.Cause.Reason)
	}
	if p.Rebalances == 0 {
		s.say("odradek: group %s has not rebalanced for %s: %s", g.ID, formatMillis(p.Now-p.Cause.At), cause)
		return
	}
	s.say("odradek: group %s started its last rebalance %s ago (the %s rebalance since this coordinator took over "+
		"the group): %s", g.ID,
		formatMillis(p.Now-p.Cause.At), ordinal(p.Rebalances), cause)
}

// formatMillis formats a duration in milliseconds for display.
func formatMillis(ms int64) string {
	return (time.Duration(max(ms, 0)) * time.Millisecond).Round(100 * time.Millisecond).String()
}

func formatMember(c *progress.Client) string {
	var about []string
	if c.InstanceID != "" {
		about = append(about, "instance "+c.InstanceID)
	}
	if c.ClientID != "" {
		about = append(about, "client "+c.ClientID)
	}
	if c.Host != "" {
		about = append(about, "at "+strings.TrimPrefix(c.Host, "/"))
	}
	return c.Member + " (" + strings.Join(about, ", ") + ")"
}

// formatMemberBriefly omits the generated member ID, which the table that follows shows.
func formatMemberBriefly(c *progress.Client) string {
	if c.Host == "" {
		return c.Name()
	}
	return c.Name() + " at " + strings.TrimPrefix(c.Host, "/")
}

func ordinal(n int64) string {
	end := "th"
	if n/10%10 != 1 {
		switch n % 10 {
		case 1:
			end = "st"
		case 2:
			end = "nd"
		case 3:
			end = "rd"
		}
	}
	return fmt.Sprint(n, end)
}
