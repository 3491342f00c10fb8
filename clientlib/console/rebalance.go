package console

import (
	"fmt"
	"strings"

	"odradek/core/group/progress"
)

// awaitedMax is how many members that are waited for a page names.
const awaitedMax = 5

// rebalance says why a group is not at rest: for whom it waits, for how long at most, and what began
// it; nothing: it is at rest, or its coordinator does not tell.
func rebalance(p *progress.Progress) (out []string) {
	if p == nil || p.Until == 0 {
		return nil
	}
	state := "The group has been rebalancing"
	if p.Since >= 0 {
		state += " for " + span(p.Now-p.Since)
	}
	if p.Gathering {
		return append(out, fmt.Sprintf("%s. It accepts new members for another %s.", state, span(p.Until-p.Now)))
	}
	out = append(out, state+". Its members cannot consume until the rebalance completes.")
	for i, w := range p.Awaited {
		if i == awaitedMax {
			out = append(out, fmt.Sprintf("The group is waiting for %d more members.", len(p.Awaited)-i))
			break
		}
		out = append(out, fmt.Sprintf("The group is waiting for %s to %s (timeout in %s).", memberName(&w.Who), w.For,
			span(w.Until-p.Now)))
	}
	began := "The rebalance started " + span(p.Now-p.Cause.At) + " ago: " + p.Cause.Kind.String()
	if p.Cause.By != (progress.Client{}) {
		began += ", " + memberName(&p.Cause.By)
	}
	return append(out, began+".")
}

func span(ms int64) string { return wait(float64(max(ms, 0)) / 1000) }

// memberName names a member, and where it runs.
func memberName(c *progress.Client) string {
	name := c.Name()
	if c.Host != "" {
		name += " (" + strings.TrimPrefix(c.Host, "/") + ")"
	}
	return name
}
