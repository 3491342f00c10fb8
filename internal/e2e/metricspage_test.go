package e2e

import (
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/clientlib"
)

var rewrite = flag.Bool("rewrite", false, "write testdata/metrics.md anew")

var labelName = regexp.MustCompile(`[{,](\w+)="`)

// TestMetricsPage holds the list in testdata/metrics.md against what a node says of its metrics: dashboards and alarms go by their names.
func TestMetricsPage(t *testing.T) {
	t.Parallel()
	n := start(t)
	m := joinGroup(t, n.address, clientlib.GroupConfig{ID: "g", Topics: []string{filled(t, n.address, "t", 1, 1)}})
	until(t, "all is read", func() bool { return len(m.values()) == 1 })
	m.leave()
	resp, err := http.Get("http://" + n.admin + "/metrics/detail")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	said, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	table := "| metric | labels | |\n|---|---|---|\n"
	for _, family := range strings.Split(string(said), "# HELP ")[1:] { // they are sorted
		help, samples, _ := strings.Cut(family, "\n")
		name, help, _ := strings.Cut(help, " ")
		if strings.HasPrefix(name, "go_") || strings.HasPrefix(name, "process_") || strings.HasPrefix(name, "promhttp_") {
			continue
		}
		labels := map[string]bool{}
		for _, label := range labelName.FindAllStringSubmatch(samples, -1) {
			labels["`"+label[1]+"`"] = true
		}
		table += fmt.Sprintf("| `%s` | %s | %s |\n", name, strings.Join(slices.Sorted(maps.Keys(labels)), " "), help)
	}
	const path = "testdata/metrics.md"
	if *rewrite {
		if err := os.WriteFile(path, []byte(table), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	listed, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if table != string(listed) {
		t.Errorf("%s does not list the metrics that there are: go test -run TestMetricsPage -rewrite, and look at the difference", path)
	}
}
