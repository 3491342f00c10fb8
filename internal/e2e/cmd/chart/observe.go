package chart

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"odradek/core/config"
	"odradek/internal/e2e/pods"
)

// checkProperties compares the configuration of node 0 with the Helm values. The node does not show passwords, so for
// those it only checks that they are set.
func (r *staticRelease) checkProperties() error {
	out, err := r.nodes[0].Exec("", "odradek", "config", "show", "--origin", "-o", "json")
	if err != nil {
		return err
	}
	var lines []struct {
		Key   string
		Value *string
	}
	if err := json.Unmarshal([]byte(out), &lines); err != nil {
		return err
	}
	shown := map[string]*string{}
	for _, line := range lines {
		shown[line.Key] = line.Value
	}
	given, err := r.config()
	for key, value := range given {
		want := expectedPropertyValue(key, value)
		if merged, ok := r.Merged[key]; ok {
			want = strings.ReplaceAll(merged, "NAMESPACE", r.namespace)
		}
		if k, _ := config.Known(key); k != nil {
			want = k.Read(want)
		}
		if got, ok := shown[key]; !ok && want != "" {
			err = errors.Join(err, fmt.Errorf("the node does not have the property %s", key))
		} else if got != nil && *got != want {
			err = errors.Join(err, fmt.Errorf("the node has %s=%s, expected %s", key, *got, want))
		}
	}
	return err
}

// expectedPropertyValue returns a YAML value as you would write it in the server.properties of node 0.
func expectedPropertyValue(key string, value any) string {
	if key == "node.id" {
		return "0"
	}
	items, ok := value.([]any)
	if !ok {
		return fmt.Sprint(value)
	}
	separator, ok := map[string]string{"super.users": ";", "console.oidc.scope": " "}[key]
	if !ok {
		separator = ","
	}
	var texts []string
	for _, item := range items {
		texts = append(texts, fmt.Sprint(item))
	}
	return strings.Join(texts, separator)
}

// checkPorts connects to each port of the headless Service.
func (r *staticRelease) checkPorts(ctx context.Context) error {
	for _, p := range r.objects["Service"].Spec.Ports {
		conn, err := pods.Dial(ctx, fmt.Sprint(r.nodes[0].IP, ":", p.Port))
		if err != nil {
			return fmt.Errorf("port %s of the Service: %w", p.Name, err)
		}
		conn.Close()
	}
	return nil
}

// checkScrapes requests the metrics as the annotations and the ServiceMonitor describe.
func (r *staticRelease) checkScrapes() error {
	a := r.objects["StatefulSet"].Spec.Template.Metadata.Annotations
	if path := a["prometheus.io/path"]; path != r.Scrape {
		return fmt.Errorf("the annotations name the path %q, expected %q", path, r.Scrape)
	}
	if r.Scrape != "" {
		if err := r.scrape(a["prometheus.io/scheme"], a["prometheus.io/port"], r.Scrape, release+"."+r.namespace+".svc",
			""); err != nil {
			return err
		}
	}
	monitor := r.objects["ServiceMonitor"]
	if monitor == nil {
		return nil
	}
	e, authorization := monitor.Spec.Endpoints[0], ""
	if e.Authorization != nil {
		authorization = "Bearer " + r.secrets[e.Authorization.Credentials.Name][e.Authorization.Credentials.Key]
		if e.Path != "/metrics/detail" {
			return fmt.Errorf("the ServiceMonitor has credentials, but scrapes only %s", e.Path)
		}
	}
	port, err := r.nodes[0].Spec.Port(e.Port)
	return errors.Join(err, r.scrape(e.Scheme, port, e.Path, e.TLSConfig.ServerName, authorization))
}

func (r *staticRelease) scrape(scheme, port, path, serverName, authorization string) error {
	url := fmt.Sprintf("%s://%s:%s%s", scheme, r.nodes[0].IP, port, path)
	body, err := pods.Get(url, &tls.Config{RootCAs: certPool(r.ca), ServerName: serverName}, authorization)
	if err == nil && !strings.Contains(body, "\nodradek_") {
		err = fmt.Errorf("%s returned no metrics", url)
	}
	return err
}
