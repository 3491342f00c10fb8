package chart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"

	"odradek/internal/e2e/pods"
)

// This file has helpers for Helm releases that the Kubernetes operator manages.

const operatorProgram = "odradek-operator"

// customResource has the fields that the checks read from the operator's resources.
type customResource struct {
	Metadata struct {
		Name       string
		Generation int64
	}
	Status struct {
		Conditions []struct {
			Status, Reason, Message string
			ObservedGeneration      int64
		}
	}
}

// condition returns the resource's Ready condition as "REASON: MESSAGE", or "" if the condition refers to an earlier
// generation.
func (r *customResource) condition() string {
	for _, c := range r.Status.Conditions {
		if c.ObservedGeneration == r.Metadata.Generation {
			return c.Reason + ": " + c.Message
		}
	}
	return ""
}

func (c *cluster) resourcePath(kind, name string) string {
	return path.Join("/apis/operator.odradek/v1/namespaces", c.namespace, "odradek"+kind+"s", name)
}

// awaitCondition waits until the Ready condition of a cluster, topic or user resource contains all texts. The timeout
// restarts whenever the condition changes, because a scale-down has many steps.
func (c *cluster) awaitCondition(ctx context.Context, kind, name string, texts ...string) (err error) {
	const maxChanges = 200 // ends a check in which the operator never converges
	var seen []string
	for len(seen) < maxChanges && err == nil {
		var r customResource
		err = pods.Await(ctx, fmt.Sprintf("%q on the %s %s", texts, kind, name), func() error {
			r = customResource{}
			err := c.api.do("GET", c.resourcePath(kind, name), nil, &r)
			if err == nil && slices.Contains(seen, r.condition()) {
				err = fmt.Errorf("its condition is %q", r.condition())
			}
			return err
		})
		if seen = append(seen, r.condition()); err == nil && containsAll(r.condition(), texts) {
			return nil
		}
	}
	return cmp.Or(err, fmt.Errorf("the %s %s has not reached %q in %d changes", kind, name, texts, maxChanges))
}

func containsAll(text string, parts []string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

func (c *cluster) awaitReady(ctx context.Context) error {
	return c.awaitCondition(ctx, "cluster", release, "Ready: all nodes are ready")
}

func (c *cluster) applyDefinitions(ctx context.Context) error {
	definitions, err := exec.CommandContext(ctx, c.agent.host.Programs[0].Source, "crds").Output()
	if err != nil {
		return err
	}
	if _, err := c.helm.runProgram(ctx, string(definitions), "kubectl", "apply", "--filename", "-"); err != nil {
		return err
	}
	_, err = c.kubectl(ctx, "wait", "--for=condition=Established", "crd", "--all")
	return err
}

// runHelmNoWait runs a Helm command, and does not wait for the operator.
func (c *cluster) runHelmNoWait(ctx context.Context, values string, args ...string) error {
	_, err := c.helm.run(ctx, values, append(args, "--namespace", c.namespace)...)
	return err
}

func (c *cluster) upgradeValues(ctx context.Context, values string) error {
	return c.runHelmNoWait(ctx, "", "upgrade", release, c.helm.chart, "--reuse-values", "--set", values)
}

func (c *cluster) upgradeAndWait(ctx context.Context, values string) error {
	if err := c.upgradeValues(ctx, values); err != nil {
		return err
	}
	return c.awaitReady(ctx)
}

func (c *cluster) installWithOperator(ctx context.Context, values string) error {
	if err := c.runHelmNoWait(ctx, values, "install", release, c.helm.chart, "--values", "-", "--wait",
		"--set", setClusterID+",operator.enabled=true"); err != nil {
		return err
	}
	return c.awaitReady(ctx)
}

// expectOutput waits until the output of a command contains all texts.
func expectOutput(ctx context.Context, command func() (string, error), texts ...string) error {
	return pods.Await(ctx, fmt.Sprintf("the output %q", texts), func() error {
		out, err := command()
		if !containsAll(fmt.Sprint(out, err), texts) {
			return errors.Join(fmt.Errorf("got %q", out), err)
		}
		return nil
	})
}

// expectObjects waits until kubectl get prints exactly a text. query is a JSONPath expression.
func (c *cluster) expectObjects(ctx context.Context, objects, query, want string) error {
	return expectOutput(ctx, func() (string, error) {
		out, err := c.kubectl(ctx, "get", objects, "--output", "jsonpath="+query)
		return "<" + out + ">", err
	}, "<"+want+">")
}

func (c *cluster) expectCommand(ctx context.Context, command string, texts ...string) error {
	return expectOutput(ctx, func() (string, error) { return c.odradek(command) }, texts...)
}

// samples holds Prometheus sample values, keyed by metric name and labels.
type samples map[string]float64

func scrapeSamples(url string) (samples, error) {
	text, err := pods.Get(url, nil, "")
	all := samples{}
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) == 2 {
			all[fields[0]], _ = strconv.ParseFloat(fields[1], 64) // comments have more fields
		}
	}
	return all, err
}

// increasesSince returns the increases of the samples of one metric, by the value of its only label.
func (s samples) increasesSince(before samples, metric string) samples {
	increases := samples{}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if strings.HasPrefix(key, metric+"{") && s[key] > before[key] {
			increases[strings.Split(key, `"`)[1]] = s[key] - before[key]
		}
	}
	return increases
}

// operatorPod returns the operator's pod. It fails unless there is exactly one.
func (c *cluster) operatorPod() (*pods.Running, error) {
	var list struct{ Items []pods.Manifest }
	err := c.api.do("GET", corePath(c.namespace, "pods", "")+"?labelSelector=app.kubernetes.io/name="+operatorProgram,
		nil, &list)
	if err != nil || len(list.Items) != 1 {
		return nil, errors.Join(err, fmt.Errorf("there are %d operator pods", len(list.Items)))
	}
	pod := c.agent.pod(c.namespace, list.Items[0].Metadata.Name)
	if pod == nil {
		return nil, errors.New("the operator has not started")
	}
	return pod, nil
}

func (c *cluster) operatorSamples() (samples, error) {
	pod, err := c.operatorPod()
	if err != nil {
		return nil, err
	}
	return scrapeSamples("http://" + pod.IP + ":9645/metrics")
}

// awaitPasses waits until one operator process has finished count more passes of a reconcile loop, and returns its
// metrics at that point.
func (c *cluster) awaitPasses(ctx context.Context, loop string, count float64) (now samples, err error) {
	key, first := `odradek_operator_passes_total{loop="`+loop+`"}`, -1.0
	err = pods.Await(ctx, "passes of the operator", func() (err error) {
		if now, err = c.operatorSamples(); err != nil {
			return err
		}
		if first < 0 || now[key] < first {
			first = now[key]
		}
		if now[key] < first+count {
			return fmt.Errorf("it has finished %v of %v", now[key]-first, count)
		}
		return nil
	})
	return now, err
}
