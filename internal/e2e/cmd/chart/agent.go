package chart

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"odradek/internal/e2e/pods"
)

const pollInterval = 250 * time.Millisecond

// fakeKubelet takes the place of all kubelets. It runs the pods that the scheduler has assigned, and reports their
// status.
type fakeKubelet struct {
	host *pods.Host
	api  *controlPlane
	fail context.CancelCauseFunc // aborts the check

	crashOperator chan struct{} // a send on this channel kills and restarts the operator
	heldPods      sync.Map      // the names of pods that must stay Pending

	mu      sync.Mutex
	deleted map[string]context.CancelFunc // by UID: stops a pod that was deleted
	running map[string]*pods.Running      // by NAMESPACE/NAME: the latest pod whose main container has started
}

// poll calls sync until ctx ends. An error ends the check.
func poll(ctx context.Context, fail context.CancelCauseFunc, sync func() error) {
	for ; ctx.Err() == nil; time.Sleep(pollInterval) {
		if err := sync(); err != nil {
			fail(err)
		}
	}
}

func (a *fakeKubelet) sync(ctx context.Context) error {
	var list struct{ Items []pods.Manifest }
	if err := a.api.do("GET", "/api/v1/pods", nil, &list); err != nil {
		return err
	}
	for i := range list.Items {
		m := &list.Items[i]
		if m.Spec.NodeName == "" {
			continue
		}
		if a.deleted[m.Metadata.UID] == nil {
			podCtx, deleted := context.WithCancel(ctx)
			a.deleted[m.Metadata.UID] = deleted
			go func() {
				if err := a.runPod(podCtx, m); err != nil && !errors.Is(err, pods.ErrNotFound) {
					a.fail(fmt.Errorf("pod %s/%s: %w", m.Metadata.Namespace, m.Metadata.Name, err))
				}
			}()
		}
		if m.Metadata.DeletionTimestamp != "" {
			a.deleted[m.Metadata.UID]()
		}
	}
	return nil
}

// pod returns the latest pod with a name, or nil.
func (a *fakeKubelet) pod(namespace, name string) *pods.Running {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.running[namespace+"/"+name]
}

// runPod runs a pod until ctx ends. A real kubelet would restart a failed container; here, that fails the check.
func (a *fakeKubelet) runPod(ctx context.Context, m *pods.Manifest) error {
	pod, err := a.host.Admit(m, a.api)
	if err != nil {
		return err
	}
	path := corePath(m.Metadata.Namespace, "pods", m.Metadata.Name)
	report := func(phase string, ready bool) error {
		status := map[bool]string{true: "True", false: "False"}[ready]
		return a.api.do("PATCH", path+"/status", fmt.Sprintf(`{"status": {"phase": %q, "podIP": %q,
			"podIPs": [{"ip": %[2]q}], "conditions": [{"type": "Ready", "status": %q, "lastTransitionTime": %q}]}}`,
			phase, pod.IP, status, time.Now().UTC().Format(time.RFC3339)), nil)
	}
	if err := report("Pending", false); err != nil {
		return err
	}
	if err := a.start(ctx, pod); err != nil && ctx.Err() == nil {
		return fmt.Errorf("cannot start: %v", err)
	} else if err == nil {
		a.mu.Lock()
		a.running[m.Metadata.Namespace+"/"+m.Metadata.Name] = pod
		a.mu.Unlock()
		if m.Spec.RestartPolicy == "Never" {
			err = report(map[bool]string{true: "Succeeded", false: "Failed"}[pod.Wait() == nil], false)
			<-ctx.Done()
		} else if err = a.probeUntilDeleted(ctx, pod, report); err == nil {
			err = pod.Stop(time.Duration(m.Spec.TerminationGracePeriodSeconds) * time.Second)
		}
		if err != nil {
			return err
		}
	}
	pod.Close()
	return a.api.do("DELETE", path+"?gracePeriodSeconds=0", nil, nil)
}

// start waits until the pod is not in heldPods, and then runs it.
func (a *fakeKubelet) start(ctx context.Context, pod *pods.Running) error {
	for ; ctx.Err() == nil; time.Sleep(pollInterval) {
		if _, held := a.heldPods.Load(pod.Name); !held {
			return pod.Run(ctx)
		}
	}
	return ctx.Err()
}

func (a *fakeKubelet) probeUntilDeleted(ctx context.Context, pod *pods.Running,
	report func(phase string, ready bool) error) error {
	if err := report("Running", false); err != nil {
		return err
	}
	var crash chan struct{}
	if pod.Spec.Name == "operator" {
		crash = a.crashOperator
	}
	for reported := false; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-pod.Done:
			return fmt.Errorf("the container has exited: %w", pod.Wait())
		case <-crash:
			if err := pod.Crash(); err != nil {
				return err
			}
			// Wait for readiness, because SIGTERM would kill a process that has not installed its signal handler yet.
			_ = pods.Await(context.WithoutCancel(ctx), "the operator", func() error {
				return pod.Probe(pod.Spec.ReadinessProbe)
			})
		case <-time.After(2 * pollInterval):
		}
		ready := pod.Probe(pod.Spec.ReadinessProbe) == nil
		if ready {
			if err := pod.Probe(pod.Spec.LivenessProbe); err != nil {
				return fmt.Errorf("the liveness probe fails: %w", err)
			}
		}
		if ready != reported {
			if reported = ready; report("Running", ready) != nil {
				reported = !ready // retry
			}
		}
	}
}

// ServeHTTP is the kubelet's endpoint for kubectl logs: /containerLogs/NAMESPACE/POD/CONTAINER.
func (a *fakeKubelet) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if parts := strings.Split(r.URL.Path, "/"); len(parts) == 5 && a.pod(parts[2], parts[3]) != nil {
		fmt.Fprint(w, a.pod(parts[2], parts[3]).Log())
	} else {
		http.NotFound(w, r)
	}
}
