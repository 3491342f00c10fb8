// Package streamsview turns the description of a streams group into the CLI's JSON and tables.
package streamsview

import (
	"cmp"
	"slices"
	"strings"

	"odradek/clientlib"
)

// Status is a condition that a streams group reports to its members.
type Status struct {
	Name   string `json:"name"`
	Detail string `json:"detail"`
}

// Statuses returns the statuses of a streams group.
func Statuses(g *clientlib.DescribedGroup) (list []Status) {
	for _, s := range g.Statuses {
		list = append(list, Status(s))
	}
	return list
}

// Member holds the tasks of a member.
type Member struct {
	ProcessID     string   `json:"processId"`
	Endpoint      string   `json:"endpoint"` // empty: the instance serves no interactive queries
	Active        []string `json:"active"`
	Standby       []string `json:"standby"`
	TargetActive  []string `json:"targetActive"`
	TargetStandby []string `json:"targetStandby"`
}

// MemberOf converts a streams member for output. It returns nil if m is nil.
func MemberOf(m *clientlib.StreamsMember) *Member {
	if m == nil {
		return nil
	}
	return &Member{m.ProcessID, m.Endpoint, m.Active.Names(), m.Standby.Names(), m.TargetActive.Names(),
		m.TargetStandby.Names()}
}

// Only reports whether the list is not empty and contains only streams groups.
func Only(groups []clientlib.DescribedGroup) bool {
	other := func(g clientlib.DescribedGroup) bool { return g.Type != clientlib.StreamsGroupType }
	return len(groups) > 0 && !slices.ContainsFunc(groups, other)
}

// Table lists the members of streams groups with their tasks, and optionally with their targets.
func Table(groups []clientlib.DescribedGroup, targets bool) (headings []string, lines [][]string) {
	headings = []string{"GROUP", "MEMBER-ID", "PROCESS-ID", "HOST", "CLIENT-ID", "ACTIVE", "STANDBY"}
	if targets {
		headings = append(headings, "TARGET-ACTIVE", "TARGET-STANDBY")
	}
	for _, g := range groups {
		for _, m := range g.Members {
			t := m.Streams
			line := []string{g.ID, m.ID, cmp.Or(t.ProcessID, "-"), m.Host, m.ClientID}
			for _, tasks := range []clientlib.Tasks{t.Active, t.Standby, t.TargetActive, t.TargetStandby} {
				line = append(line, cmp.Or(strings.Join(tasks.Names(), ","), "-"))
			}
			lines = append(lines, line[:len(headings)])
		}
	}
	return headings, lines
}
