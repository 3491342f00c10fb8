package chart

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"odradek/internal/e2e/pods"
	"odradek/internal/testkit/testcerts"
)

const apiAddress = "127.0.0.1:6443" // in the sandbox's network namespace

// controlPlane runs etcd, kube-apiserver, kube-controller-manager and kube-scheduler.
type controlPlane struct {
	ca         *testcerts.Authority
	kubeconfig string
	token      string // an administrator's bearer token
	http       *http.Client

	host      *pods.Host
	data      string // the directory of etcd
	processes []*pods.Process
	outageMu  sync.RWMutex // locked during a restart, to block API requests
}

const kubeconfigFormat = `apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: "https://%s", certificate-authority: %q}}]
users: [{name: test, user: {token: %s}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
`

// controllers lists the Kubernetes controllers to enable. It omits those that would evict pods from nodes without a
// real kubelet.
const controllers = "statefulset,job,endpointslice,serviceaccount,root-ca-cert-publisher,garbagecollector,namespace," +
	"persistentvolume-binder,pvc-protection,disruption,validatingadmissionpolicy-status-controller," +
	"deployment,replicaset"

func startControlPlane(ctx context.Context, host *pods.Host) (*controlPlane, error) {
	dir := host.NewPath("control-plane")
	ca, err := newAuthority(dir)
	if err != nil {
		return nil, err
	}
	c := &controlPlane{ca: ca, token: rand.Text(), http: &http.Client{Timeout: time.Minute,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: certPool(ca)}}}}
	c.kubeconfig = ca.Write("kubeconfig", fmt.Appendf(nil, kubeconfigFormat, apiAddress, ca.Path("ca.pem"), c.token))
	keyPEM, certPEM := ca.PEM(ca.IssueLike(&x509.Certificate{
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.ParseIP(pods.HostIP)}}))
	ca.Write("server.key", keyPEM)
	ca.Write("server.crt", certPEM)
	ca.Write("tokens", []byte(c.token+",admin,admin,system:masters\n"))
	c.host, c.data = host, filepath.Join(dir, "etcd")
	if err := c.start(ctx); err != nil {
		return nil, err
	}
	_, err = pods.Forward(pods.HostIP+":443", func() string { return apiAddress })
	return c, err
}

// restart kills the control plane, calls meanwhile, and starts the control plane again.
func (c *controlPlane) restart(ctx context.Context, meanwhile func() error) error {
	c.outageMu.Lock()
	defer c.outageMu.Unlock()
	for _, p := range slices.Backward(c.processes) {
		p.Kill()
	}
	c.processes = nil
	return errors.Join(meanwhile(), c.start(ctx))
}

func (c *controlPlane) start(ctx context.Context) error {
	key, cert, tokens := c.ca.Path("server.key"), c.ca.Path("server.crt"), c.ca.Path("tokens")
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	start := func(name string, args ...string) {
		if p, err := c.host.Daemon(name, args...); err != nil {
			cancel(err)
		} else {
			c.processes = append(c.processes, p)
			go func() { cancel(p.Wait()) }()
		}
	}
	start("etcd", "--data-dir", c.data, "--unsafe-no-fsync")
	start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
		"--advertise-address="+pods.HostIP, "--endpoint-reconciler-type=none",
		"--service-cluster-ip-range=10.96.0.0/16", "--authorization-mode=RBAC",
		"--tls-cert-file="+cert, "--tls-private-key-file="+key, "--token-auth-file="+tokens,
		"--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file="+cert,
		"--service-account-signing-key-file="+key, "--disable-admission-plugins=TaintNodesByCondition",
		"--enable-admission-plugins=OwnerReferencesPermissionEnforcement", // as on OpenShift
		"--kubelet-preferred-address-types=InternalIP")
	ready := func() error { return c.send("GET", "/readyz", nil, nil) }
	if err := pods.Await(ctx, "the API server", ready); err != nil {
		return err
	}
	common := []string{"--kubeconfig=" + c.kubeconfig, "--leader-elect=false", "--secure-port=0"}
	start("kube-controller-manager",
		append(common, "--controllers="+controllers, "--root-ca-file="+c.ca.Path("ca.pem"))...)
	start("kube-scheduler", common...)
	return context.Cause(ctx)
}

// do sends a request to the API server. A string body is JSON text. PATCH sends a JSON merge patch.
func (c *controlPlane) do(method, path string, body, result any) error {
	c.outageMu.RLock()
	defer c.outageMu.RUnlock()
	return c.send(method, path, body, result)
}

func (c *controlPlane) send(method, path string, body, result any) error {
	content, err := json.Marshal(body)
	if text, ok := body.(string); ok || body == nil {
		content = []byte(text)
	}
	request, requestErr := http.NewRequest(method, "https://"+apiAddress+path, bytes.NewReader(content))
	if err = errors.Join(err, requestErr); err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+c.token)
	request.Header.Set("Content-Type", "application/json")
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch {
	case response.StatusCode == http.StatusNotFound:
		return fmt.Errorf("%s: %w", path, pods.ErrNotFound)
	case response.StatusCode >= http.StatusMultipleChoices:
		return fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
	case result == nil || err != nil:
		return err
	}
	return json.Unmarshal(text, result)
}

func corePath(namespace, resource, name string) string {
	return filepath.Join("/api/v1/namespaces", namespace, resource, name)
}

// Data implements pods.Cluster.
func (c *controlPlane) Data(resource, namespace, name string) (map[string]string, error) {
	var configMap struct{ Data map[string]string }
	if resource == "configmaps" {
		err := c.do("GET", corePath(namespace, resource, name), nil, &configMap)
		return configMap.Data, err
	}
	var secret struct{ Data map[string][]byte }
	err := c.do("GET", corePath(namespace, resource, name), nil, &secret)
	data := map[string]string{}
	for key, value := range secret.Data {
		data[key] = string(value)
	}
	return data, err
}

// ServiceAccountFiles implements pods.Cluster. The token has only the permissions of the pod's service account.
func (c *controlPlane) ServiceAccountFiles(m *pods.Manifest) (map[string]string, error) {
	var request struct{ Status struct{ Token string } }
	path := corePath(m.Metadata.Namespace, "serviceaccounts", m.Spec.ServiceAccountName) + "/token"
	err := c.do("POST", path, `{"spec": {}}`, &request)
	return map[string]string{"token": request.Status.Token, "ca.crt": string(c.ca.CA())}, err
}
