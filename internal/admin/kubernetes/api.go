package kubernetes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"odradek/internal/base/input/textfile"
)

const (
	serviceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount/"
	maxObjectBytes    = 4 << 20 // etcd stores at most 1.5 MiB
)

// apiClient reads single objects from the Kubernetes API server.
type apiClient struct {
	url, token string
	http       *http.Client
}

// inCluster connects with the pod's service account.
func inCluster() (*apiClient, error) {
	token, tokenErr := textfile.Read(serviceAccountDir+"token", maxObjectBytes)
	ca, caErr := textfile.Read(serviceAccountDir+"ca.crt", maxObjectBytes)
	if err := errors.Join(tokenErr, caErr); err != nil {
		return nil, fmt.Errorf("the pod has no service account token; enable automountServiceAccountToken: %w", err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca))
	address := net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
	return &apiClient{
		url:   "https://" + address,
		token: strings.TrimSpace(token),
		http: &http.Client{Timeout: 10 * time.Second,
			Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}},
	}, nil
}

// get decodes the object at path, which is relative to /api/v1/.
func (c *apiClient) get(ctx context.Context, path string, object any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.url+"/api/v1/"+path, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body := json.NewDecoder(io.LimitReader(response.Body, maxObjectBytes))
	if response.StatusCode == http.StatusOK {
		return body.Decode(object)
	}
	var status struct{ Message string }
	_ = body.Decode(&status) // a proxy may respond with another format
	return fmt.Errorf("reading %s from the Kubernetes API: %s: %s", path, response.Status, status.Message)
}

// node has the fields of a Kubernetes Node that the init container reads.
type node struct {
	Metadata struct{ Labels map[string]string }
	Status   struct {
		Addresses []struct{ Type, Address string }
	}
}

// service has the fields of a Kubernetes Service that the init container reads.
type service struct {
	Spec struct {
		Type  string
		Ports []struct{ Port, NodePort int }
	}
	Status struct {
		LoadBalancer struct {
			Ingress []struct{ IP, Hostname string }
		}
	}
}
