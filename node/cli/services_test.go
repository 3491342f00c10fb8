package cli

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"odradek/node/runtime"
)

func TestConsoleMode(t *testing.T) {
	for _, c := range []struct {
		mode    string
		local   bool
		byLeaf  bool
		allowed string
		off     string
	}{
		{"", true, false, "write", ""},
		{"", false, false, "", "other machines can reach this address"},
		// An upgrade must not expose records to the network.
		{"read", false, false, "read", ""},
		{"write", false, false, "write", ""},
		{"read", true, false, "read", ""},
		{"off", true, false, "", "console.mode"},
		{"write", true, true, "", "authenticates clients by TLS certificate"},
	} {
		allowed, off := consoleMode(c.mode, c.local, &runtime.LocalEndpoint{ByLeaf: c.byLeaf})
		if allowed != c.allowed || (off == "") != (c.off == "") || !strings.Contains(off, c.off) {
			t.Errorf("%+v: %q, %q", c, allowed, off)
		}
	}
}

// TestServices checks that the services passed to Serve run at the node's admin listener, and accept browsers on this
// machine.
func TestServices(t *testing.T) {
	f := flagsFor(filepath.Join(t.TempDir(), "data"))
	f.set = append(f.set, "admin.listener=127.0.0.1:0", "console.hosts=https://kafka.example:9644/topics")
	stopped := 0
	f.beside = Services{Console: func(p Pages) (http.Handler, func(), error) {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprintln(w, "pages", p.Refuse(r)) }), func() { stopped++ }, nil
	}, Groups: func(runtime.LocalEndpoint) (prometheus.Collector, func(), error) {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: "test_group_lag"}), func() { stopped++ }, nil
	}}
	end, out := serving(t, f)
	at := adminLine.FindStringSubmatch(out.String())[1]
	if !strings.Contains(out.String(), "console     "+at) {
		t.Errorf("the banner does not name the console:\n%s", out)
	}
	request := func(path, host string, header ...string) (int, string) {
		req, _ := http.NewRequest("GET", at+path, nil)
		if req.Host = host; len(header) > 0 {
			req.Header.Set(header[0], header[1])
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text := make([]byte, 1<<20)
		n, _ := resp.Body.Read(text)
		return resp.StatusCode, string(text[:n])
	}
	for _, c := range []struct {
		path, host string
		status     int
	}{
		{"/", "", 200}, {"/topics", "localhost", 200}, {"/", "kafka.example", 200}, {"/", "elsewhere.example", 421}, {"/metrics/detail", "elsewhere.example", 421},
		{"/debug/stats", "elsewhere.example", 421}, {"/metrics", "elsewhere.example", 200}, {"/readyz", "elsewhere.example", 200}, {"/livez", "elsewhere.example", 200},
	} {
		if status, text := request(c.path, c.host); status != c.status {
			t.Errorf("%s of %q: %d %s", c.path, c.host, status, text)
		}
	}
	if _, text := request("/", "", "X-Forwarded-For", "10.0.0.1"); !strings.Contains(text,
		"this request came through a proxy") {
		t.Errorf("%q", text)
	}
	if _, text := get(t, at+"/metrics/detail"); !strings.Contains(text, "test_group_lag") {
		t.Error("/metrics/detail lacks the service's metric")
	}
	if _, text := get(t, at+"/metrics"); strings.Contains(text, "test_group_lag") {
		t.Error("/metrics has the service's metric too")
	}
	if err := end(); err != nil || stopped != 2 {
		t.Errorf("%v, %d stopped", err, stopped)
	}
}

// A node that cannot authenticate to itself warns that it will not export consumer lag, and names the key to set.
func TestWarnsAboutMissingLagMetrics(t *testing.T) {
	groups := func(runtime.LocalEndpoint) (prometheus.Collector, func(), error) {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: "test_group_lag"}), func() {}, nil
	}
	own := func(password string) []string {
		return []string{"sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512",
			`sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" ` +
				`password="` + password + `";`}
	}
	for _, c := range []struct {
		set  []string
		told string
	}{{nil, "no login of its own"}, {own("old"), "own login is refused"}, {own("pw"), ""}} {
		f := flagsFor(filepath.Join(t.TempDir(), "data"), append(c.set, "listeners=SASL_PLAINTEXT://127.0.0.1:0",
			"sasl.enabled.mechanisms=SCRAM-SHA-512", "admin.listener=127.0.0.1:0")...)
		f.users, f.beside = []string{"SCRAM-SHA-512=[name=admin,password=pw]"}, Services{Groups: groups}
		end, out := serving(t, f)
		_, text := get(t, adminLine.FindStringSubmatch(out.String())[1]+"/metrics/detail")
		if strings.Contains(text, "test_group_lag") != (c.told == "") || !strings.Contains(out.String(), c.told) ||
			strings.Contains(out.String(), "the lag of groups") != (c.told != "") {
			t.Errorf("%v:\n%s", c.set, out)
		}
		if err := end(); err != nil {
			t.Error(err)
		}
	}
}
