package e2e

import (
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

var labelName = regexp.MustCompile(`[{,](\w+)="`)

// TestMetricsPage checks that docs/reference/metrics.md has the name, type, labels and help of each metric that a real
// node reports, including the consumer lag metrics. node/metrics generates the page.
func TestMetricsPage(t *testing.T) {
	t.Parallel()
	n := start(t)
	m := joinGroup(t, n.address,
		clientlib.GroupConfig{ID: "g", Topics: []string{createFilledTopic(t, n.address, "t", 1, 1)}})
	until(t, "all is read", func() bool { return len(m.values()) == 1 })
	m.leave()
	resp, err := http.Get("http://" + n.admin + "/metrics/detail")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	validation, err := os.ReadFile("../../docs/operations/schema-validation.md") // the page links to it
	if err != nil {
		t.Fatal(err)
	}
	plain := strings.ReplaceAll(string(page)+string(validation), "`", "")
	for _, family := range strings.Split(string(body), "# HELP ")[1:] {
		lines := strings.SplitN(family, "\n", 3)
		name, help, _ := strings.Cut(lines[0], " ")
		if strings.HasPrefix(name, "go_") || strings.HasPrefix(name, "process_") || strings.HasPrefix(name, "promhttp_") {
			continue
		}
		labels := map[string]bool{}
		for _, label := range labelName.FindAllStringSubmatch(lines[2], -1) {
			labels[label[1]] = true
		}
		row := fmt.Sprintf("| %s | %s | %s | %s", name, strings.Fields(lines[1])[3],
			strings.Join(slices.Sorted(maps.Keys(labels)), ", "), help)
		if strings.HasPrefix(name, "odradek_schema_validation_") {
			row = fmt.Sprintf("| %s | %s", name, help)
		}
		if !strings.Contains(plain, row) {
			t.Errorf("docs/reference/metrics.md lacks the row %s", row)
		}
	}
	for _, name := range []string{"kafka_consumergroup_lag", "kafka_consumergroup_current_offset", "odradek_troubles"} {
		if !strings.Contains(string(body), "# HELP "+name+" ") {
			t.Errorf("the node does not report %s", name)
		}
	}
}
