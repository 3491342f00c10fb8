package health

import (
	"fmt"
	"time"
)

// stuckRebalance is the duration after which a rebalance is reported. A healthy one takes seconds.
const stuckRebalance = time.Minute

// groups reports groups that are stuck in a rebalance. That is only a notice, because it affects just the group's own
// consumers.
func (a *assessment) groups() {
	for i := range a.Groups {
		g := &a.Groups[i]
		p := g.Progress
		if p == nil || p.Until == 0 || p.Since < 0 || p.Now-p.Since < stuckRebalance.Milliseconds() {
			continue
		}
		text := fmt.Sprintf("group %s is stuck in a rebalance and is not consuming", g.ID)
		if len(p.Awaited) > 0 {
			if text += ": it is waiting for " + p.Awaited[0].Who.Name(); len(p.Awaited) > 1 {
				text += fmt.Sprintf(" and %d more", len(p.Awaited)-1)
			}
			text += " to " + p.Awaited[0].For.String()
		}
		a.add(Trouble{Urgency: Watch, Broker: -1, Key: "group " + g.ID, Text: text,
			Since: a.At.Add(-time.Duration(p.Now-p.Since) * time.Millisecond),
			Next:  "odradek group describe " + g.ID})
	}
}
