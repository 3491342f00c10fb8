package testcluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"odradek/internal/base/freeport"
)

// Place holds a broker's ID and the addresses of its client, controller and admin listeners.
type Place struct {
	ID                          int
	Clients, Controllers, Admin string
}

// ClusterID is the ID of every test cluster that needs one.
const ClusterID = "k6qUWPH3RdG3PO1UTzc2Gw"

// Places returns free loopback addresses for n brokers.
func Places(n int) ([]Place, error) {
	free, err := freeport.Addresses(3 * n)
	if err != nil {
		return nil, err
	}
	var out []Place
	for id := range n {
		out = append(out, Place{ID: id + 1, Clients: free[3*id], Controllers: free[3*id+1], Admin: free[3*id+2]})
	}
	return out, nil
}

// quorum returns the value of controller.quorum.voters.
func quorum(voters []Place) string {
	var out []string
	for _, v := range voters {
		out = append(out, fmt.Sprintf("%d@%s", v.ID, v.Controllers))
	}
	return strings.Join(out, ",")
}

// Get sends a GET request to the node's admin listener.
func (p Place) Get(ctx context.Context, path string) (status int, text string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+p.Admin+path, nil)
	if err != nil {
		return 0, "", err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	all, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(all), err
}

// Ready reports whether /readyz succeeds.
func (p Place) Ready(ctx context.Context) bool {
	status, _, err := p.Get(ctx, "/readyz")
	return err == nil && status == http.StatusOK
}
