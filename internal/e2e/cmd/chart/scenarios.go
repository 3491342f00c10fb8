package chart

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/internal/e2e/pods"
)

type step struct {
	name string
	run  func() error
}

// runSteps runs the steps in order. If l is not nil, the client load must make progress after each step.
func runSteps(ctx context.Context, l *load, steps ...step) error {
	for _, s := range steps {
		begun := time.Now()
		err := s.run()
		if err == nil && l != nil {
			_, err = l.awaitConsumed(ctx, 5)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		fmt.Printf("ok  %s (%.0f s)\n", s.name, time.Since(begun).Seconds())
	}
	return nil
}

// commandStep is a step that runs odradek commands in pod 0.
func (c *cluster) commandStep(commands ...string) step {
	return step{"odradek " + strings.Join(commands, "; "), func() (err error) {
		for _, command := range commands {
			if err == nil {
				_, err = c.odradek(command)
			}
		}
		return err
	}}
}

func (c *cluster) rejectedUpgrade(ctx context.Context, set string, reasons ...string) step {
	return step{fmt.Sprintf("helm upgrade --set %s is rejected: %s", set, strings.Join(reasons, "; ")), func() error {
		return c.expectPreflightRejection(ctx, func() error { return c.upgrade(ctx, set) }, reasons...)
	}}
}

func (c *cluster) scaleStep(ctx context.Context, replicas int) step {
	return step{fmt.Sprint("helm upgrade --set replicas=", replicas), func() error {
		return c.expectNoRestart(3, func() error {
			if err := c.upgrade(ctx, fmt.Sprint("replicas=", replicas)); err != nil {
				return err
			}
			return c.awaitPods(ctx, replicas)
		})
	}}
}

const awaitHealth = "cluster health --wait --timeout 2m"

// lifecycleSteps upgrades a release of three nodes, and scales it to five nodes and back as the manual describes.
func (c *cluster) lifecycleSteps(ctx context.Context) []step {
	return []step{
		{"helm upgrade --set config.log.retention.hours=720", func() error {
			if err := c.upgrade(ctx, "config.log.retention.hours=720"); err != nil {
				return err
			}
			out, err := c.odradek("config describe --topic " + loadTopic + " retention.ms")
			if err == nil && !strings.Contains(out, "2592000000") {
				err = fmt.Errorf("the topic has %s", out)
			}
			return err
		}},
		c.scaleStep(ctx, 5),
		c.commandStep("broker add 3 4 --sample 0", awaitHealth),
		c.rejectedUpgrade(ctx, "replicas=3", "broker 3 holds", "broker 4 holds", "node 4 is a voter"),
		{"helm rollback to three replicas is rejected", func() error {
			rollback := func() error { return c.runHelm(ctx, "", "rollback", release, "2") }
			return c.expectPreflightRejection(ctx, rollback, "broker 3 holds")
		}},
		{"delete the revision in the state pending-rollback", func() error {
			_, err := c.kubectl(ctx, "delete", "secret", "-l", "owner=helm,name="+release+",status=pending-rollback")
			return err
		}},
		c.commandStep("broker drain 3 4"),
		c.rejectedUpgrade(ctx, "replicas=3", "node 3 is a voter"),
		c.commandStep("quorum remove 4", "quorum remove 3", "broker undrain 4"),
		c.rejectedUpgrade(ctx, "replicas=3", "broker 4 can receive new partitions"),
		c.commandStep("broker drain 4"),
		c.scaleStep(ctx, 3),
		c.commandStep("broker remove 3 4", awaitHealth),
	}
}

// installUnderLoad installs the chart, and starts a client that knows only the bootstrap Service.
func (c *cluster) installUnderLoad(ctx context.Context, values string, config *tls.Config) (*load, error) {
	if err := runSteps(ctx, nil, step{"helm install", func() error {
		return errors.Join(c.createNamespace("restricted"), c.install(ctx, c.helm.chart, values))
	}}); err != nil {
		return nil, err
	}
	return c.startLoad(ctx, config)
}

// startLoad connects through the load balancer with TLS, or through a node port if config is nil.
func (c *cluster) startLoad(ctx context.Context, config *tls.Config) (*load, error) {
	address := "{.status.loadBalancer.ingress[0].ip}:{.spec.ports[0].port}"
	if config == nil {
		address = nodeIP(0) + ":{.spec.ports[0].nodePort}"
	}
	bootstrap, err := c.kubectl(ctx, "get", "service", release+"-external", "--output", "jsonpath="+address)
	if err != nil {
		return nil, err
	}
	return startLoad(ctx, c.agent.fail, bootstrap, config)
}

func (c *cluster) loadBalancerScenario(ctx context.Context) error {
	c.cliFlags = []string{"-X", "sasl.password=" + adminPassword}
	l, err := c.installUnderLoad(ctx, everyFeature, &tls.Config{RootCAs: certPool(c.api.ca)})
	if err != nil {
		return err
	}
	steps := append([]step{{"each broker is in another zone, which is its rack", func() error {
		return c.checkRacks(ctx, l)
	}}}, c.lifecycleSteps(ctx)...)
	steps = append(steps,
		step{"kubectl scale --replicas=2 is denied", func() error {
			_, err := c.kubectl(ctx, "scale", "statefulset", release, "--replicas=2")
			_, patchErr := c.kubectl(ctx, "patch", "statefulset", release, "--patch", `{"spec": {"replicas": 0}}`)
			if strings.Count(fmt.Sprint(err, patchErr), "scale down with helm upgrade") != 2 {
				return fmt.Errorf("expected the admission policy to deny both requests, got: %v; %v", err, patchErr)
			}
			return nil
		}},
		c.rejectedUpgrade(ctx, "config.sasl.mechanism.controller.protocol=SCRAM-SHA-512", "would not start"),
		c.rejectedUpgrade(ctx, "config.min.insync.replicas=1", "would have no effect"),
		c.commandStep("config alter --brokers min.insync.replicas=1"),
		step{"helm upgrade --set config.min.insync.replicas=1", func() error {
			return c.upgrade(ctx, "config.min.insync.replicas=1")
		}})
	if err := runSteps(ctx, l, steps...); err != nil {
		return err
	}
	return errors.Join(l.finish(ctx), c.uninstall(ctx))
}

func (c *cluster) checkRacks(ctx context.Context, l *load) error {
	brokers, err := kadm.NewClient(l.client).ListBrokers(ctx)
	list, listErr := c.nodePods()
	if err = errors.Join(err, listErr); err != nil {
		return err
	}
	racks := map[string]bool{}
	for _, b := range brokers {
		zone := strings.Replace(list[b.NodeID].Spec.NodeName, "node", "zone", 1)
		if racks[zone] = true; b.Rack == nil || *b.Rack != zone {
			return fmt.Errorf("broker %d is not in the rack %s", b.NodeID, zone)
		}
	}
	if len(racks) != workerNodes {
		return fmt.Errorf("the brokers are in the zones %v", racks)
	}
	return nil
}

func (c *cluster) nodePortScenario(ctx context.Context) error {
	c.cliFlags = nil
	l, err := c.installUnderLoad(ctx, `{external: {enabled: true, allowUnauthenticated: true, type: NodePort},
		tolerations: [{key: dedicated, operator: Exists}], config: {offsets.topic.num.partitions: 5}}`, nil)
	if err != nil {
		return err
	}
	steps := append(c.lifecycleSteps(ctx), c.scaleStep(ctx, 4),
		c.commandStep("broker undrain 3", "broker add 3 --sample 0", awaitHealth),
		c.rejectedUpgrade(ctx, "replicas=3", "broker 3 holds", "node 3 is a voter"))
	if err := runSteps(ctx, l, steps...); err != nil {
		return err
	}
	return errors.Join(l.finish(ctx), c.uninstall(ctx))
}

// releasedChartScenario upgrades from the chart of the latest release. Both charts run the binary under test.
func (c *cluster) releasedChartScenario(ctx context.Context) error {
	commits, err := c.env.Releases()
	if err != nil {
		return err
	}
	tree, err := c.env.Extract(ctx, commits[len(commits)-1])
	if err != nil {
		return err
	}
	old, err := newHelm(c.env.Dir, filepath.Join(tree, chartDir))
	if err != nil {
		return err
	}
	c.cliFlags = []string{"-X", "sasl.password=" + adminPassword}
	return runSteps(ctx, nil,
		step{"helm install of the released chart", func() error {
			return errors.Join(c.createNamespace("baseline"), c.install(ctx, old.chart,
				"{tls: {secret: combined}, users: {secret: users}, config: {num.partitions: 3}}"))
		}},
		step{"produce a record", func() error {
			return roundTrip(c.agent.pod(c.namespace, release+"-0").Container, append(strings.Fields(
				"--bootstrap shop.released.svc:9092 -X security.protocol=SASL_SSL -X sasl.mechanism=SCRAM-SHA-512 "+
					"-X sasl.username=admin -X ssl.truststore.location=/etc/odradek/tls/ca.crt"), c.cliFlags...))
		}},
		c.rejectedUpgrade(ctx, "replicas=2", "broker 2 holds"),
		step{"helm upgrade --reuse-values --set external.enabled=true", func() error {
			return c.upgrade(ctx, "external.enabled=true")
		}},
		step{"consume the record", func() error {
			out, err := c.odradek("consume greetings")
			if err == nil && out != "hello\n" {
				err = fmt.Errorf("the consumer printed %q", out)
			}
			return err
		}},
		step{"helm rollback to the released chart", func() error {
			return c.runHelm(ctx, "", "rollback", release, "1")
		}},
		step{"helm uninstall", func() error { return c.uninstall(ctx) }})
}

func (c *cluster) manifestScenario(ctx context.Context) error {
	return runSteps(ctx, nil,
		step{"kubectl apply -f kubernetes.yaml", func() error {
			err := c.createNamespace("baseline")
			for _, args := range [][]string{
				{"apply", "--filename", c.env.Tree("internal/packages/files/kubernetes.yaml")},
				{"rollout", "status", "--timeout=5m", "statefulset/odradek-controller"},
				{"rollout", "status", "--timeout=5m", "statefulset/odradek-broker"},
			} {
				if err == nil {
					_, err = c.kubectl(ctx, args...)
				}
			}
			return err
		}},
		step{"produce and consume from another namespace", func() error {
			m := &pods.Manifest{Metadata: pods.Metadata{Name: "client", Namespace: "elsewhere"}}
			m.Spec.Containers = []pods.ContainerSpec{{Args: []string{"version"}}}
			client, err := c.agent.host.Admit(m, c.api)
			if err != nil {
				return err
			}
			defer client.Close()
			if err := client.Run(ctx); err != nil {
				return err
			}
			return roundTrip(client.Container, []string{"--bootstrap", "odradek-broker.manifest.svc:9092"})
		}})
}
