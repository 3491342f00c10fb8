// Package kubernetes implements the commands that the Helm chart runs in its pods. The commands are hidden, because
// only the chart calls them. The Kubernetes operator also uses this package to connect to the nodes. See
// docs/decisions/0047-helm-chart.md.
package kubernetes

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"odradek/internal/base/input/cmdclass"
)

// Command returns the command `odradek kubernetes`.
func Command() *cobra.Command {
	cmd := &cobra.Command{Use: "kubernetes", Short: "Commands that the Helm chart runs in its pods", Hidden: true,

		Annotations: cmdclass.Routine.Annotations()}
	cmd.AddCommand(initCommand(), preflightCommand(), &cobra.Command{
		Use:   "probe URL",
		Short: "Probe an admin listener that is bound to a loopback address",
		Args:  cobra.ExactArgs(1),
		RunE:  func(cmd *cobra.Command, args []string) error { return probe(cmd.Context(), args[0]) },

		Annotations: cmdclass.Routine.Annotations(),
	})
	return cmd
}

// probe fails unless url returns 200. The kubelet enforces the timeout.
func probe(ctx context.Context, url string) error {
	status, err := probeStatus(ctx, url)
	if err == nil && status != http.StatusOK {
		return fmt.Errorf("%s returned %d %s", url, status, http.StatusText(status))
	}
	return err
}

// probeStatus is like the kubelet's HTTP probe: it sends no credentials and does not verify the certificate.
func probeStatus(ctx context.Context, url string) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	return response.StatusCode, nil
}
