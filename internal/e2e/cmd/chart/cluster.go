package chart

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"odradek/internal/e2e/harness"
	"odradek/internal/e2e/pods"
)

const chartDir = "internal/packages/files/chart"

// cluster runs helm, kubectl and odradek commands against the test Kubernetes cluster.
type cluster struct {
	env   *harness.Env
	api   *controlPlane
	helm  *helm
	agent *fakeKubelet

	namespace string   // the namespace of the current scenario
	cliFlags  []string // extra flags for odradek commands in pod 0
}

// createNamespace creates the scenario's namespace with the Secrets. level is the Pod Security Standard to enforce.
func (c *cluster) createNamespace(level string) error {
	all, err := secrets(c.api.ca, c.namespace)
	err = errors.Join(err, c.api.do("POST", "/api/v1/namespaces", fmt.Sprintf(
		`{"metadata": {"name": %q, "labels": {"pod-security.kubernetes.io/enforce": %q}}}`, c.namespace, level), nil))
	for name, texts := range all {
		kind, data := "Opaque", map[string][]byte{}
		for key, text := range texts {
			data[key] = []byte(text)
		}
		if data["tls.key"] != nil {
			kind = "kubernetes.io/tls"
		}
		err = errors.Join(err, c.api.do("POST", corePath(c.namespace, "secrets", ""),
			map[string]any{"metadata": map[string]string{"name": name}, "type": kind, "data": data}, nil))
	}
	return err
}

func (c *cluster) kubectl(ctx context.Context, args ...string) (string, error) {
	return c.helm.runProgram(ctx, "", "kubectl", append(args, "--namespace", c.namespace)...)
}

// runHelm runs a command that changes the release, and waits until the pods are updated and ready.
func (c *cluster) runHelm(ctx context.Context, values string, args ...string) error {
	if _, err := c.helm.run(ctx, values, append(args, "--namespace", c.namespace, "--wait")...); err != nil {
		return err
	}
	_, err := c.kubectl(ctx, "rollout", "status", "statefulset/"+release, "--timeout=5m")
	return err
}

func (c *cluster) install(ctx context.Context, chart, values string) error {
	return c.runHelm(ctx, values, "install", release, chart, "--set", setClusterID, "--values", "-")
}

func (c *cluster) upgrade(ctx context.Context, set string) error {
	return c.runHelm(ctx, "", "upgrade", release, c.helm.chart, "--reuse-values", "--set", set)
}

// uninstall removes the Helm release and waits until its pods have stopped.
func (c *cluster) uninstall(ctx context.Context) error {
	if _, err := c.helm.run(ctx, "", "uninstall", release, "--namespace", c.namespace); err != nil {
		return err
	}
	return c.awaitPods(ctx, 0)
}

// odradek runs a command in pod 0, like kubectl exec.
func (c *cluster) odradek(command string) (string, error) {
	return c.agent.pod(c.namespace, release+"-0").Exec("",
		append(strings.Fields("odradek "+command+" --config "+clientProperties), c.cliFlags...)...)
}

// nodePods returns the pods of the StatefulSet.
func (c *cluster) nodePods() ([]pods.Manifest, error) {
	var list struct{ Items []pods.Manifest }
	path := corePath(c.namespace, "pods", "") + "?labelSelector=app.kubernetes.io/name=odradek"
	err := c.api.do("GET", path, nil, &list)
	return list.Items, err
}

func (c *cluster) awaitPods(ctx context.Context, count int) error {
	return pods.Await(ctx, fmt.Sprint(count, " pods"), func() error {
		list, err := c.nodePods()
		if err == nil && len(list) != count {
			err = fmt.Errorf("there are %d", len(list))
		}
		return err
	})
}

// expectNoRestart fails if change restarts or removes one of the first count pods.
func (c *cluster) expectNoRestart(count int, change func() error) error {
	before, err := c.nodePods()
	if err = errors.Join(err, change()); err != nil {
		return err
	}
	after, err := c.nodePods()
	for i := range count {
		if i >= len(after) || after[i].Metadata.UID != before[i].Metadata.UID ||
			after[i].Metadata.DeletionTimestamp != "" {
			return fmt.Errorf("pod %d was restarted or removed", i)
		}
	}
	return err
}

// expectPreflightRejection checks that the preflight Job rejects a change and logs each of the reasons, and that no pod
// is restarted.
func (c *cluster) expectPreflightRejection(ctx context.Context, change func() error, reasons ...string) error {
	running, err := c.nodePods()
	if err != nil {
		return err
	}
	return c.expectNoRestart(len(running), func() error {
		if err := change(); err == nil || !strings.Contains(err.Error(), "preflight") {
			return fmt.Errorf("expected the preflight Job to fail, got: %v", err)
		}
		log, err := c.kubectl(ctx, "logs", "job/"+release+"-preflight")
		for _, reason := range reasons {
			if err == nil && !strings.Contains(log, reason) {
				err = fmt.Errorf("the log of the preflight Job lacks %q:\n%s", reason, log)
			}
		}
		return err
	})
}
