package manifest

import (
	"strings"
	"testing"
)

func TestDocumentsOfOtherAPIGroups(t *testing.T) {
	parse := func(header string) (*Manifest, error) {
		version, kind, _ := strings.Cut(header, " ")
		return Parse("f", "kind: Topic\nname: t\n---\napiVersion: "+version+"\nkind: "+kind+"\nspec: {replicas: 1}\n")
	}
	for _, header := range []string{"apps/v1 Deployment", "apps/v1 DeploymentList", "batch/v1 Job", "v1 Pod",
		"v1 Service", "v1 ServiceAccount", "v1 ConfigMap", "v1 ResourceQuota", "rbac.authorization.k8s.io/v1 Role",
		"bitnami.com/v1alpha1 SealedSecret", "secretmanager.example.org/v1beta1 Secret", "kafka.strimzi.io/v1 Kafka",
		"access.strimzi.io/v1alpha1 KafkaAccess"} {
		m, err := parse(header)
		if err != nil || len(m.Warnings) != 1 || !strings.Contains(m.Warnings[0], "f:4: skipping a resource of kind") ||
			len(m.State.Topics) != 1 {
			t.Errorf("%s is not skipped with a warning: %v", header, err)
		}
	}
	for _, header := range []string{"kafka.strimzi.io/v1 KafkaTopc", "kafka.strimzi.io/v1 Deployment",
		"kafka.strimzi.oi/v1 KafkaTopic", "kafka.strimzi.oi/v1 KafkaTopc", "apps/v1 KafkaUser", "v1 Topc", "v1 Secrt",
		"odradek/v1 Topics", "odradec/v1 Topic", "odradec/v1 Usr", "platform.confluent.io/v1beta1 KafkaTopic",
		"'' Deployment", "apps Deployment"} {
		if _, err := parse(header); err == nil {
			t.Errorf("%s is accepted", header)
		}
	}
}
