package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/internal/testkit/testcluster"
)

var unreadyPod = regexp.MustCompile(`shop-(\d) is not ready`)

func unreadyPods(err error) (pods string) {
	for _, m := range unreadyPod.FindAllStringSubmatch(fmt.Sprint(err), -1) {
		pods += m[1]
	}
	return pods
}

// fakePods has one letter for each pod: r is ready, u is unready, and p is pending, without a DNS record.
func fakePods(p *preflight, pods string) {
	state := func(host string) byte {
		var pod int
		if _, err := fmt.Sscanf(host, "shop-%d.", &pod); err != nil || pod >= len(pods) {
			return 'p'
		}
		return pods[pod]
	}
	p.name = "shop"
	p.resolves = func(_ context.Context, host string) bool { return state(host) != 'p' }
	p.readyz = func(_ context.Context, address string) int {
		return map[byte]int{'r': http.StatusOK, 'u': http.StatusServiceUnavailable}[state(address)]
	}
}

func TestReadinessRule(t *testing.T) {
	unreachable := func() (*clientlib.Client, error) { return nil, errors.New("no broker responds") }
	for _, c := range []struct {
		pods, installed string
		replicas        int32
		want            string
	}{
		{"rrr", "3", 3, ""}, {"urr", "3", 3, "0"}, {"rur", "3", 3, "1"}, {"rru", "3", 3, ""}, {"uuu", "3", 3, "01"},
		{"prr", "3", 3, "0"}, {"rrp", "3", 3, ""}, {"rpp", "3", 3, "1"}, {"u", "1", 1, ""},
		{"rru", "3", 5, ""}, {"rur", "3", 5, "1"}, // scale-up
		{"rruuu", "5", 3, ""}, {"rurrr", "5", 3, "1"}, // scale-down
		{"rrurr", "3", 5, "2"}, // kubectl scale has added pods
		{"prr", "", 3, "0"},    // the installed chart is older
		{"", "", 3, ""},        // first sync of a GitOps tool
	} {
		p := preflight{replicas: c.replicas, installedReplicas: c.installed}
		fakePods(&p, c.pods)
		if err := p.checkReadiness(t.Context(), ":9644", unreachable); unreadyPods(err) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestUnreadyPodsCanBeAllowed(t *testing.T) {
	for _, allow := range []bool{false, true} {
		p := preflight{replicas: 3, installedReplicas: "3", allowUnready: allow}
		fakePods(&p, "urr")
		err := p.run(t.Context(), []string{"KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0"})
		if (err == nil) != allow || err != nil && !strings.Contains(err.Error(), "preflight.allowUnreadyPods=true") {
			t.Errorf("allowUnready=%t: %v", allow, err)
		}
	}
}

func TestReadyzTriesBothSchemes(t *testing.T) {
	for _, start := range []func(http.Handler) *httptest.Server{httptest.NewServer, httptest.NewTLSServer} {
		for status, want := range map[int]int{200: 200, 503: 503, 404: 0} {
			server := start(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
			if got := readyz(t.Context(), server.Listener.Addr().String()); got != want {
				t.Errorf("%s returns %d: got %d, want %d", server.URL, status, got, want)
			}
			server.Close()
		}
	}
}

// No probe responds, as with an admin listener on a loopback address. Only node 1 is running.
func TestReadinessFromClusterMetadata(t *testing.T) {
	node := testcluster.InProcess(t, testcluster.Config{ClusterID: testcluster.ClusterID}).Node(1)
	p := preflight{replicas: 3, installedReplicas: "3"}
	fakePods(&p, "ppp")
	err := p.checkReadiness(t.Context(), "127.0.0.1:9644", func() (*clientlib.Client, error) {
		return clientlib.New(clientlib.Config{Bootstrap: node.Address(), Timeout: time.Minute})
	})
	if unreadyPods(err) != "0" || !strings.Contains(err.Error(), "its broker is offline") {
		t.Errorf("got %v", err)
	}
	view := replicaView{[]clientlib.Broker{{ID: 0}, {ID: 1}, {ID: 2}}, []clientlib.Topic{{Name: "orders",
		Partitions: []clientlib.Partition{{Replicas: []int32{0, 1, 2}, ISR: []int32{0}, Adding: []int32{2}}}}}}
	for id, want := range []string{"", "a replica of topic orders is out of sync", ""} {
		if got := view.whyUnready(int32(id)); got != want {
			t.Errorf("broker %d: got %q, want %q", id, got, want)
		}
	}
}
