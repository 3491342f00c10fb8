package cli

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"odradek/internal/base/weborigin"
)

const (
	// defaultPort and defaultAdmin are the default client port and admin listener of a node.
	defaultPort  = "9092"
	defaultAdmin = "http://127.0.0.1:9644"
	// readinessTimeout limits the readiness request that follows a refused connection.
	readinessTimeout = 500 * time.Millisecond
	// maxReadinessBytes limits the size of its response.
	maxReadinessBytes = 4 << 10
)

// startupReason returns why the node on this machine is not ready yet. A node keeps its client port closed until then.
// The result is empty if no local node is starting, or if address is not the local default.
func startupReason(ctx context.Context, address, admin string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || port != defaultPort || !weborigin.Loopback(host) {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, readinessTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, admin+"/readyz?verbose", nil)
	if err != nil {
		return ""
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxReadinessBytes))
	var why []string
	for line := range strings.Lines(string(text)) {
		if _, reason, ok := strings.Cut(line, ": "); ok && strings.HasPrefix(line, "[-]") {
			why = append(why, strings.TrimSpace(reason))
		}
	}
	if resp.StatusCode != http.StatusServiceUnavailable {
		return ""
	}
	return strings.Join(why, "; ")
}
