package admin

import (
	"net/http/httptest"
	"slices"
	"testing"

	"odradek/internal/testcluster"
	"odradek/node/metrics"
)

// Each label of /metrics is known to tell of the node alone, or not: strangers lose no alarm by one
// that is new.
func TestLabelsOfMetrics(t *testing.T) {
	small, _ := metrics.Handlers(testcluster.InProcess(t, testcluster.Config{}).Node(1).Node)
	w := httptest.NewRecorder()
	small.ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	found := label.FindAllStringSubmatch(w.Body.String(), -1)
	if len(found) == 0 {
		t.Fatal(w.Body)
	}
	ofTheCluster := []string{"topic", "partition", "id", "address"}
	for _, m := range found {
		if !slices.Contains(ofTheNode, m[1]) && !slices.Contains(ofTheCluster, m[1]) {
			t.Errorf("the label %s is new: add it to ofTheNode, unless it names what is in the cluster", m[1])
		}
	}
}
