package shrink

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"odradek/sim"
)

// leaderChange records that a partition's leader changed at a time. The broker ID "-1" means no leader.
type leaderChange struct {
	at       sim.Time
	from, to string
}

var leaderChanged = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(
		`(?m)^Note leader-changed topic="([^"]*)" partitions="([^"]*)" from="([^"]*)" to="([^"]*)"`)
})

// recordLeaderChanges extracts the leader-changed log events from the outputs of one step. Every node logs each change,
// and only the first report is kept.
func (t *Story) recordLeaderChanges(at sim.Time, effects string) {
	for _, m := range leaderChanged().FindAllStringSubmatch(effects, -1) {
		for number := range strings.SplitSeq(m[2], ",") {
			name := m[1] + "-" + number
			if list := t.leaders[name]; len(list) == 0 || list[len(list)-1].to != m[4] {
				if t.leaders == nil {
					t.leaders = map[string][]leaderChange{}
				}
				t.leaders[name] = append(list, leaderChange{at, m[3], m[4]})
			}
		}
	}
}

// leaderLane draws the diagram row that shows the leaders of the partition that the finding names.
func (t *Story) leaderLane(p *lanes) {
	p.title(t.Part + " leader")
	changes := slices.Clone(t.leaders[t.Part])
	changes = slices.Insert(changes, 0, leaderChange{0, "", changes[0].from})
	for i, c := range changes {
		end := t.Result.Virtual
		if i+1 < len(changes) {
			end = changes[i+1].at
		}
		class, name := "lead", "broker "+c.to
		if c.to == "-1" {
			class, name = "down", "no leader"
		}
		p.box(class, c.at, end, fmt.Sprintf("%s, from %s", name, Clock(c.at)))
		if x := p.x(c.at); p.x(end)-x > 14 && c.to != "-1" {
			fmt.Fprintf(&p.out, `<text class="num" x="%.1f" y="%d">%s</text>`, x+4, p.y+high/2+4, c.to)
		}
	}
	p.y += high
}
