package httpproxy

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"odradek/clientlib"
	"odradek/core/config"
	"odradek/internal/services/registry"
	"odradek/internal/services/registry/validation"
	"odradek/internal/testkit/testcluster"
	"odradek/node/httpapi"
	"odradek/node/runtime"
)

// fixture is a broker with a registry, schema validation and the proxy.
type fixture struct {
	t     *testing.T
	node  *runtime.Node
	kafka *clientlib.Client // with the node's own identity
	url   string

	endpoint  *httpapi.Endpoint
	proxy     *Proxy
	validator *validation.Validator

	client        *http.Client
	authorization string
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func start(t *testing.T, settings ...string) fixture {
	fixtures, _ := startCluster(t, 1, settings...)
	return fixtures[0]
}

// startCluster returns a fixture for each node.
func startCluster(t *testing.T, nodes int, settings ...string) (fixtures []fixture, _ testcluster.LocalCluster) {
	validators, entries := make([]validation.Validator, nodes), make([][]config.Entry, nodes)
	settings = append([]string{"schema.registry.listener=127.0.0.1:0"}, settings...)
	cluster := testcluster.InProcess(t, testcluster.Config{Nodes: nodes, Settings: settings},
		func(id int, o *runtime.Options) {
			o.Schemas = &validators[id-1]
			for _, e := range o.Config {
				entries[id-1] = append(entries[id-1], config.Entry(e))
			}
		})
	for i, n := range cluster {
		fixtures = append(fixtures, attach(t, n.Node, &validators[i], entries[i]))
	}
	return fixtures, cluster
}

func attach(t *testing.T, node *runtime.Node, validator *validation.Validator, entries []config.Entry) fixture {
	log := slog.New(slog.DiscardHandler)
	store, err := registry.NewStore(node, log)
	must(t, err)
	validator.Attach(store, nil)
	endpoint, err := httpapi.New(httpapi.Options{Name: "http.proxy", Address: "127.0.0.1:0", Log: log,
		TLS: node.Config().HTTPProxy.TLS}, node.Config(), entries)
	must(t, err)
	must(t, endpoint.Listen())
	proxy := New(node, registry.NewServer(store))
	endpoint.Serve(node, proxy)
	door, _ := node.BrokerEndpoint()
	kafka, err := clientlib.New(clientlib.Config{Bootstrap: door.Address, Login: door.Login, Dial: door.Dial})
	must(t, err)
	for _, stop := range []func(){store.Close, proxy.Close, endpoint.Close, kafka.Close} {
		t.Cleanup(stop)
	}
	return fixture{t: t, node: node, kafka: kafka, url: endpoint.URL(), proxy: proxy, validator: validator,
		endpoint: endpoint, client: &http.Client{Timeout: 3 * time.Minute}}
}

func (f fixture) create(topic string, partitions int32, configs ...string) {
	f.t.Helper()
	spec := clientlib.NewTopic{Name: topic, Partitions: partitions}
	for _, c := range configs {
		name, value, _ := strings.Cut(c, "=")
		spec.Configs = append(spec.Configs, clientlib.ConfigValue{Name: name, Value: value})
	}
	_, err := f.kafka.Admin().CreateTopics(f.t.Context(), false, spec)
	must(f.t, err)
}

// expect sends a GET, or a POST if there is a body, and checks the status and parts of the response.
// The media type may be the name of a format.
func (f fixture) expect(path, mediaType, body string, status int, parts ...string) string {
	f.t.Helper()
	if !strings.Contains(mediaType, "/") {
		mediaType = format(mediaType).mediaType()
	}
	method, header := http.MethodPost, "Content-Type"
	if body == "" {
		method, header = http.MethodGet, "Accept"
	}
	req, _ := http.NewRequest(method, f.url+path, io.NopCloser(strings.NewReader(body))) // chunked
	req.Header.Set(header, mediaType)
	req.Header.Set("Authorization", f.authorization)
	resp, err := f.client.Do(req)
	if err != nil {
		f.t.Error(err)
		return ""
	}
	defer resp.Body.Close()
	got, _ := io.ReadAll(resp.Body)
	for _, part := range append(parts, "") {
		if resp.StatusCode != status || !bytes.Contains(got, []byte(part)) {
			f.t.Errorf("%s %s %.200s: got %d %.600s, want %d with %s", method, path, body, resp.StatusCode, got, status,
				part)
			break
		}
	}
	return string(got)
}

func (f fixture) v3(topic string) string {
	return "/v3/clusters/" + f.node.Env().ClusterID + "/topics/" + topic + "/records"
}

func from(topic, query string) string {
	return "/topics/" + topic + "/partitions/0/records?offset=" + query
}
