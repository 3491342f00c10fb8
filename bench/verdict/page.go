package verdict

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"odradek/bench/cell"
	"odradek/bench/comparison"
	"odradek/bench/measure"
	"odradek/bench/report"
	"odradek/bench/target"
	"odradek/internal/base/input/textfile"
)

// Sources are what a page is made from besides the runs; each may be missing.
type Sources struct {
	Limits    string // directory of prose: KEY.md of each section, written by hand and never by this program
	Profiles  string // directory that comparison.Profile filled
	JetStream string // table that bench/jetstream wrote
	Pictures  string // what stands before the names of pictures in the page
	// Summary selects the short form for the manual: no profiles or steal times, and one row for each measurement.
	Summary bool
}

// Markdown writes the page.
func (c *Comparison) Markdown(w io.Writer) error {
	var b strings.Builder
	c.summary(&b)
	c.head(&b)
	var missing error
	for _, s := range c.sections() {
		fmt.Fprintf(&b, "\n### %s\n\n%s\n\n", s.title, s.about)
		switch rows := summaryRows(s.rows); {
		case s.key == "8":
			c.grid(&b)
		case !c.From.Summary, !slices.ContainsFunc(s.rows, func(r Row) bool { return r.against }):
			c.table(&b, s.rows)
		case len(rows) > 0:
			c.table(&b, rows)
		}
		if b.WriteString(c.measured(s.rows)); !c.From.Summary {
			b.WriteString(c.stolen(s.rows))
		}
		for _, p := range c.pictures(s) {
			fmt.Fprintf(&b, "\n![%s](%s%s.svg)\n", p.title, c.From.Pictures, p.name)
		}
		missing = errors.Join(missing, c.profiles(&b, s.rows), include(&b, c.From.Limits, s.key+".md"))
	}
	if c.From.JetStream != "" {
		missing = errors.Join(missing, include(&b, filepath.Dir(c.From.JetStream), filepath.Base(c.From.JetStream)))
	}
	_, err := io.WriteString(w, b.String())
	return errors.Join(missing, err)
}

// head describes what ran where.
func (c *Comparison) head(b *strings.Builder) {
	kernel, _, _ := strings.Cut(c.Machine.Kernel, "-") // what is behind it is its builder's
	fmt.Fprintf(b, "\n### Test setup\n\nThis report compares Odradek %s with Apache Kafka %s on %d CPUs (`%s`) with "+
		"%s of memory, Linux %s, %s and %s. The first %v of each run were not measured. The machine "+
		"measured fdatasync p50 %v and p99 %v, sequential writes at %.0f MB/s, and loopback at %.0f MB/s.",
		c.Machine.Version(), c.Plan.Kafka, c.Machine.CPUs, c.Machine.CPU, c.Machine.MemoryGB, kernel,
		c.Machine.FileSystem, c.Machine.Go, c.Plan.Warmup,
		c.Device.FsyncP50.Round(time.Microsecond), c.Device.FsyncP99.Round(time.Microsecond), c.Device.WriteMBs, c.Device.LoopMBs)
	fmt.Fprintf(b, "\n\nKafka's JVM options were `%s`. Both brokers used `%s`. Kafka also used `%s`, because it "+
		"otherwise keeps deleted topics on disk for a minute.\n\n",
		c.Plan.JVM, strings.Join(c.Settings[:len(c.Settings)-1], " "), c.Settings[len(c.Settings)-1])
	c.equipment(b)
	fmt.Fprintf(b, "`%s`\n", c.Command)
	if why := c.unable(); len(why) > 0 {
		fmt.Fprintf(b, "\nNot run: %s.\n", strings.Join(why, ", "))
	}
	c.warmups(b)
	legend(b)
}

// measured says how often and how long, cell by cell where they differ.
func (c *Comparison) measured(rows []Row) string {
	var kinds []string
	cells := map[string][]string{}
	for _, cell := range c.cells {
		i := slices.IndexFunc(rows, func(r Row) bool { return r.Cell == cell.Name })
		if i < 0 {
			continue
		}
		rounds := 0
		for _, r := range c.Runs {
			if r.Cell == cell.Name && !r.Failed() {
				rounds = max(rounds, r.Round+1)
			}
		}
		if rounds == 0 {
			continue
		}
		kind := fmt.Sprintf("%d rounds", rounds)
		if rounds == 1 {
			kind = "1 round"
		}
		if l := c.Plan.LengthOf(cell); cell.Length > 0 {
			kind += fmt.Sprintf(" of %v", l)
		}
		kind += c.fewerRounds(cell, rounds)
		if !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
		cells[kind] = append(cells[kind], c.caseName(cell.Name))
	}
	var out []string
	for _, k := range kinds {
		if len(kinds) == 1 {
			return "\nRuns of each product: " + k + ".\n"
		}
		out = append(out, "\n- "+strings.Join(cells[k], "; ")+": "+k+".")
	}
	if len(out) == 0 {
		return ""
	}
	return "\nRuns of each product:\n" + strings.Join(out, "") + "\n"
}

// fewerRounds names the entrants that ran a cell less often than the others.
func (c *Comparison) fewerRounds(cell *comparison.Cell, most int) string {
	var notes []string
	for _, e := range cell.Entrants {
		if found, _ := values(cell.Name, cell.Questions[0].Metric, e, c.Runs); len(found) > 0 && len(found) < most {
			notes = append(notes, fmt.Sprintf("%d for %s", len(found), reportName(e.String())))
		}
	}
	if len(notes) == 0 {
		return ""
	}
	return " (" + strings.Join(notes, ", ") + ")"
}

// equipment describes Kafka's shared JVM, the third-party producers and the emulated disk.
func (c *Comparison) equipment(b *strings.Builder) {
	var clients []string
	var disk string
	for _, r := range c.Runs {
		if r.Client != "" && !slices.Contains(clients, r.Client) {
			clients = append(clients, r.Client)
		}
		if r.Cloud != nil {
			disk = fmt.Sprintf(" The emulated cloud disk measured %v.", r.Cloud)
		}
	}
	fmt.Fprintf(b, "Except in section 6, all Kafka brokers ran in one JVM with `%s`.", target.KafkaHostHeap)
	if len(clients) > 0 {
		b.WriteString(" The clients were " + strings.Join(clients, ", ") + ".")
	}
	b.WriteString(disk + "\n\n")
}

// stolenLeast is how many per cent of the processors' time must be gone for the page to say so.
const stolenLeast = 2

// stolen names the runs in which the host kept processors from the machine: their figures say what it was given, too.
func (c *Comparison) stolen(rows []Row) string {
	var out []string
	for _, cell := range c.cells {
		if !slices.ContainsFunc(rows, func(r Row) bool { return r.Cell == cell.Name }) {
			continue
		}
		for _, e := range cell.Entrants {
			var all []float64
			for i := range c.Runs {
				if r := &c.Runs[i]; r.Cell == cell.Name && r.Entrant == e.String() && !r.Failed() {
					all = append(all, r.Values["stolen"])
				}
			}
			if len(all) > 0 && measure.Bootstrap(all).Median >= stolenLeast {
				out = append(out, fmt.Sprintf("%s, %s %.0f %%",
					cell.Name, reportName(e.String()), measure.Bootstrap(all).Median))
			}
		}
	}
	if len(out) == 0 {
		return ""
	}
	return "\nMedian CPU steal time during the runs: " + strings.Join(out, "; ") + ".\n"
}

// grid writes the ratios of batch sizes × codecs: one table for the rate, and one for the CPU time.
func (c *Comparison) grid(b *strings.Builder) {
	won, all, median := c.Medians(codecAim)
	if all == 0 {
		b.WriteString("No cell has a ratio.\n")
		return
	}
	fmt.Fprintf(b, "Odradek is faster in %d of %d cells, with a median speed-up of %.3g. The first table shows "+
		"Odradek's records per second divided by Kafka's, both without fsync. The second table shows Kafka's CPU "+
		"time per GB divided by Odradek's.\n", won, all, median)
	for _, metric := range []string{"records_rate", "cpu_per_gb"} {
		b.WriteString("\n| batch | " + strings.Join(cell.Codecs(), " | ") + " |\n|" +
			strings.Repeat("---|", len(cell.Codecs())+1) + "\n")
		for _, batch := range cell.Batches() {
			fmt.Fprintf(b, "| %s |", cell.BatchName(batch))
			for _, codec := range cell.Codecs() {
				b.WriteString(" " + c.gridCell(codecCell(batch, codec), metric) + " |")
			}
			b.WriteString("\n")
		}
	}
}

func (c *Comparison) gridCell(name, metric string) string {
	i := slices.IndexFunc(c.Rows, func(r Row) bool { return r.Cell == name && r.Metric == metric && r.hasRatio() })
	switch {
	case i < 0:
		return "–"
	case c.Rows[i].Ratio.Median < 1:
		return "**" + c.Rows[i].publishedRatio() + "**"
	}
	return c.Rows[i].publishedRatio()
}

// profiles tells in a line each what profiles of ours say.
func (c *Comparison) profiles(b *strings.Builder, rows []Row) error {
	lines := map[string]string{}
	for _, r := range rows {
		if c.From.Profiles == "" || c.From.Summary || r.Met != nil && *r.Met {
			continue
		}
		s := comparison.Suspect{Cell: r.Cell, Entrant: r.Ours}
		text, err := textfile.Read(filepath.Join(c.From.Profiles, s.FileName()+".md"), report.FileLimit)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		line, _, _ := strings.Cut(text, "\n")
		lines["- "+s.Cell+", "+reportName(s.Entrant)+": "+line+".\n"] = ""
	}
	if len(lines) > 0 {
		b.WriteString("\nCPU profiles of Odradek:\n\n" + strings.Join(slices.Sorted(maps.Keys(lines)), ""))
	}
	return nil
}

// include adds a text that was written elsewhere, if it is there.
func include(b *strings.Builder, dir, name string) error {
	if dir == "" {
		return nil
	}
	text, err := textfile.Read(filepath.Join(dir, name), report.FileLimit)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err == nil {
		b.WriteString("\n" + strings.ReplaceAll(strings.TrimSpace(text), "](../", "](") + "\n") // see its README
	}
	return err
}
