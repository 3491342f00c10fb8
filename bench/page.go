package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/bench/comparison"
	"odradek/bench/report"
	"odradek/bench/verdict"
	"odradek/internal/base/input/textfile"
)

// from are the flags about what a page of the race is made from besides its runs.
func (f *compareFlags) from(flags *pflag.FlagSet) {
	flags.StringVar(&f.sources.Limits, "limits", "bench/verdict/bottlenecks",
		"directory of Markdown files (SECTION.md) whose text is appended to the\nreport section of the same name; "+
			"if the default is absent,\nbench/verdict/bottlenecks")
	flags.StringVar(&f.sources.JetStream, "jetstream", "",
		"file with a result table from bench/jetstream to include in the report")
}

// expected is how long a comparison takes that begins anew.
func (f *compareFlags) expected(cells []*comparison.Cell) time.Duration {
	sum := f.plan.Started(cells)
	for _, c := range cells {
		sum += f.plan.Expected(c, f.rounds)
	}
	return sum
}

// listed prints the cells, what each takes, and the sum.
func (f *compareFlags) listed(stdout io.Writer, cells []*comparison.Cell) error {
	w := tabwriter.NewWriter(stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "cell\taims\trounds\trun length\texpected time\tdescription")
	for _, c := range cells {
		rounds := f.rounds
		if rounds == 0 {
			rounds = c.Rounds
		}
		var aims []byte
		for i, n := range c.Aims() {
			if i > 0 {
				aims = append(aims, ' ')
			}
			aims = fmt.Append(aims, n)
		}
		length := "–"
		if c.Length > 0 {
			length = f.plan.LengthOf(c).String()
		}
		fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%v\t%s\n", c.Name, aims, rounds, length, f.plan.Expected(c, f.rounds).Round(time.Second), c.About)
	}
	fmt.Fprintf(w, "startup and warm-up\t\t\t\t%v\t\n", f.plan.Started(cells).Round(time.Second))
	fmt.Fprintf(w, "total\t\t\t\t%v\ton an idle machine with two CPUs\n", f.expected(cells).Round(time.Second))
	return w.Flush()
}

// command is the command line with names of directories that are only of this machine left out.
func (f *compareFlags) command(args []string) string {
	args = slices.Clone(args)
	for i, arg := range args {
		flag, value, assigned := strings.Cut(arg, "=")
		if !assigned {
			flag, value = "", arg
		} else {
			flag += "="
		}
		name := strings.TrimSuffix(flag, "=")
		if !assigned && i > 0 {
			name = args[i-1]
		}
		if name == "--earlier" || name == "--binary" {
			args[i] = flag + strings.ToUpper(name[2:])
			continue
		}
		for _, d := range [][2]string{{f.profiles, "DIR/profiles"}, {f.out, "DIR"}} {
			if rest, ok := strings.CutPrefix(value+"/", d[0]+"/"); ok && d[0] != "" {
				args[i] = flag + strings.TrimSuffix(d[1]+"/"+rest, "/")
				break
			}
		}
	}
	return command(args)
}

// What is between these lines of a page is the race's, and written anew.
const (
	raceBegins = "<!-- race: made by `go run ./bench page`; prose is in bench/verdict/bottlenecks -->\n"
	raceEnds   = "<!-- race: end -->\n"
)

// raceIntroduction precedes the report on its own page, which the page command writes entirely.
const raceIntroduction = "# Comparison with Apache Kafka\n\n" +
	"This page summarizes the results of `go run ./bench compare`, whose own report has every measurement. See\n" +
	"[Compare with Apache Kafka](../verification/comparison.md#method) for the method.\n\n## Results\n\n"

func pageCommand() *cobra.Command {
	var f compareFlags
	var file, pictures string
	cmd := &cobra.Command{
		Use:   "page DIR",
		Short: "Update the documentation with the benchmark results that the compare command wrote to DIR",
		Long: "Replace the text between the two marker comments of a Markdown page with the comparison report. " +
			"Each\ngroup of workloads gets a section with its table, plots, CPU profile summaries and the analysis " +
			"from\n--limits. The plots are written to the --pictures directory.",
		Example: "  go run ./bench page /var/tmp/compare --profiles /var/tmp/compare/profiles",
		Args:    oneOf(cobra.ExactArgs(1)),
		RunE: func(_ *cobra.Command, args []string) error {
			text, err := textfile.Read(filepath.Join(args[0], "compare.json"), report.FileLimit)
			if err != nil {
				return usageError{err}
			}
			c, err := verdict.Read(comparison.Cells(), []byte(text))
			if err != nil {
				return fmt.Errorf("%s: %w", filepath.Join(args[0], "compare.json"), err)
			}
			dir := filepath.Join(filepath.Dir(file), pictures)
			c.From, c.From.Profiles, c.From.Pictures = f.sources, f.profiles, pictures+"/"
			if own := filepath.Join(dir, "race.md"); marked(own) {
				c.From.Pictures, c.From.Summary = "", true
				return writePage(c, own, dir, []byte(raceIntroduction), nil)
			}
			return putPage(c, file, dir)
		},
	}
	f.from(cmd.Flags())
	cmd.Flags().StringVar(&f.profiles, "profiles", "", "directory with the CPU profiles that compare --profiles wrote")
	cmd.Flags().StringVar(&file, "page", "docs/BENCHMARKS.md",
		"Markdown file to write the report into; if race.md in the --pictures\ndirectory contains the marker "+
			"comments, that whole file is rewritten instead\n")
	cmd.Flags().StringVar(&pictures, "pictures", "bench",
		"directory to write the plots to, relative to the --page\nfile")
	return cmd
}

// marked reports whether a page has a place for the race.
func marked(file string) bool {
	page, err := textfile.Read(file, report.FileLimit)
	return err == nil && strings.Contains(page, raceBegins)
}

// putPage writes a page's part of the race anew, and the pictures into a directory.
func putPage(c *verdict.Comparison, file, pictures string) error {
	page, err := textfile.Read(file, report.FileLimit)
	if err != nil {
		return usageError{err}
	}
	before, rest, ok := bytes.Cut([]byte(page), []byte(raceBegins))
	_, after, ok2 := bytes.Cut(rest, []byte(raceEnds))
	if !ok || !ok2 {
		return usageError{errors.New(file + " lacks the marker comments for the report; add these two lines:\n" +
			raceBegins + raceEnds)}
	}
	return writePage(c, file, pictures, before, after)
}

// writePage writes the report between the marker comments, with the given text around them.
func writePage(c *verdict.Comparison, file, pictures string, before, after []byte) error {
	var b bytes.Buffer
	b.Write(before)
	b.WriteString(raceBegins)
	if err := c.Page(&b, pictures); err != nil {
		return err
	}
	b.WriteString(raceEnds)
	b.Write(after)
	return os.WriteFile(file, b.Bytes(), 0o644)
}
