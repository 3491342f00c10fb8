// Package diagnosis decides how to recover a cluster. Diagnose is a pure function from facts to findings. Where the
// right action depends on something that only the operator knows, a finding has one option for each answer. See design
// record 103.
package diagnosis

import (
	"fmt"
	"slices"
	"strings"
)

// Report is the result of a diagnosis.
type Report struct {
	Examined []string  `json:"examined"`
	Findings []Finding `json:"findings"` // causes before their effects, and notices last
}

// Finding is one thing that has happened.
type Finding struct {
	Kind     string   `json:"kind"`
	Notice   bool     `json:"notice"` // the cluster works without any action
	Happened string   `json:"happened"`
	Safe     string   `json:"safe"`
	Options  []Option `json:"options"` // alternatives; those that lose nothing come first
	Manual   string   `json:"manual"`
}

// Option is one way to recover.
type Option struct {
	Name  string `json:"name"`
	When  string `json:"when,omitempty"`
	Loses string `json:"loses,omitempty"` // empty if the option gives up no data
	Steps []Step `json:"steps"`
}

// Problems counts the findings that are not notices.
func (r *Report) Problems() (n int) {
	for i := range r.Findings {
		if !r.Findings[i].Notice {
			n++
		}
	}
	return n
}

const (
	page           = "docs/operations/recovery.md"
	unforeseenKind = "unforeseen"
)

type diagnosis struct {
	*Facts
	problems, notices []Finding
}

// Diagnose returns the findings. If any state is unforeseen, no finding has an option that loses data.
func Diagnose(f *Facts) *Report {
	d, r := &diagnosis{Facts: f}, &Report{Examined: []string{}}
	for _, text := range f.Unreadable {
		d.unforeseen(text)
	}
	if f.Node != nil {
		r.Examined = append(r.Examined, "the files of "+nodeName(f.Node.ID))
		d.node()
	}
	if f.Cluster != nil {
		r.Examined = append(r.Examined, "cluster "+f.Cluster.ID)
		d.cluster()
	}
	if f.Backup != nil {
		r.Examined = append(r.Examined, "the backup")
		d.backup()
	}
	if f.Unreachable != "" {
		d.add("unreachable", "run-a-diagnosis", "no broker responds: "+f.Unreachable, "unknown",
			reconnect(), option("examine", "the nodes are down", d.examine(anyNode)))
	}
	r.Findings = append(append([]Finding{}, d.problems...), d.notices...)
	if d.has(unforeseenKind) {
		for i := range r.Findings {
			f := &r.Findings[i]
			f.Options = slices.DeleteFunc(f.Options, func(o Option) bool { return o.Loses != "" })
		}
	}
	return r
}

// add records a problem. section is an anchor of the recovery page.
func (d *diagnosis) add(kind, section, happened, safe string, options ...Option) {
	d.problems = append(d.problems, Finding{kind, false, happened, safe, options, page + "#" + section})
}

func (d *diagnosis) notice(kind, section, happened, safe string, options ...Option) {
	d.notices = append(d.notices, Finding{kind, true, happened, safe, options, page + "#" + section})
}

func (d *diagnosis) has(kind string) bool {
	return slices.ContainsFunc(d.problems, func(f Finding) bool { return f.Kind == kind })
}

func (d *diagnosis) unforeseen(happened string) {
	d.add(unforeseenKind, "unforeseen-states", "this command has no procedure for this state: "+happened,
		"unknown, so this report omits all options that lose data",
		option("preserve", "", manual("remove the cause if the message names one, and delete nothing"),
			manual("otherwise copy the log directories, and read the logs of the nodes")))
}

func option(name, when string, steps ...Step) Option {
	return Option{Name: name, When: when, Steps: steps}
}

func reconnect() Option {
	return option("connect", "the cluster runs", manual("correct --bootstrap and the security settings"))
}

func (o Option) losing(data string) Option {
	o.Loses = data
	return o
}

// abbreviate lists the first few names.
func abbreviate(names []string) string {
	const shown = 5
	if len(names) > shown {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return strings.Join(names, ", ")
}
