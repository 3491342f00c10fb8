package diagnosecmd

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"odradek/internal/admin/diagnosis"
)

// Print writes a report as text. Each command has a line of its own.
func Print(out io.Writer, r *diagnosis.Report) {
	var text strings.Builder
	if len(r.Examined) > 0 {
		fmt.Fprintf(&text, "Examined %s. ", strings.Join(r.Examined, " and "))
	}
	text.WriteString("Nothing was changed.\n")
	for i := range r.Findings {
		printFinding(&text, i+1, &r.Findings[i])
	}
	text.WriteString("\n")
	if strings.Contains(text.String(), diagnosis.ConfigPlaceholder) {
		text.WriteString("Replace " + diagnosis.ConfigPlaceholder + " with that node's configuration file. " +
			"If it has none, use its usual flags or log directories.\n")
	}
	if strings.Contains(text.String(), `:?}"`) {
		text.WriteString("Set the shell variables in these commands to the values that you passed with -X.\n")
	}
	switch {
	case len(r.Findings) == 0:
		text.WriteString("Found nothing that needs recovery.\n")
	case r.Problems() == 0:
		text.WriteString("Found only notices. Check whether one of their options applies.\n")
	default:
		text.WriteString("Follow the first option that applies, then run this command again.\n")
	}
	fmt.Fprint(out, text.String())
}

func printFinding(out io.Writer, number int, f *diagnosis.Finding) {
	label := "Problem"
	if f.Notice {
		label = "Notice"
	}
	fmt.Fprintf(out, "\n%s %d: %s\n  Safe: %s\n  Manual: %s\n", label, number, f.Happened, f.Safe, f.Manual)
	for _, o := range f.Options {
		heading := "Next"
		if o.When != "" {
			heading = "If " + o.When
		}
		fmt.Fprintf(out, "\n  %s:\n    You lose: %s\n", heading, cmp.Or(o.Loses, "nothing"))
		for i, s := range o.Steps {
			fmt.Fprintf(out, "    %d. %s%s\n", i+1, strings.ToUpper(s.Text[:1]), s.Text[1:])
			if s.Command != "" {
				fmt.Fprintf(out, "         %s\n", s.Command)
			}
		}
	}
}
