package chart

import (
	"errors"
	"fmt"
	"io"
	"sync"

	"odradek/internal/e2e/pods"
)

const (
	workerNodes      = 3 // one in each zone
	maxLoadBalancers = 16
	externalPrefix   = "127.1." // the prefix of addresses that external clients can reach
)

func nodeIP(i int) string         { return fmt.Sprint(externalPrefix, "1.", i+1) }
func loadBalancerIP(i int) string { return fmt.Sprint(externalPrefix, "2.", i+1) }

// registerNodes creates tainted nodes for brokers, and one for other pods. Each has an internal address, which only the
// API server uses, and an external one.
func registerNodes(api *controlPlane) (err error) {
	for i := range workerNodes + 1 {
		labels := fmt.Sprintf(`"pool": "brokers", "topology.kubernetes.io/zone": "zone-%d"`, i)
		taints := `{"key": "dedicated", "effect": "NoSchedule"}`
		if i == workerNodes {
			labels, taints = `"pool": "general"`, ""
		}
		err = errors.Join(err, api.do("POST", "/api/v1/nodes", fmt.Sprintf(`{
			"metadata": {"name": "node-%d", "labels": {"kubernetes.io/hostname": "node-%[1]d", %s}},
			"spec": {"taints": [%s]},
			"status": {"capacity": {"cpu": "64", "memory": "256Gi", "pods": "110"},
				"conditions": [{"type": "Ready", "status": "True"}],
				"daemonEndpoints": {"kubeletEndpoint": {"Port": 10250}},
				"addresses": [{"type": "InternalIP", "address": %q}, {"type": "ExternalIP", "address": %q}]}}`,
			i, labels, taints, pods.HostIP, nodeIP(i)), nil))
	}
	return err
}

// infrastructure simulates cluster DNS, kube-proxy, the load balancer controller and the volume provisioner.
type infrastructure struct {
	host *pods.Host
	api  *controlPlane

	volumes   map[string]bool      // by UID of the claim
	balancers map[string]string    // the IP address by UID of the Service
	listeners map[string]io.Closer // by external address

	mu       sync.Mutex
	backends map[string][]string // by external address
	next     int
}

type serviceObject struct {
	Metadata pods.Metadata
	Spec     struct {
		Type, ClusterIP string
		Ports           []servicePort
	}
}

type endpointSlice struct {
	Metadata  pods.Metadata
	Ports     []servicePort
	Endpoints []struct {
		Addresses  []string
		Hostname   string
		Conditions struct{ Ready bool }
	}
}

func (f *infrastructure) sync() error {
	var services struct{ Items []serviceObject }
	var slices struct{ Items []endpointSlice }
	if err := errors.Join(f.provision(), f.api.do("GET", "/api/v1/services", nil, &services),
		f.api.do("GET", "/apis/discovery.k8s.io/v1/endpointslices", nil, &slices)); err != nil {
		return err
	}
	records, backends := map[string][]string{}, map[string][]string{}
	for _, s := range services.Items {
		var targets []string
		domain := s.Metadata.Name + "." + s.Metadata.Namespace + ".svc.cluster.local"
		for _, slice := range slices.Items {
			if m := slice.Metadata; m.Namespace != s.Metadata.Namespace ||
				m.Labels["kubernetes.io/service-name"] != s.Metadata.Name {
				continue
			}
			for _, e := range slice.Endpoints {
				if e.Conditions.Ready && s.Spec.ClusterIP == "None" {
					records[domain] = append(records[domain], e.Addresses...)
					records[e.Hostname+"."+domain] = e.Addresses
				} else if e.Conditions.Ready && len(slice.Ports) > 0 {
					targets = append(targets, fmt.Sprint(e.Addresses[0], ":", slice.Ports[0].Port))
				}
			}
		}
		addresses, err := f.externalAddresses(&s)
		if errors.Is(err, pods.ErrNotFound) { // the Service was deleted after it was listed
			continue
		} else if err != nil {
			return err
		}
		for _, address := range addresses {
			backends[address] = targets
		}
	}
	f.host.DNS.Publish("kubernetes", records)
	return f.forward(backends)
}

// externalAddresses returns where a Service is reachable from outside. It gives a new load balancer its address.
func (f *infrastructure) externalAddresses(s *serviceObject) (addresses []string, err error) {
	switch s.Spec.Type {
	case "NodePort":
		for i := range workerNodes + 1 {
			addresses = append(addresses, fmt.Sprint(nodeIP(i), ":", s.Spec.Ports[0].NodePort))
		}
	case "LoadBalancer":
		if f.balancers[s.Metadata.UID] == "" {
			f.balancers[s.Metadata.UID] = loadBalancerIP(len(f.balancers))
			err = f.api.do("PATCH", corePath(s.Metadata.Namespace, "services", s.Metadata.Name)+"/status",
				fmt.Sprintf(`{"status": {"loadBalancer": {"ingress": [{"ip": %q}]}}}`,
					f.balancers[s.Metadata.UID]), nil)
		}
		addresses = []string{fmt.Sprint(f.balancers[s.Metadata.UID], ":", s.Spec.Ports[0].Port)}
	}
	return addresses, err
}

// forward opens and closes listeners so that there is one for each address in backends.
func (f *infrastructure) forward(backends map[string][]string) (err error) {
	f.mu.Lock()
	f.backends = backends
	f.mu.Unlock()
	for address, listener := range f.listeners {
		if _, ok := backends[address]; !ok {
			listener.Close()
			delete(f.listeners, address)
		}
	}
	for address := range backends {
		if f.listeners[address] == nil && err == nil {
			f.listeners[address], err = pods.Forward(address, func() string { return f.pick(address) })
		}
	}
	return err
}

func (f *infrastructure) pick(address string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	targets := f.backends[address]
	if f.next++; len(targets) == 0 {
		return ""
	}
	return targets[f.next%len(targets)]
}

// provision creates a volume for each new claim. The agent mounts a directory that is named after the claim.
func (f *infrastructure) provision() error {
	var claims struct {
		Items []struct {
			Metadata pods.Metadata
			Spec     struct{ StorageClassName string }
		}
	}
	err := f.api.do("GET", "/api/v1/persistentvolumeclaims", nil, &claims)
	for _, claim := range claims.Items {
		if m := claim.Metadata; !f.volumes[m.UID] && err == nil {
			f.volumes[m.UID] = true
			err = f.api.do("POST", "/api/v1/persistentvolumes", fmt.Sprintf(`{"metadata": {"name": %q}, "spec": {
				"capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/unused"},
				"claimRef": {"namespace": %q, "name": %q, "uid": %[1]q}, "storageClassName": %[4]q}}`,
				m.UID, m.Namespace, m.Name, claim.Spec.StorageClassName), nil)
		}
	}
	return err
}
