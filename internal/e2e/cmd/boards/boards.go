// Package boards runs the queries of Grafana dashboards against a node's metrics, and reports the panels that stay
// empty. Start reading at run.
package boards

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"odradek/clientlib"
	"odradek/internal/e2e/brokers"
)

// prometheusConfig adds the labels that Strimzi's scrape rules add. The dashboards' variables get the same values.
const prometheusConfig = `
global: {scrape_interval: 1s}
scrape_configs:
  - job_name: kafka
    metrics_path: /metrics/detail
    static_configs:
      - targets: ['%s']
        labels: {namespace: ns, strimzi_io_cluster: c, strimzi_io_name: c-kafka, strimzi_io_kind: Kafka, kubernetes_pod_name: c-kafka-1, pod: c-kafka-1, container: kafka,
          node_name: m1, strimzi_io_broker_role: 'true', strimzi_io_controller_role: 'true'}
`

const (
	traffic = 35 * time.Second // rates are computed over 30 seconds
	timeout = 3 * time.Minute
)

func run(ctx context.Context, binary, dir string, files []string) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	admin, at := brokers.FreeAddress(), brokers.FreeAddress()
	node, err := brokers.StartOdradek(binary, dir, map[string]string{"admin.listener": admin})
	if err != nil {
		return err
	}
	defer node.End()
	config := filepath.Join(dir, "prometheus.yml")
	if err := os.WriteFile(config, fmt.Appendf(nil, prometheusConfig, admin), 0o644); err != nil {
		return err
	}
	prometheus := exec.CommandContext(ctx, "prometheus", "--config.file="+config, "--storage.tsdb.path="+filepath.Join(dir, "tsdb"), "--web.listen-address="+at, "--log.level=error")
	if err := prometheus.Start(); err != nil {
		return err
	}
	defer func() { _ = prometheus.Process.Kill(); _ = prometheus.Wait() }()
	if err := generateTraffic(ctx, node.Address); err != nil {
		return err
	}
	for _, file := range files {
		if err := checkBoard(ctx, "http://"+at, admin, file); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	}
	return nil
}

// generateTraffic runs a producer and a consumer group for the duration traffic.
func generateTraffic(ctx context.Context, bootstrap string) error {
	client, err := clientlib.New(clientlib.Config{Bootstrap: bootstrap})
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := client.Admin().CreateTopics(ctx, false, clientlib.NewTopic{Name: "orders", Partitions: 2}); err != nil {
		return err
	}
	producer, err := client.NewProducer(clientlib.ProducerConfig{})
	if err != nil {
		return err
	}
	group, err := client.Group(clientlib.GroupConfig{ID: "billing", Topics: []string{"orders"}, AutoCommit: time.Second})
	if err != nil {
		return err
	}
	for end := time.Now().Add(traffic); time.Now().Before(end); {
		if _, err := producer.ProduceWait(ctx, &clientlib.Message{Topic: "orders", Value: []byte("x")}); err != nil {
			return err
		}
		short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
		_, err = group.Poll(short)
		cancel()
		if err != nil && short.Err() == nil {
			return err
		}
	}
	return nil
}

// panel is a dashboard panel, or a row of panels.
type panel struct {
	Title   string
	Targets []struct{ Expr string }
	Panels  []panel
}

func (p *panel) each(do func(title, query string) error) error {
	for _, t := range p.Targets {
		if t.Expr != "" {
			if err := do(p.Title, t.Expr); err != nil {
				return err
			}
		}
	}
	for i := range p.Panels {
		if err := p.Panels[i].each(do); err != nil {
			return err
		}
	}
	return nil
}

var variable = regexp.MustCompile(`\$\{?(\w+)(?::\w+)?\}?`)

// expandVariables replaces the dashboard variables in a query.
func expandVariables(query, instance string) string {
	values := map[string]string{"__rate_interval": "30s", "__interval": "30s", "__range": "30s", "kubernetes_namespace": "ns", "strimzi_cluster_name": "c", "instance": instance, "job": "kafka"}
	query = variable.ReplaceAllStringFunc(query, func(text string) string {
		if value, ok := values[variable.FindStringSubmatch(text)[1]]; ok {
			return value
		}
		return ".*"
	})
	return strings.NewReplacer("[5m]", "[30s]", "[1m]", "[30s]").Replace(query)
}

func checkBoard(ctx context.Context, prometheus, instance, file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var b struct {
		Title        string
		Panels, Rows []panel
	}
	if err := json.Unmarshal(text, &b); err != nil {
		return err
	}
	shown, empty := 0, 0
	whole := panel{Panels: append(b.Panels, b.Rows...)}
	err = whole.each(func(title, query string) error {
		n, err := countSeries(ctx, prometheus, expandVariables(query, instance))
		if err != nil {
			return fmt.Errorf("%s: %w", title, err)
		}
		if n > 0 {
			shown++
			return nil
		}
		empty++
		fmt.Printf("  shows nothing: %s (%s)\n", title, metric.FindString(query))
		return nil
	})
	fmt.Printf("%s: %d queries have data, %d have none\n", b.Title, shown, empty)
	return err
}

var metric = regexp.MustCompile(`\w+_\w+`)

// countSeries returns the number of series that a query finds.
func countSeries(ctx context.Context, prometheus, query string) (int, error) {
	req, err := http.NewRequestWithContext(ctx, "GET", prometheus+"/api/v1/query?"+url.Values{"query": {query}}.Encode(), nil)
	if err != nil {
		return 0, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	var out struct {
		Error string
		Data  struct{ Result []json.RawMessage }
	}
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return 0, err
	}
	if out.Error != "" {
		return 0, fmt.Errorf("%s: %s", query, out.Error)
	}
	return len(out.Data.Result), nil
}
