package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
)

// preflight checks a Helm upgrade or rollback before Helm changes any resource. It changes nothing itself.
type preflight struct {
	name, domain string // the name of the StatefulSet, and the domain of its headless Service
	replicas     int32
	minISR       string // min.insync.replicas, if the values set it
	timeout      time.Duration
	allowUnready bool
	operator     bool // the operator restarts and removes the pods after the upgrade

	// The values of the installed revision. They are empty if its chart did not record them.
	installedReplicas, installedMinISR, installedOperator string

	resolves func(ctx context.Context, host string) bool
	readyz   func(ctx context.Context, address string) (status int)
}

func preflightCommand() *cobra.Command {
	p := preflight{resolves: resolves, readyz: readyz}
	cmd := &cobra.Command{
		Use:   "preflight",
		Short: "Check the configuration, the pods and the scale-down of a Helm upgrade",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			p.installedReplicas = os.Getenv("INSTALLED_REPLICAS")
			p.installedMinISR = os.Getenv("INSTALLED_MIN_INSYNC_REPLICAS")
			p.installedOperator = os.Getenv("INSTALLED_OPERATOR")
			if err := p.run(cmd.Context(), os.Environ()); err != nil {
				return err
			}
			fmt.Fprintln(cmd.OutOrStdout(), "preflight checks passed")
			return nil
		},

		Annotations: cmdclass.Sensitive.Annotations(),
	}
	f := cmd.Flags()
	f.StringVar(&p.name, "name", "", "name of the StatefulSet")
	f.StringVar(&p.domain, "domain", "", "DNS name of the headless Service")
	f.Int32Var(&p.replicas, "replicas", 0, "number of pods after the upgrade")
	f.StringVar(&p.minISR, "min-insync-replicas", "", "min.insync.replicas after the upgrade")
	f.BoolVar(&p.allowUnready, "allow-unready-pods", false, "skip the check that the pods are ready")
	f.BoolVar(&p.operator, "operator", false, "leave the checks of restarts and scale-downs to the operator")
	f.Var(quantity.DurationFlag(&p.timeout, 30*time.Second), "timeout",
		"time limit for each request to the cluster")
	return cmd
}

// resolves reports false only if DNS states that the name does not exist.
func resolves(ctx context.Context, host string) bool {
	_, err := net.DefaultResolver.LookupHost(ctx, host)
	var dns *net.DNSError
	return !errors.As(err, &dns) || !dns.IsNotFound
}

// run runs the checks, given the environment variables of pod 0. It contacts the cluster only if a check needs it, so
// that an upgrade with allowUnready can repair a cluster that is down.
func (p *preflight) run(ctx context.Context, environ []string) error {
	node, err := ReadNode(environ)
	if err != nil {
		return err
	}
	if err := p.checkPasswordKeys(environ); err != nil {
		return err
	}
	if err := p.checkPassword(ctx, node, environ); err != nil {
		return err
	}
	connect := func() (*clientlib.Client, error) {
		return node.Connect(clientlib.Config{ClientID: "odradek-preflight", Timeout: p.timeout}, p.domain)
	}
	end := p.replicas
	if p.operator {
		err = p.checkAdoption(ctx)
	} else if end = p.podOrdinalLimit(ctx); !p.allowUnready {
		err = p.checkReadiness(ctx, node.config.AdminListener, connect)
	}
	if err != nil {
		return err
	}
	changesMinISR := p.minISR != "" && p.installedReplicas != "" && p.minISR != p.installedMinISR
	if end <= p.replicas && !changesMinISR {
		return nil
	}
	client, err := connect()
	if err != nil {
		return err
	}
	defer client.Close()
	if changesMinISR {
		if err := p.checkMinISR(ctx, client.Admin()); err != nil {
			return err
		}
	}
	if end <= p.replicas {
		return nil
	}
	return p.checkScaleDown(ctx, client.Admin(), end)
}

// checkAdoption rejects enabling the operator if Helm would then delete the existing StatefulSet. It accepts a first
// install, for which Argo CD also runs this Job.
func (p *preflight) checkAdoption(ctx context.Context) error {
	if p.installedOperator == "" && (p.installedReplicas != "" || p.resolves(ctx, p.domain)) {
		return errors.New("operator.enabled=true would delete the running pods; first upgrade with " +
			"operator.adopt=true and operator.enabled=false")
	}
	return nil
}

func (p *preflight) host(pod int32) string { return fmt.Sprintf("%s-%d.%s", p.name, pod, p.domain) }

// podOrdinalLimit returns one more than the highest ordinal of a pod that may exist. It uses both the installed Helm
// values and DNS, because the values miss pods that kubectl scale added, and DNS misses pending pods. It returns
// math.MaxInt32 if the cluster exists but its installed values are unknown.
func (p *preflight) podOrdinalLimit(ctx context.Context) int32 {
	installed, err := strconv.ParseInt(p.installedReplicas, 10, 32)
	if err != nil && p.resolves(ctx, p.domain) {
		return math.MaxInt32
	}
	const maxProbes = 1000 // a wildcard record or a DNS outage makes every name resolve
	end := max(int32(installed), p.replicas)
	for limit := end + maxProbes; p.resolves(ctx, p.host(end)); end++ {
		if end == limit {
			return math.MaxInt32
		}
	}
	return end
}

func (p *preflight) checkScaleDown(ctx context.Context, admin *clientlib.Admin, end int32) error {
	nodes, err := readNodeUsage(ctx, admin, p.replicas)
	if err != nil {
		return fmt.Errorf("cannot verify that replicas=%d removes no node that the cluster needs: %w; repair the "+
			"cluster, or skip the check with --no-hooks if you are not lowering replicas", p.replicas, err)
	}
	if blockers := scaleDownBlockers(nodes, p.replicas, end); len(blockers) > 0 {
		return fmt.Errorf("cannot scale down to replicas=%d:\n  %s", p.replicas, strings.Join(blockers, "\n  "))
	}
	return nil
}

// checkMinISR rejects a value that would have no effect: the first start of a cluster stores min.insync.replicas as a
// dynamic default, which overrides the static configuration.
func (p *preflight) checkMinISR(ctx context.Context, admin *clientlib.Admin) error {
	const key = "min.insync.replicas"
	stored, err := dynamicDefault(ctx, admin, key)
	if err != nil {
		return fmt.Errorf("cannot verify that %s=%s takes effect: %w", key, p.minISR, err)
	}
	if stored != "" && stored != p.minISR {
		return fmt.Errorf("%s=%s would have no effect, because the cluster has stored the value %s; first run: "+
			"odradek config alter --brokers %[1]s=%[2]s", key, p.minISR, stored)
	}
	return nil
}
