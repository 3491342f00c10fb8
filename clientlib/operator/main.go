// Odradek-operator is the Kubernetes operator that the Helm chart installs. It is a module of its own, so that the
// broker has no Kubernetes dependency. Its decisions are in odradek/internal/admin/operator.
//
// See design record 87.
package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/quantity"
)

//go:embed crds.yaml
var definitions string

// options are the flags of the command run.
type options struct {
	namespace, cluster, kubeconfig, bootstrap, listen string
	interval                                          time.Duration
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	root := &cobra.Command{Use: "odradek-operator", Short: "Manage an Odradek cluster on Kubernetes",
		SilenceUsage: true, CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true}}
	root.AddCommand(runCommand(), &cobra.Command{
		Use:   "crds",
		Short: "Print the CustomResourceDefinitions, for kubectl apply",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprint(cmd.OutOrStdout(), definitions)
			return err
		},
	})
	err := root.ExecuteContext(ctx)
	if stop(); err != nil {
		os.Exit(1)
	}
}

func runCommand() *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use:   "run --namespace NS --cluster NAME",
		Short: "Manage one OdradekCluster with its topics and users",
		Long: "Manage one OdradekCluster with its topics and users. The operator connects to the nodes with the\n" +
			"KAFKA_ variables of node 0, which the Helm chart sets.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.namespace == "" || o.cluster == "" {
				return errors.New("--namespace and --cluster are required")
			} else if o.interval < time.Second {
				return fmt.Errorf("--interval %v is too short; use at least 1s", o.interval)
			}
			return run(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.namespace, "namespace", "", "namespace of the OdradekCluster")
	f.StringVar(&o.cluster, "cluster", "", "name of the OdradekCluster")
	f.StringVar(&o.kubeconfig, "kubeconfig", "", "kubeconfig file (default: the pod's service account)")
	f.StringVar(&o.bootstrap, "bootstrap", "", "connect to these HOST:PORT addresses in plaintext, for tests")
	f.Var(quantity.DurationFlag(&o.interval, 30*time.Second), "interval", "time between checks of topics and users")
	f.StringVar(&o.listen, "listen", "", "HOST:PORT for /healthz and /metrics (default: no port)")
	return cmd
}
