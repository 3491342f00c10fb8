// Kubernetes decodes the example manifest with Kubernetes' own types, and rejects unknown fields. It is a separate
// module because nothing else needs those types.
package main

import (
	"bytes"
	"fmt"
	"os"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	admission "k8s.io/api/admissionregistration/v1"
	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	rbac "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

func main() {
	if err := check(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func newOf[T any]() any { return new(T) }

var types = map[string]func() any{
	"ClusterRole": newOf[rbac.ClusterRole], "ClusterRoleBinding": newOf[rbac.ClusterRoleBinding],
	"ConfigMap": newOf[core.ConfigMap], "Job": newOf[batch.Job],
	"NetworkPolicy":       newOf[networking.NetworkPolicy],
	"PodDisruptionBudget": newOf[policy.PodDisruptionBudget],
	"PrometheusRule":      newOf[monitoring.PrometheusRule],
	"Role":                newOf[rbac.Role], "RoleBinding": newOf[rbac.RoleBinding],
	"Service": newOf[core.Service], "ServiceAccount": newOf[core.ServiceAccount],
	"ServiceMonitor": newOf[monitoring.ServiceMonitor], "StatefulSet": newOf[apps.StatefulSet],
	"ValidatingAdmissionPolicy":        newOf[admission.ValidatingAdmissionPolicy],
	"ValidatingAdmissionPolicyBinding": newOf[admission.ValidatingAdmissionPolicyBinding],
}

func check(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	for _, doc := range bytes.Split(text, []byte("\n---\n")) {
		var kind struct{ APIVersion, Kind string }
		if err := yaml.Unmarshal(doc, &kind); err != nil {
			return err
		}
		if types[kind.Kind] == nil {
			return fmt.Errorf("cannot validate the unknown resource kind %s", kind.Kind)
		}
		if err := yaml.UnmarshalStrict(doc, types[kind.Kind]()); err != nil {
			return fmt.Errorf("%s: %w", kind.Kind, err)
		}
	}
	return nil
}
