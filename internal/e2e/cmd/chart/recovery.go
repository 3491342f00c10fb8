package chart

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	"odradek/internal/e2e/pods"
)

const recoveryValues = `{tls: {secret: certificate}, users: {secret: users}, operator: {interval: 10s},
	external: {enabled: true, type: LoadBalancer, tlsSecret: external-certificate}}`

// recoveryScenario checks that the operator recovers from control plane outages, an etcd restore, a CA rotation and a
// lost volume.
func (c *cluster) recoveryScenario(ctx context.Context) error {
	c.cliFlags = []string{"-X", "sasl.password=" + adminPassword}
	install := func() error {
		return errors.Join(c.createNamespace("restricted"), c.installWithOperator(ctx, recoveryValues))
	}
	if err := runSteps(ctx, nil, step{"helm install with the operator", func() error {
		return errors.Join(c.applyDefinitions(ctx), install())
	}}); err != nil {
		return err
	}
	l, err := c.startLoad(ctx, &tls.Config{RootCAs: certPool(c.api.ca)})
	if err != nil {
		return err
	}
	watching, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	go l.watchPartitions(watching, new(atomic.Int64))
	if err := runSteps(ctx, l, slices.Concat([]step{{"the topic and the user of the manual", func() error {
		return c.applyExamples(ctx, "Applied")
	}}}, c.restoreSteps(ctx), c.nodeFailureSteps(ctx))...); err != nil {
		return err
	}
	stopWatching()
	if err := l.finish(ctx); err != nil {
		return err
	}
	return runSteps(ctx, nil,
		step{"a recreated namespace with the old volumes has all records and users", func() error {
			if _, err := c.kubectl(ctx, "delete", "namespace", c.namespace, "--timeout=5m"); err != nil {
				return err
			} else if err := install(); err != nil {
				return err
			}
			return errors.Join(c.expectRecords(l), c.applyExamples(ctx, "the Secret billing is missing"),
				c.expectCommand(ctx, "acl list", "billing"))
		}})
}

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// applyExamples applies the example resources from the manual, and waits until the example user has the given
// condition.
func (c *cluster) applyExamples(ctx context.Context, condition string) error {
	page, err := os.ReadFile(c.env.Tree("docs/operations/kubernetes-operator.md"))
	block := yamlBlock.FindSubmatch(page)
	if block == nil {
		return errors.Join(err, errors.New("the manual has no example"))
	}
	if _, err := c.helm.runProgram(ctx, string(block[1]), "kubectl", "apply", "--filename", "-", "--namespace",
		c.namespace); err != nil {
		return err
	}
	return errors.Join(c.awaitCondition(ctx, "topic", "orders", "Applied"),
		c.awaitCondition(ctx, "user", "billing", condition))
}

// restartControlPlane stops the control plane until the operator has lost its Lease, and calls change before the
// restart.
func (c *cluster) restartControlPlane(ctx context.Context, change func() error) error {
	pod, err := c.operatorPod()
	if err != nil {
		return err
	}
	before := len(pod.Log())
	return c.api.restart(ctx, func() error {
		return errors.Join(change(),
			expectOutput(ctx, func() (string, error) { return pod.Log()[before:], nil }, "has lost its Lease"))
	})
}

// restoreSteps returns steps that snapshot etcd while a topic deletion is confirmed but not yet executed. After that
// snapshot is restored, the stale confirmation must not delete a recreated topic.
func (c *cluster) restoreSteps(ctx context.Context) []step {
	snapshot := c.api.data + ".snapshot"
	pause := func(paused bool) error {
		patch := fmt.Sprintf(`{"spec": {"paused": %t}}`, paused)
		return c.api.do("PATCH", c.resourcePath("cluster", release), patch, nil)
	}
	await := func(texts ...string) error { return c.awaitCondition(ctx, "topic", "scratch", texts...) }
	return []step{
		{"the operator resumes after an outage of the control plane", func() error {
			return c.expectNoRestart(3, func() error {
				return errors.Join(c.createResource("topic", "scratch", clusterField), await("Applied"), pause(true),
					c.api.do("PATCH", c.resourcePath("topic", "scratch"),
						`{"metadata": {"annotations": {"odradek/confirm": "2"}}, "spec": {"absent": true}}`, nil),
					await("Paused"),
					c.restartControlPlane(ctx, func() error { return os.CopyFS(snapshot, os.DirFS(c.api.data)) }),
					pause(false), await("Applied"), c.awaitReady(ctx))
			})
		}},
		c.commandStep("topic create scratch"),
		{"a confirmation in a restored etcd does not delete a recreated topic", func() error {
			return c.expectNoRestart(3, func() error {
				return errors.Join(c.restartControlPlane(ctx, func() error {
					return errors.Join(os.Rename(c.api.data, c.api.data+".lost"), os.Rename(snapshot, c.api.data))
				}), pause(false), await("NeedsConfirmation", "odradek/confirm=2.1"), c.awaitReady(ctx),
					c.expectCommand(ctx, "topic list", "scratch"))
			})
		}},
	}
}

func (c *cluster) nodeFailureSteps(ctx context.Context) []step {
	const lost = release + "-1"
	return []step{
		{"the nodes and the operator get a certificate of a new CA", func() error { return c.rotateCA(ctx) }},
		{"with two operators, a restart waits for a node that has lost its volume", func() error {
			c.agent.heldPods.Store(lost, true)
			_, scaleErr := c.kubectl(ctx, "scale", "deployment", release+"-operator", "--replicas=2")
			_, deleteErr := c.kubectl(ctx, "delete", "pod", lost)
			_, restartErr := c.kubectl(ctx, "rollout", "restart", "statefulset/"+release)
			return errors.Join(scaleErr, deleteErr, restartErr, c.agent.pod(c.namespace, lost).LoseVolume("data"),
				c.awaitCondition(ctx, "cluster", release, "RestartBlocked", "pod "+lost+" is not ready"))
		}},
		{"the restart finishes when that node has recovered", func() error {
			c.agent.heldPods.Clear()
			return errors.Join(c.awaitReady(ctx), c.expectNodes(ctx, 3), expectOutput(ctx, func() (string, error) {
				out, err := c.kubectl(ctx, "events", "--for", "odradekcluster/"+release)
				return fmt.Sprint("<", strings.Count(out, "RestartPod"), " restarts>\n", out), err
			}, "<2 restarts>"))
		}},
	}
}

// rotateCA replaces the certificate of the nodes and its CA in one step, and waits until they use it.
func (c *cluster) rotateCA(ctx context.Context) error {
	ca, err := newAuthority(c.agent.host.NewPath("new-ca"))
	if err != nil {
		return err
	}
	all, secretsErr := secrets(ca, c.namespace)
	operator, err := c.operatorPod()
	if err = errors.Join(err, secretsErr, c.api.do("PATCH", corePath(c.namespace, "secrets", "certificate"),
		map[string]any{"stringData": all["certificate"]}, nil)); err != nil {
		return err
	}
	running := []*pods.Running{operator}
	for id := range 3 {
		running = append(running, c.agent.pod(c.namespace, fmt.Sprint(release, "-", id)))
	}
	for _, pod := range running {
		err = errors.Join(err, pod.UpdateSecrets())
	}
	dialer := &tls.Dialer{Config: &tls.Config{RootCAs: certPool(ca), ServerName: release + "." + c.namespace + ".svc"}}
	for _, pod := range running[1:] {
		err = errors.Join(err, pods.Await(ctx, "the new certificate of "+pod.Name, func() error {
			conn, err := dialer.DialContext(ctx, "tcp", pod.IP+":9092")
			if err == nil {
				conn.Close()
			}
			return err
		}))
	}
	return err
}
