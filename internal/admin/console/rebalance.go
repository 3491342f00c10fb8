package console

import (
	"fmt"
	"strings"

	"odradek/core/group/progress"
)

// awaitedMax is the maximum number of awaited members that a page names.
const awaitedMax = 5

// rebalance describes a rebalance in progress: which members it waits for, their deadlines, and its cause. It returns
// nil if the group is stable or its coordinator reports no progress.
func rebalance(p *progress.Progress) (out []string) {
	if p == nil || p.Until == 0 {
		return nil
	}
	state := "The group has been rebalancing"
	if p.Since >= 0 {
		state += " for " + formatMillis(p.Now-p.Since)
	}
	if p.Gathering {
		return append(out,
			fmt.Sprintf("%s. It accepts new members for another %s.", state, formatMillis(p.Until-p.Now)))
	}
	out = append(out, state+". Its members cannot consume until the rebalance completes.")
	for i, w := range p.Awaited {
		if i == awaitedMax {
			out = append(out, fmt.Sprintf("The group is waiting for %d more members.", len(p.Awaited)-i))
			break
		}
		out = append(out, fmt.Sprintf("The group is waiting for %s to %s (timeout in %s).", memberName(&w.Who), w.For,
			formatMillis(w.Until-p.Now)))
	}
	cause := "The rebalance started " + formatMillis(p.Now-p.Cause.At) + " ago: " + p.Cause.Kind.String()
	if p.Cause.By != (progress.Client{}) {
		cause += ", " + memberName(&p.Cause.By)
	}
	return append(out, cause+".")
}

func formatMillis(ms int64) string { return formatSeconds(float64(max(ms, 0)) / 1000) }

// memberName returns the name and host of a member.
func memberName(c *progress.Client) string {
	name := c.Name()
	if c.Host != "" {
		name += " (" + strings.TrimPrefix(c.Host, "/") + ")"
	}
	return name
}
