package chart

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/internal/e2e/pods"
	"odradek/internal/testkit/testcerts"
)

// staticRelease runs the output of helm template without an API server.
type staticRelease struct {
	*settingCase
	host      *pods.Host
	ca        *testcerts.Authority
	namespace string

	objects map[string]*object // by kind
	secrets map[string]map[string]string
	nodes   []*pods.Running
}

// Data implements pods.Cluster.
func (r *staticRelease) Data(resource, _, name string) (map[string]string, error) {
	if m := r.objects["ConfigMap"]; resource == "configmaps" && name == m.Metadata.Name {
		return m.Data, nil
	}
	if data := r.secrets[name]; resource == "secrets" && data != nil {
		return data, nil
	}
	return nil, fmt.Errorf("%s/%s: %w", resource, name, pods.ErrNotFound)
}

// ServiceAccountFiles implements pods.Cluster.
func (r *staticRelease) ServiceAccountFiles(*pods.Manifest) (map[string]string, error) {
	return nil, errors.New("there is no API server")
}

func (r *staticRelease) check(ctx context.Context, h *helm) error {
	r.Values = strings.ReplaceAll(r.Values, "NAMESPACE", r.namespace)
	var flags []string
	if !strings.Contains(r.Values, "replicas: ") {
		flags = []string{"--set", "replicas=1"}
	}
	manifest, err := h.template(ctx, r.namespace, r.Values, flags...)
	if err != nil {
		return err
	}
	if r.objects, err = decode(manifest); err != nil {
		return err
	}
	if r.secrets, err = secrets(r.ca, r.namespace); err != nil {
		return err
	}
	defer func() {
		for _, n := range r.nodes {
			n.Close()
		}
	}()
	if err := r.start(ctx); err != nil {
		return err
	}
	return errors.Join(r.checkProperties(), r.checkPorts(ctx), r.checkScrapes(), r.checkClient(ctx),
		r.checkPreflight(ctx))
}

// start does what the StatefulSet controller, the headless Service and the kubelet would do.
func (r *staticRelease) start(ctx context.Context) error {
	set := r.objects["StatefulSet"].Spec
	domain := release + "." + r.namespace + ".svc.cluster.local"
	records := map[string][]string{}
	for i := range set.Replicas {
		m := set.Template
		m.Metadata.Name, m.Metadata.Namespace = fmt.Sprint(release, "-", i), r.namespace
		m.Spec.Volumes = slices.Clone(m.Spec.Volumes)
		for _, claim := range set.VolumeClaimTemplates {
			m.Spec.Volumes = append(m.Spec.Volumes, pods.Volume{Name: claim.Metadata.Name,
				PersistentVolumeClaim: &struct{ ClaimName string }{claim.Metadata.Name + "-" + m.Metadata.Name}})
		}
		n, err := r.host.Admit(&m, r)
		if err != nil {
			return err
		}
		r.nodes = append(r.nodes, n)
		records[domain], records[n.Name+"."+domain] = append(records[domain], n.IP), []string{n.IP}
	}
	r.host.DNS.Publish(r.namespace, records)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	for _, n := range r.nodes {
		if err := n.Run(ctx); err != nil {
			return err
		}
		go func() { cancel(fmt.Errorf("%s has exited: %w", n.Name, n.Wait())) }()
	}
	for _, n := range r.nodes {
		if err := pods.Await(ctx, "the probes of "+n.Name, func() error {
			if err := n.Probe(n.Spec.ReadinessProbe); err != nil {
				return err
			}
			return n.Probe(n.Spec.LivenessProbe)
		}); err != nil {
			return err
		}
	}
	return nil
}

// checkClient produces and consumes from a pod in another namespace, which has the Secrets of the nodes.
func (r *staticRelease) checkClient(ctx context.Context) error {
	m := r.objects["Job"].Spec.Template
	m.Metadata.Name, m.Metadata.Namespace = "client", "elsewhere"
	m.Spec.Containers = []pods.ContainerSpec{{Args: []string{"version"},
		VolumeMounts: m.Spec.Containers[0].VolumeMounts}}
	client, err := r.host.Admit(&m, r)
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.Run(ctx); err != nil {
		return err
	}
	flags := append([]string{"--config", clientProperties}, r.Client...)
	if strings.Contains(r.Values, "schema.registry.listener") { // the CLI discovers the URL and authenticates
		command := strings.Fields("odradek schema config --compatibility FULL")
		if _, err := client.Exec("", append(command, flags...)...); err != nil {
			return err
		}
	}
	return roundTrip(client.Container, flags)
}

const clientProperties = "/etc/odradek/client/client.properties"

// roundTrip creates a topic, produces a record and consumes it.
func roundTrip(c *pods.Container, flags []string) (err error) {
	out := ""
	for _, command := range []string{"topic create greetings", "produce greetings", "consume greetings"} {
		if out, err = c.Exec("hello\n", append(strings.Fields("odradek "+command), flags...)...); err != nil {
			return err
		}
	}
	if !strings.Contains(out, "hello\n") {
		return fmt.Errorf("the consumer printed %q", out)
	}
	return nil
}

// checkPreflight runs the Job as for a scale-down by one pod, so that it must authenticate and inspect the cluster.
func (r *staticRelease) checkPreflight(ctx context.Context) error {
	m := r.objects["Job"].Spec.Template
	m.Metadata.Name, m.Metadata.Namespace = "preflight", r.namespace
	r.objects["ConfigMap"].Data["replicas"] = fmt.Sprint(len(r.nodes) + 1)
	job, err := r.host.Admit(&m, r)
	if err != nil {
		return err
	}
	defer job.Close()
	if err := job.Run(ctx); err != nil {
		return err
	}
	if err := job.Wait(); err != nil || len(r.nodes) == 1 {
		return err
	}
	_, err = job.Exec("", "odradek", "kubernetes", "preflight", "--name="+release, "--replicas=2",
		"--domain="+release+"."+r.namespace+".svc")
	if err == nil || !strings.Contains(err.Error(), "broker 2 holds") ||
		!strings.Contains(err.Error(), "2 is a voter") {
		return fmt.Errorf("the preflight Job must reject the removal of node 2, got: %v", err)
	}
	return r.checkUnreadyPod(ctx, job)
}

// checkUnreadyPod stops pod 0, and expects the Job to reject an upgrade unless its check is overridden.
func (r *staticRelease) checkUnreadyPod(ctx context.Context, job *pods.Running) error {
	r.nodes[0].Close()
	r.nodes = r.nodes[1:]
	command := []string{"odradek", "kubernetes", "preflight", "--name=" + release, "--replicas=4", "--timeout=5s",
		"--domain=" + release + "." + r.namespace + ".svc"}
	if err := pods.Await(ctx, "the preflight Job rejects an upgrade without pod 0", func() error {
		_, err := job.Exec("", command...)
		if err == nil || !strings.Contains(err.Error(), release+"-0 is not ready") {
			return fmt.Errorf("got: %v", err)
		}
		return nil
	}); err != nil {
		return err
	}
	if _, err := job.Exec("", append(command, "--allow-unready-pods")...); err != nil {
		return fmt.Errorf("the preflight Job must accept unready pods if they are allowed: %w", err)
	}
	return nil
}
