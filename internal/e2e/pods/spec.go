package pods

import (
	"encoding/json"
	"fmt"
	"strconv"
)

// Metadata has the fields of a Kubernetes object's metadata that the checks read.
type Metadata struct {
	Name, Namespace, UID string
	Labels, Annotations  map[string]string
	DeletionTimestamp    string
}

// Manifest has the fields of a Kubernetes Pod that this package implements. The types of k8s.io/api would add a minute
// to the build of the end-to-end tests.
type Manifest struct {
	Metadata Metadata
	Spec     struct {
		NodeName, ServiceAccountName, RestartPolicy string
		TerminationGracePeriodSeconds               int
		InitContainers, Containers                  []ContainerSpec
		Volumes                                     []Volume
	}
}

// ContainerSpec is a container of a Manifest.
type ContainerSpec struct {
	Name, Image string
	Command     []string
	Args        []string
	EnvFrom     []struct{ ConfigMapRef Reference }
	Env         []Variable
	Ports       []struct {
		Name          string
		ContainerPort int
	}
	VolumeMounts []struct {
		Name, MountPath string
		ReadOnly        bool
	}
	SecurityContext               struct{ ReadOnlyRootFilesystem bool }
	ReadinessProbe, LivenessProbe *Probe
}

// Variable is an environment variable of a container.
type Variable struct {
	Name, Value string
	ValueFrom   *struct {
		FieldRef                      *struct{ FieldPath string }
		SecretKeyRef, ConfigMapKeyRef *Reference
	}
}

// Reference names a Secret or a ConfigMap, or one of its keys.
type Reference struct {
	Name, SecretName, Key string
	Optional              bool
}

// Volume is a volume of a Manifest.
type Volume struct {
	Name                  string
	Secret, ConfigMap     *Reference
	PersistentVolumeClaim *struct{ ClaimName string }
	EmptyDir, Projected   *struct{}
}

// Probe is a readiness or liveness probe.
type Probe struct {
	Exec    *struct{ Command []string }
	HTTPGet *struct {
		Path, Scheme string
		Port         json.RawMessage
	}
}

// Port resolves the name or the number of a container port.
func (c *ContainerSpec) Port(name string) (string, error) {
	for _, p := range c.Ports {
		if number := strconv.Itoa(p.ContainerPort); p.Name == name || number == name {
			return number, nil
		}
	}
	return "", fmt.Errorf("container %s has no port %s", c.Name, name)
}
