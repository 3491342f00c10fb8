package configref

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"odradek/core/config"
	"odradek/internal/testkit/golden"
	"odradek/node/settings"
)

const chartDir = "../../internal/packages/files/chart/"

// chartRow is what the Helm chart needs to validate a property. The bounds are strings, because Helm reads numbers as
// floats.
type chartRow struct {
	Type     string   `json:"type"`
	Min      string   `json:"min,omitempty"`
	Max      string   `json:"max,omitempty"`
	NotZero  bool     `json:"notZero,omitempty"`
	Fraction bool     `json:"fraction,omitempty"`
	Values   []string `json:"values,omitempty"`
	AnyCase  bool     `json:"anyCase,omitempty"`
	Optional bool     `json:"optional,omitempty"`
	Only     *string  `json:"only,omitempty"`
	Ignored  bool     `json:"ignored,omitempty"`
}

func chartRowOf(k *config.Key, ignored bool) chartRow {
	types := map[config.Type]string{config.Bool: "boolean", config.Int: "integer", config.Long: "integer",
		config.Short: "integer", config.String: "string", config.Class: "string", config.List: "list",
		config.Double: "double", config.Number: "double", config.Password: "password"}
	row := chartRow{Type: types[k.Type], NotZero: k.Not0, Fraction: k.Type == config.Double, Values: k.Valid,
		AnyCase: k.AnyCase, Optional: k.Optional, Ignored: ignored}
	if bits := map[config.Type]int{config.Short: 16, config.Int: 32, config.Long: 64}[k.Type]; bits > 0 {
		least := int64(-1) << (bits - 1)
		row.Min, row.Max = strconv.FormatInt(max(k.Min, least), 10), strconv.FormatInt(min(k.Max, ^least), 10)
	}
	if k.Fixed != "" {
		row.Only = &k.Default
	}
	if k.Name == "node.id" { // it also takes the value hostname
		row = chartRow{Type: "string"}
	}
	return row
}

// TestPageOfChartProperties generates the table with which the Helm chart validates the values under config.
func TestPageOfChartProperties(t *testing.T) {
	var lines []string
	add := func(k *config.Key, ignored bool) {
		row, err := json.Marshal(chartRowOf(k, ignored))
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, fmt.Sprintf("%q: %s", k.Name, row))
	}
	for _, k := range slices.Concat(config.NodeKeys, settings.ProcessKeys) {
		if !k.TestOnly() {
			add(&k, false)
		}
	}
	for _, name := range config.IgnoredKeys() {
		k, _ := config.Known(name)
		add(k, true)
	}
	slices.Sort(lines)
	golden.Page(t, chartDir+"files/properties.json", "{\n"+strings.Join(lines, ",\n")+"\n}\n")
}

// TestPageOfChartDefaults generates a copy of values.yaml. Templates cannot read the original, and helm upgrade
// --reuse-values replaces it with the values of the installed chart.
func TestPageOfChartDefaults(t *testing.T) {
	values, err := os.ReadFile(chartDir + "values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	text := "# Generated from values.yaml by scripts/generate.\n"
	for line := range strings.Lines(string(values)) {
		line, _, _ = strings.Cut(line, "#")
		if line = strings.TrimRight(line, " \n"); line != "" {
			text += line + "\n"
		}
	}
	golden.Page(t, chartDir+"files/defaults.yaml", text)
}
