package timeline

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"sync"
	"time"

	"odradek/core/record"
)

//go:embed page.html
var pageText string

var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{"clock": Clock}).Parse(pageText))
})

// These limit the size of a page.
const (
	maxRows         = 2000
	maxExplanations = 6
)

type page struct {
	Title   string
	Day     string
	Summary []string
	Answers []Chain
	More    int // number of omitted explanations
	Lanes   []string
	Rows    []row
	Dropped int
}

// row is an event in its node's column, or an arrow across columns.
type row struct {
	At       time.Time
	Column   int // grid column; the first holds the times
	Columns  int
	Class    string
	H        *Happening
	Causes   Chain
	From, To string // set for an arrow
	What     string
}

func classOf(h *Happening) string {
	switch h.Kind {
	case Ended, StoodStill, DiskFull, DiskFailed, DiskSlow, Lost, Unanswered, CannotCopy, Fenced:
		return "trouble"
	case Refused, Missing, Slow, Rejected, Rebalances, Removed, JoinWaits:
		return "seen"
	case Leads, OutOfSync, InSync, Controls, Cut:
		return "change"
	}
	return "plain"
}

// nodeColumns returns the nodes that have a recording or that an event mentions.
func (s *Story) nodeColumns() (ids []record.NodeID) {
	for _, n := range s.Nodes {
		ids = append(ids, n.ID)
	}
	for _, h := range s.Happenings {
		if h.Other >= 0 && !slices.Contains(ids, h.Other) {
			ids = append(ids, h.Other)
		}
	}
	slices.Sort(ids)
	return ids
}

// Page writes the timeline as a self-contained HTML file.
func (s *Story) Page(w io.Writer, f Filter, q Question) error {
	from, _ := s.Span()
	p := page{Title: "Incident timeline", Day: from.Format(dayLayout), Summary: s.Summary()}
	for _, chain := range s.Answer(q) {
		if f.within(chain[0].At, chain[0].Until) {
			p.Answers = append(p.Answers, chain)
		}
	}
	p.Answers, p.More = p.Answers[:min(len(p.Answers), maxExplanations)], max(len(p.Answers)-maxExplanations, 0)
	nodes := s.nodeColumns()
	for _, id := range nodes {
		name := fmt.Sprint("node ", id)
		if s.NodeOf(id) == nil {
			name += " (no recording)"
		}
		p.Lanes = append(p.Lanes, name)
	}
	column := func(id record.NodeID) int { return slices.Index(nodes, id) + 2 }
	for _, h := range s.Happenings {
		if f.Matches(h) {
			p.Rows = append(p.Rows, row{At: h.At, Column: column(h.Node), Columns: 1, Class: classOf(h), H: h})
		}
	}
	for _, a := range s.Arrows {
		if f.Subject == "" && f.within(a.At, a.At) {
			left, right := min(column(a.From), column(a.To)), max(column(a.From), column(a.To))
			p.Rows = append(p.Rows, row{At: a.At, Column: left, Columns: right - left + 1, What: a.What,
				Class: map[bool]string{true: "right", false: "left"}[a.From < a.To],
				From:  fmt.Sprint("node ", a.From), To: fmt.Sprint("node ", a.To)})
		}
	}
	slices.SortStableFunc(p.Rows, func(a, b row) int { return a.At.Compare(b.At) })
	p.Dropped = max(len(p.Rows)-maxRows, 0)
	p.Rows = p.Rows[p.Dropped:]
	for i := range p.Rows {
		if r := &p.Rows[i]; r.H != nil {
			r.Causes = s.Why(r.H)[1:]
		}
	}
	return pageTemplate().Execute(w, p)
}
