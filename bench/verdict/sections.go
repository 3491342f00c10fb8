package verdict

import (
	"slices"
	"strconv"
	"strings"

	"odradek/bench/comparison"
)

// section is a part of the page: an aim, or cells of which nothing is asked.
type section struct {
	key   string // in the names of files: the aim's number, or a word
	title string
	about string
	rows  []Row
}

// further are the sections behind those of the aims, by the beginning of their cells' names.
var further = []section{
	{key: "cloud", title: "Cloud disk", about: "Both brokers store their data on an emulated cloud volume. One " +
		"producer sends 1 KB records: Java with batches of 16 KB (small) or 96 KB (medium), librdkafka with batches " +
		"of up to 1 MB (large), or Java at 20 000 records per second."},
	{key: "checkpoints", title: "Checkpoints", about: "Producers send 2 000 records per second to 1 000 partitions, " +
		"which the broker checkpoints every five seconds. Kafka does not sync its partitions for a checkpoint, so it " +
		"is not measured."},
	{key: "pinned", title: "Pinned CPUs", about: "These benchmark cases repeat earlier cases with the brokers " +
		"pinned to one CPU and the load generator pinned to the other CPU."},
	{key: "shape", title: "Demanding workloads", about: "These benchmark cases measure three workloads: many " +
		"producers with keyed records, a topic at its retention limit, and producers that run while consumers read " +
		"a backlog."},
	{key: "tool", title: "Third-party load tools", about: "These benchmark cases use the performance tools of Kafka " +
		"and librdkafka. The producer of librdkafka's tool does not use the defaults: it sets batch.size=16384 and " +
		"enables idempotence."},
}

// sections are all that have an answer.
func (c *Comparison) sections() (out []section) {
	all := make([]section, len(comparison.Aims))
	for i, a := range comparison.Aims {
		all[i] = section{key: strconv.Itoa(i + 1), title: strconv.Itoa(i+1) + ". " + a.Title, about: a.About}
	}
	all = append(all, slices.Clone(further)...)
	for _, r := range c.Rows {
		if i := c.sectionOf(&r); i >= 0 {
			all[i].rows = append(all[i].rows, r)
		}
	}
	return slices.DeleteFunc(all, func(s section) bool { return len(s.rows) == 0 })
}

// sectionOf is the section of an answer. What is only told stands with the aim that asks about the same figure of the cell, or else with the last that the cell belongs to.
func (c *Comparison) sectionOf(r *Row) int {
	kind, _, _ := strings.Cut(r.Cell, "/")
	if i := slices.IndexFunc(further, func(s section) bool { return s.key == kind }); i >= 0 {
		return len(comparison.Aims) + i
	}
	if r.Aim != 0 {
		return r.Aim - 1
	}
	metric := strings.Replace(r.Metric, "on_disk_rate", "records_rate", 1)
	last := -1
	for _, cell := range c.cells {
		for _, q := range cell.Questions {
			switch {
			case cell.Name != r.Cell || q.Aim == 0:
			case strings.HasPrefix(metric, q.Metric):
				return q.Aim - 1
			default:
				last = q.Aim - 1
			}
		}
	}
	return last
}

// Missed are those of ours that are to be profiled: of an aim that is not met, or that has no figure to be held against.
func (c *Comparison) Missed() (out []comparison.Suspect) {
	for _, r := range c.Rows {
		s := comparison.Suspect{Cell: r.Cell, Entrant: r.Ours}
		if r.Aim != 0 && r.OurValue.Runs > 0 && (r.unavailable || r.Met != nil && !*r.Met) && !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}
