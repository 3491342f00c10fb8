package metrics

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"odradek/core/replica/remote"
)

func TestTierTopicsAreSummed(t *testing.T) {
	node := newAllFeaturesNode(t)
	node.look.Tier.Topics = nil
	for i := range TopicsMax + 2 {
		node.look.Tier.Topics = append(node.look.Tier.Topics, remote.TopicStats{Topic: fmt.Sprint("t", i),
			StoredBytes: int64(i), Counters: remote.Counters{CopyBytes: 1}})
	}
	small, _ := Handlers(node)
	w := httptest.NewRecorder()
	small.ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
	for _, want := range []string{`remotelogsizebytes{topic="t2"} 2`, `remotelogsizebytes{topic="(others)"} 1`,
		fmt.Sprint("remotecopybytes_total ", TopicsMax+2)} {
		if !strings.Contains(w.Body.String(), "kafka_server_brokertopicmetrics_"+want+"\n") {
			t.Errorf("/metrics lacks %s", want)
		}
	}
}
