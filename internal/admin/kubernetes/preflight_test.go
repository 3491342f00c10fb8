package kubernetes

import (
	"context"
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestScaleDownBlockers(t *testing.T) {
	for bits := range 8 {
		d := nodeUsage{replicas: bits & 1, uncordoned: bits&2 != 0, voter: bits&4 != 0}
		for id := range int32(7) {
			got := strings.Join(scaleDownBlockers(map[int32]nodeUsage{id: d}, 3, 5), "\n")
			removed := id == 3 || id == 4
			if strings.Contains(got, "broker drain") != (removed && bits&3 != 0) ||
				strings.Contains(got, "quorum remove") != (removed && d.voter) {
				t.Errorf("node %d with %+v, from five to three replicas: %q", id, d, got)
			}
		}
	}
}

func TestPodsEnd(t *testing.T) {
	for _, c := range []struct {
		name, installed string
		dns             []string
		want            int32
	}{
		{"unchanged", "3", []string{"d", "shop-2.d"}, 3},
		{"scale-up", "1", []string{"d", "shop-0.d"}, 3},
		{"the removed pods are pending", "5", nil, 5},
		{"kubectl scale has added pods", "3", []string{"d", "shop-3.d", "shop-4.d"}, 5},
		{"first sync of a GitOps tool", "", nil, 3},
		{"the installed chart is older", "", []string{"d"}, math.MaxInt32},
		{"DNS outage", "3", []string{"*"}, math.MaxInt32},
	} {
		p := preflight{name: "shop", domain: "d", replicas: 3, installedReplicas: c.installed,
			resolves: func(_ context.Context, host string) bool {
				return slices.Contains(c.dns, host) || slices.Contains(c.dns, "*")
			}}
		if got := p.podOrdinalLimit(t.Context()); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}

// While the cluster is down, an upgrade that allows unready pods must remain possible, and a scale-down must not.
func TestPreflightWithoutCluster(t *testing.T) {
	for _, c := range []struct{ installed, minISR, variable, want string }{
		{"3", "", "", ""},
		{"3", "", "KAFKA_INTER_BROKER_LISTENER_NAME=OTHER", "would not start"},
		{"4", "", "", "cannot verify that replicas=3"},
		{"3", "2", "", "cannot verify that min.insync.replicas=2"},
	} {
		p := preflight{name: "shop", domain: "127.0.0.1", replicas: 3, installedReplicas: c.installed, minISR: c.minISR,
			allowUnready: true, timeout: 50 * time.Millisecond,
			resolves: func(context.Context, string) bool { return false }}
		err := p.run(t.Context(), []string{"KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0", c.variable})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// With the operator, the Job allows unready pods and a scale-down, but no handover that would delete the pods.
func TestPreflightWithOperator(t *testing.T) {
	for _, c := range []struct {
		replicas, operator string
		resolves, allowed  bool
	}{
		{"5", "enabled", true, true},
		{"3", "adopt", true, true},
		{"", "", false, true}, // the first sync of a GitOps tool
		{"3", "", false, false},
		{"", "", true, false}, // the installed chart is older
	} {
		p := preflight{name: "shop", replicas: 3, operator: true, installedReplicas: c.replicas,
			installedOperator: c.operator, resolves: func(context.Context, string) bool { return c.resolves }}
		err := p.run(t.Context(), []string{"KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0"})
		if (err == nil) != c.allowed || err != nil && !strings.Contains(err.Error(), "operator.adopt=true") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
