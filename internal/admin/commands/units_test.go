package commands

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

// A flag that is an integer or a float cannot take a unit.
var unitInUsage = regexp.MustCompile(`(?i)\b(milliseconds|seconds|minutes|hours|days|bytes|[KMG]i?B)\b`)

func TestEveryDurationFlagUsesTheSharedSyntax(t *testing.T) {
	checked := 0
	for _, cmd := range subcommands(Root(nil)) {
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			name, kind := cmd.CommandPath()+" --"+f.Name, f.Value.Type()
			if isNumber := strings.Contains(kind, "int") || strings.Contains(kind, "float"); isNumber &&
				unitInUsage.MatchString(f.Usage) && !strings.Contains(f.Usage, "compatibility with Kafka's tools") {
				t.Errorf("%s is a plain number with a unit in its help: use package quantity", name)
			}
			if kind != "duration" {
				return
			}
			checked++
			for _, text := range []string{"36h", "1.5d", "1d12h", "36 hours", "P1DT12H"} {
				if err := f.Value.Set(text); err != nil || f.Value.String() != "36h0m0s" {
					t.Errorf("%s %s: got %s, %v: use quantity.DurationFlag", name, text, f.Value, err)
				}
			}
			if err := f.Value.Set("6M"); err == nil || !strings.Contains(err.Error(), "minutes or months") {
				t.Errorf("%s 6M: the error is %v", name, err)
			}
		})
	}
	if checked < 50 {
		t.Errorf("found only %d flags", checked)
	}
}
