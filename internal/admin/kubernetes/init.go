package kubernetes

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/cmdclass"
)

// initTimeout is how long the init container waits, mostly for a load balancer. It then fails, so that the pod's
// status shows the problem, and Kubernetes restarts it.
const initTimeout = 5 * time.Minute

func initCommand() *cobra.Command {
	var p placement
	var namespace string
	cmd := &cobra.Command{
		Use:   "init FILE",
		Short: "Write the rack and the external address of this pod to a properties file",
		Args:  cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			api, err := inCluster()
			if err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), initTimeout)
			defer cancel()
			text, err := p.await(ctx, api, namespace, cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			fmt.Fprint(cmd.OutOrStdout(), text)
			return os.WriteFile(args[0], []byte(text), 0o644)
		},

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	f := cmd.Flags()
	f.StringVar(&namespace, "namespace", "", "namespace of the pod")
	f.StringVar(&p.pod, "pod", "", "name of the pod")
	f.StringVar(&p.node, "node", "", "name of the pod's Kubernetes node")
	f.StringVar(&p.rackLabel, "rack-label", "", "node label that contains the rack")
	f.StringVar(&p.service, "service", "", "name of the pod's external Service")
	f.StringVar(&p.advertised, "advertised", "", "advertised.listeners without the external listener")
	f.StringArrayVar(&p.addresses, "address", nil, "external HOST or HOST:PORT, once for each pod")
	f.StringVar(&p.domain, "domain", "", "domain below which each pod has its external name")
	f.StringArrayVar(&p.addressTypes, "node-address-type", nil, "type of node address, in order of preference")
	return cmd
}

// await retries until the properties are known, and logs each new reason for the delay. Every error can be temporary:
// Helm creates the Service and the RBAC objects at the same time as the pod.
func (p *placement) await(ctx context.Context, api *apiClient, namespace string, log io.Writer) (string, error) {
	for reason := ""; ; {
		text, err := p.read(ctx, api, namespace)
		if err == nil {
			return text, nil
		}
		if ctx.Err() == nil && err.Error() != reason {
			reason = err.Error()
			fmt.Fprintln(log, "waiting:", reason)
		}
		select {
		case <-ctx.Done():
			return "", fmt.Errorf("timed out: %s", reason)
		case <-time.After(time.Second):
		}
	}
}

func (p *placement) read(ctx context.Context, api *apiClient, namespace string) (string, error) {
	var n node
	var s service
	if p.needsNode() {
		if err := api.get(ctx, "nodes/"+p.node, &n); err != nil {
			return "", err
		}
	}
	if p.service != "" {
		if err := api.get(ctx, "namespaces/"+namespace+"/services/"+p.service, &s); err != nil {
			return "", err
		}
	}
	return p.properties(&n, &s)
}
