package main

import (
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"

	"odradek/internal/admin/operator/planner"
)

const validCluster = `{"kind": "OdradekCluster", "spec": {"replicas": 3, "statefulSet": {"serviceName": "shop",
	"podManagementPolicy": "Parallel", "selector": {"matchLabels": {"app": "shop"}}, "template": {"spec": {}},
	"volumeClaimTemplates": [{"metadata": {"name": "data"},
		"spec": {"resources": {"requests": {"storage": "1Gi"}}}}]}}}`

func TestSpecErrorsNameTheField(t *testing.T) {
	parse := func(text string) (clusterSpec, error) {
		var r resource
		if err := r.UnmarshalJSON([]byte(text)); err != nil {
			t.Fatal(err)
		}
		return parseSpec(&r)
	}
	installed, err := parse(validCluster)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ old, new, want string }{
		{"1Gi", "2Gi", ""},
		{`"replicas": 3`, `"replicas": 3, "throttle": "fast"`, "spec.throttle"},
		{`{"spec": {}}`, `{"spec": {"toleration": []}}`, "statefulSet.template.spec.toleration"},
		{"Parallel", "OrderedReady", "podManagementPolicy"},
		{`{"app": "shop"}`, `{}`, "selector.matchLabels"},
		{`{"app": "shop"}`, `{"app": "other"}`, "selector and serviceName cannot change"},
		{`"serviceName"`, `"ordinals": {"start": 1}, "serviceName"`, "ordinals"},
		{`"serviceName"`, `"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}, "serviceName"`,
			"keeps all volumes"},
		{`"data"`, `"disk2"`, "storage.additionalVolumes"},
		{`{"resources"`, `{"storageClassName": "fast", "resources"`, "storage.className"},
	} {
		spec, err := parse(strings.Replace(validCluster, c.old, c.new, 1))
		if err == nil {
			err = checkImmutable(&installed.StatefulSet, &spec.StatefulSet)
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("with %s: got %v, want %q", c.new, err, c.want)
		}
	}
}

func TestProgressSurvivesAndIgnoresDamage(t *testing.T) {
	var set apps.StatefulSet
	stored := planner.Progress{Settled: 3, Registered: 5, Moving: true}
	if setProgress(&set, 4, stored); progressOf(&set) != stored {
		t.Errorf("got %+v", progressOf(&set))
	}
	for _, text := range []string{"", "{", "{}", "null", `{"settled": -1, "registered": 4}`, `{"settled": 5}`} {
		set.Annotations[progressAnnotation] = text
		if got := progressOf(&set); got != (planner.Progress{Settled: 4, Registered: 4}) {
			t.Errorf("%q: got %+v", text, got)
		}
	}
}

// The end-to-end check has no kubelet, so only this test covers the statuses of containers.
func TestMayBeRunning(t *testing.T) {
	running := core.ContainerState{Running: &core.ContainerStateRunning{}}
	crashing := core.ContainerState{Waiting: &core.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
	for _, c := range []struct {
		phase      core.PodPhase
		containers []core.ContainerStatus
		want       bool
	}{
		{core.PodPending, nil, false},
		{"Unknown", nil, true}, // The constant is deprecated.
		{core.PodRunning, []core.ContainerStatus{{Name: "mesh", State: running}, {Name: "odradek", State: crashing}},
			false},
		{core.PodPending, []core.ContainerStatus{{Name: "mesh", State: crashing}, {Name: "odradek", State: running}},
			true},
	} {
		pod := &core.Pod{Status: core.PodStatus{Phase: c.phase, ContainerStatuses: c.containers}}
		if mayBeRunning(pod) != c.want {
			t.Errorf("%+v: got %v", c, !c.want)
		}
	}
}
