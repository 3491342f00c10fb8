package kubernetes

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"odradek/clientlib"
)

const (
	readyzTimeout   = 5 * time.Second
	readinessAdvice = "Kubernetes restarts the highest pod without waiting for the others, which can stop the " +
		"quorum and take partitions offline. Repair the pods first. To upgrade anyway, set " +
		"preflight.allowUnreadyPods=true; to roll back anyway, add --no-hooks"
)

// readyz returns the status of a node's readiness probe, or 0 if the node has not returned one. It tries both schemes,
// because the upgrade may change admin.ssl.
func readyz(ctx context.Context, address string) int {
	ctx, cancel := context.WithTimeout(ctx, readyzTimeout)
	defer cancel()
	for _, scheme := range []string{"https", "http"} {
		status, _ := probeStatus(ctx, scheme+"://"+address+"/readyz")
		if status == http.StatusOK || status == http.StatusServiceUnavailable {
			return status
		}
	}
	return 0
}

// keptPods returns how many of the existing pods remain after the upgrade. Like podOrdinalLimit, it uses both the
// installed values and DNS.
func (p *preflight) keptPods(ctx context.Context) int32 {
	installed, _ := strconv.ParseInt(p.installedReplicas, 10, 32)
	kept := p.replicas
	for kept > int32(installed) && !p.resolves(ctx, p.host(kept-1)) {
		kept--
	}
	return kept
}

// checkReadiness rejects an upgrade while any pod other than the one with the highest ordinal is unready. Kubernetes
// does not check this: with the Parallel policy, the StatefulSet controller waits only for pods with a higher ordinal
// than the one that it restarts.
func (p *preflight) checkReadiness(ctx context.Context, adminListener string,
	connect func() (*clientlib.Client, error)) error {
	_, port, _ := net.SplitHostPort(adminListener)
	statuses := make([]int, max(p.keptPods(ctx)-1, 0))
	var probes sync.WaitGroup
	for pod := range statuses {
		probes.Go(func() { statuses[pod] = p.readyz(ctx, net.JoinHostPort(p.host(int32(pod)), port)) })
	}
	probes.Wait()
	// The admin listener may be bound to a loopback address, or the upgrade may change its port.
	cluster := sync.OnceValues(func() (*replicaView, error) { return readReplicaView(ctx, connect) })
	var unready []string
	for pod, status := range statuses {
		why := ""
		if status == http.StatusServiceUnavailable {
			why = "its readiness probe fails"
		} else if status != http.StatusOK {
			if view, err := cluster(); err != nil {
				why = "neither its readiness probe nor the cluster responds: " + err.Error()
			} else {
				why = view.whyUnready(int32(pod))
			}
		}
		if why != "" {
			unready = append(unready, fmt.Sprintf("pod %s-%d is not ready: %s", p.name, pod, why))
		}
	}
	if len(unready) > 0 {
		return fmt.Errorf("cannot restart the pods safely:\n  %s\n%s", strings.Join(unready, "\n  "), readinessAdvice)
	}
	return nil
}

// replicaView is what the cluster's metadata shows about the readiness of its brokers.
type replicaView struct {
	online []clientlib.Broker
	topics []clientlib.Topic
}

func readReplicaView(ctx context.Context, connect func() (*clientlib.Client, error)) (*replicaView, error) {
	client, err := connect()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	cluster, err := client.Admin().Cluster(ctx)
	if err != nil {
		return nil, err
	}
	topics, err := client.Admin().TopicsMoving(ctx)
	return &replicaView{cluster.Brokers, topics}, err
}

// whyUnready returns "" if a broker is online and in sync. Replicas that a reassignment is adding do not count.
func (v *replicaView) whyUnready(id int32) string {
	if !slices.ContainsFunc(v.online, func(b clientlib.Broker) bool { return b.ID == id }) {
		return "its broker is offline"
	}
	for _, t := range v.topics {
		for _, p := range t.Partitions {
			if slices.Contains(p.Settled(), id) && !slices.Contains(p.ISR, id) {
				return "a replica of topic " + t.Name + " is out of sync"
			}
		}
	}
	return ""
}
