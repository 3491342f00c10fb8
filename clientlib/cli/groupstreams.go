package cli

import (
	"slices"
	"strings"

	"odradek/clientlib"
)

// streamsStatusJSON is a condition that a streams group reports to its members.
type streamsStatusJSON struct {
	Name   string `json:"name"`
	Detail string `json:"detail"`
}

// streamsMemberJSON holds the tasks of a member of a streams group.
type streamsMemberJSON struct {
	ProcessID     string   `json:"processId"`
	Endpoint      string   `json:"endpoint"` // empty: the instance serves no interactive queries
	Active        []string `json:"active"`
	Standby       []string `json:"standby"`
	TargetActive  []string `json:"targetActive"`
	TargetStandby []string `json:"targetStandby"`
}

func streamsMember(m *clientlib.StreamsMember) *streamsMemberJSON {
	if m == nil {
		return nil
	}
	return &streamsMemberJSON{m.ProcessID, m.Endpoint, m.Active.Names(), m.Standby.Names(), m.TargetActive.Names(),
		m.TargetStandby.Names()}
}

func onlyStreams(list []describedGroupJSON) bool {
	return len(list) > 0 &&
		!slices.ContainsFunc(list, func(g describedGroupJSON) bool { return g.Type != clientlib.StreamsGroupType })
}

func (s *session) sayStatuses(g *clientlib.DescribedGroup) {
	for _, status := range g.Statuses {
		s.say("odradek: group %s has the status %s: %s", g.ID, status.Name, status.Detail)
	}
}

// showTasks is the members view of streams groups. With verbose, it adds the targets.
func (s *session) showTasks(list []describedGroupJSON, verbose bool, err error) error {
	headings := []string{"GROUP", "MEMBER-ID", "PROCESS-ID", "HOST", "CLIENT-ID", "ACTIVE", "STANDBY", "TARGET-ACTIVE",
		"TARGET-STANDBY"}
	if !verbose {
		headings = headings[:len(headings)-2]
	}
	var lines [][]string
	for _, g := range list {
		for _, m := range g.Members {
			t := m.Streams
			line := []string{g.Group, m.Member, dash(t.ProcessID), m.Host, m.ClientID}
			for _, tasks := range [][]string{t.Active, t.Standby, t.TargetActive, t.TargetStandby} {
				line = append(line, dash(strings.Join(tasks, ",")))
			}
			lines = append(lines, line[:len(headings)])
		}
	}
	return s.show(list, headings, lines, err)
}
