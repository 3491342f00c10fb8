package cli

import (
	"fmt"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/core/group/progress"
)

type groupRebalanceJSON struct {
	Count     int64              `json:"count"` // since this coordinator has had the group
	Cause     string             `json:"cause"`
	At        int64              `json:"at"`     // in Unix milliseconds by the coordinator's clock, as all times here
	Reason    string             `json:"reason"` // the client's own
	By        *groupClientJSON   `json:"by"`     // null: no member caused it
	Since     int64              `json:"since"`  // when the group got into its state; -1: unknown
	Until     *int64             `json:"until"`  // when the present phase ends at the latest; null: no rebalance is under way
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

// groupRebalance is nil where the coordinator does not tell: Kafka's does not, and ours has nothing
// to tell of a group that never had members.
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

// sayRebalance tells a person why a group is not at rest, or, if asked, why it was not the last time.
func (s *session) sayRebalance(g *clientlib.DescribedGroup, always bool) {
	p := g.Progress
	if p == nil || !always && p.Until == 0 {
		return
	}
	person := person
	if terminal(s.cmd.ErrOrStderr()) {
		person = personBriefly
	}
	if p.Until != 0 {
		state := "rebalancing"
		if p.Since >= 0 {
			state += " (started " + span(p.Now-p.Since) + " ago)"
		}
		switch {
		case p.Gathering:
			state += "; the group accepts new members for another " + span(p.Until-p.Now)
		case len(p.Awaited) > 0:
			state += fmt.Sprintf("; the coordinator is waiting for %d of the group's members", len(p.Awaited))
		}
		s.say("odradek: group %s is %s", g.ID, state)
		for _, w := range p.Awaited {
			s.say("odradek: group %s waits up to %s longer for %s to %s", g.ID, span(w.Until-p.Now),
				person(&w.Who),
				w.For)
		}
	}
	cause := p.Cause.Kind.String()
	if p.Cause.By != (progress.Client{}) {
		cause += ": " + person(&p.Cause.By)
	}
	if p.Cause.Reason != "" {
		cause += fmt.Sprintf("; the client gave this reason for the rebalance: %q", p.Cause.Reason)
	}
	if p.Rebalances == 0 {
		s.say("odradek: group %s has not rebalanced for %s: %s", g.ID, span(p.Now-p.Cause.At), cause)
		return
	}
	s.say("odradek: group %s started its last rebalance %s ago (the %s rebalance since this coordinator took over "+
		"the group): %s", g.ID,
		span(p.Now-p.Cause.At), ordinal(p.Rebalances), cause)
}

// span writes milliseconds for a person.
func span(ms int64) string {
	return (time.Duration(max(ms, 0)) * time.Millisecond).Round(100 * time.Millisecond).String()
}

func person(c *progress.Client) string {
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

// personBriefly leaves out the id that a coordinator has drawn: the table below has it.
func personBriefly(c *progress.Client) string {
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
