package archtest

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// ratio matches the rest of a table row, and captures the median of its first ratio.
const ratio = `.*?\| ([\d.]+)(?: \([^)]*\))?×`

const geometricMean = `Over 13 loads of producers, the geometric mean .*?\*\*([\d.]+)`

// figuresIn returns the numbers that a pattern captures in a text. There must be at least one.
func figuresIn(t *testing.T, text, pattern string) (figures []float64) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		figure, err := strconv.ParseFloat(m[1], 64)
		if err != nil {
			t.Fatal(err)
		}
		figures = append(figures, figure)
	}
	if len(figures) == 0 {
		t.Fatalf("the benchmark results have no figure that matches %s", pattern)
	}
	return figures
}

// TestReadmeFigures compares the README with the page that is generated from the benchmark's results.
func TestReadmeFigures(t *testing.T) {
	readme, results := readText(t, "../../README.md"), readText(t, "../../docs/bench/race.md")
	rows := 0
	for statement, source := range map[string]string{
		"is still %.2f times Kafka's": geometricMean,
		"An idle node uses %.1f MB":   `\| memory \| memory, idle \[MB\] \| ([\d.]+)`,

		"geometric mean of 13 loads | %.2f |":       geometricMean,
		"Java with keys | %.2f |":                   `The lowest is \*\*([\d.]+)\*\* \(Java, keyed\)`,
		"latency of a Java producer | %.2f |":       `Java producer at 48.000 records/s, median latency` + ratio,
		"catches up from the page cache | %.2f |":   `Java consumer, from the page cache \[MB/s\]` + ratio,
		"catches up from the disk | %.2f |":         `Java consumer, from the disk \[MB/s\]` + ratio,
		"if Kafka calls fsync too | %.2f |":         `\| Produce, 1 KB records in 16 KB batches \| ([\d.]+)`,
		"sizing.md#cloud-disks) bandwidth | %.2f |": `\[(?:records|requests)/s\]` + ratio, // the worst of all
	} {
		if want := fmt.Sprintf(statement, slices.Min(figuresIn(t, results, source))); !strings.Contains(readme, want) {
			t.Errorf("README.md does not say %q", want)
		}
		if strings.HasSuffix(statement, "|") {
			rows++
		}
	}
	if got := len(figuresIn(t, readme, `\| (\d+\.\d+) \|\n`)); got != rows {
		t.Errorf("the README's table has %d figures, but this test checks %d", got, rows)
	}
}
