package admin

import (
	"net/http/httptest"
	"slices"
	"testing"

	"odradek/internal/testkit/testcluster"
	"odradek/node/metrics"
)

// Every label of /metrics must be classified as describing only the node, or not. Otherwise a new label would hide its
// series from unauthenticated scrapers, and break their alerts.
func TestLabelsOfMetrics(t *testing.T) {
	small, _ := metrics.Handlers(testcluster.InProcess(t, testcluster.Config{}).Node(1).Node)
	w := httptest.NewRecorder()
	small.ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	found := labelPattern.FindAllStringSubmatch(w.Body.String(), -1)
	if len(found) == 0 {
		t.Fatal(w.Body)
	}
	clusterLabels := []string{"topic", "partition", "id", "address"}
	for _, m := range found {
		if !slices.Contains(nodeLabels, m[1]) && !slices.Contains(clusterLabels, m[1]) {
			t.Errorf("the label %s is new: add it to nodeLabels, unless its values name objects in the cluster", m[1])
		}
	}
}
