package admin

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"odradek/node/internal/authlimit"
)

const metricsText = `# TYPE a gauge
a 1
a{listener="CLIENTS",state="open"} 2
b{topic="takeover",partition="0"} 3
c{partition="0"} 4
d{consumergroup="hostile\",topic="} 5
`

func listen(t *testing.T) *Server {
	t.Helper()
	s, err := Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, metricsText) })
	s.Metrics(page, page)
	s.Stats(func() any { return "stats" })
	s.Troubles(func() []string { return []string{"the secret is full"} })
	s.Ready(true)
	return s
}

// An unauthenticated remote client gets only the node's health and metrics without names. If the node has no
// authentication, the other endpoints stay open.
func TestUnauthenticatedClients(t *testing.T) {
	s := listen(t)
	request := func(from, path, user string, header ...string) (int, string) {
		r := httptest.NewRequest("GET", "http://localhost"+path, nil)
		if r.RemoteAddr = from + ":4711"; user != "" {
			r.SetBasicAuth(user, "secret")
		}
		if len(header) > 0 {
			r.Header.Set(header[0], header[1])
		}
		w := httptest.NewRecorder()
		s.http.Handler.ServeHTTP(w, r)
		return w.Code, w.Body.String()
	}
	const remote = "10.0.0.9"
	if code, text := request(remote, "/metrics/detail", ""); code != 200 || text != metricsText {
		t.Errorf("without authentication: %d %s", code, text)
	}
	if code, text := request(remote, "/readyz?verbose", ""); code != 503 || text != "not ready\n" {
		t.Errorf("without authentication, a remote client sees why the node is not ready: %d %s", code, text)
	}
	s.Console(http.NotFoundHandler())
	s.Protect(Guard{Token: func(token string) bool { return token == "secret" }})
	for user, want := range map[string]int{"": 401, "anybody": 404} { // any order: independent
		if code, _ := request(remote, "/topics", user); code != want {
			t.Errorf("a console without its own authentication, as %q: %d", user, code)
		}
	}
	s.Protect(Guard{Log: slog.New(slog.DiscardHandler), Logins: true})
	if code, _ := request(remote, "/metrics/detail", "prometheus"); code != 503 {
		t.Errorf("while the node starts: %d", code)
	}
	s.SetAuthenticator(func(user, password, host string) error {
		if user != "prometheus" || password != "secret" || host != remote {
			return errors.New("no")
		}
		return nil
	})
	anonymous := "# TYPE a gauge\na 1\na{listener=\"CLIENTS\",state=\"open\"} 2\n"
	for _, c := range []struct {
		from, path, user string
		code             int
		text             string
	}{
		{remote, "/livez", "", 200, "ok\n"},
		{remote, "/readyz", "", 503, "not ready\n"},
		{remote, "/readyz?verbose", "", 503, "not ready\n"},
		{remote, "/metrics", "", 200, anonymous},
		{remote, "/metrics/detail", "", 401, ""},
		{remote, "/debug/stats", "", 401, ""},
		{remote, "/debug/pprof/heap", "", 401, ""},
		{remote, "/metrics", "prometheus", 200, metricsText},
		{remote, "/metrics/detail", "prometheus", 200, metricsText},
		{remote, "/readyz", "prometheus", 503, "not ready\nthe secret is full\n"},
		{"127.0.0.1", "/metrics/detail", "", 401, ""}, // the node's user owns no such socket
		{"[::1]", "/metrics", "", 200, anonymous},
	} {
		if code, text := request(c.from, c.path, c.user); code != c.code || c.text != "" && text != c.text {
			t.Errorf("%s from %s as %q: %d %q", c.path, c.from, c.user, code, text)
		}
	}
	if code, _ := request("127.0.0.1", "/metrics/detail", "", "X-Forwarded-For", "10.0.0.9"); code != 401 {
		t.Errorf("through a proxy: %d", code)
	}
	for range authlimit.MaxFailures {
		if code, _ := request("10.0.0.8", "/metrics", "eve"); code != 401 {
			t.Errorf("invalid credentials: %d", code)
		}
	}
	if code, _ := request("10.0.0.8", "/metrics", "eve"); code != 429 {
		t.Errorf("repeated invalid credentials: %d", code)
	}
	if code, _ := request(remote, "/metrics", "prometheus"); code != 200 {
		t.Errorf("from another address at the same time: %d", code)
	}
}

// Leaked connections are closed in favor of new ones, so that probes always get a response.
func TestLeakedConnections(t *testing.T) {
	s := listen(t)
	for i := range 3 * connectionsMax {
		c, err := net.Dial("tcp", s.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(time.Minute))
		fmt.Fprint(c, "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")
		response := make([]byte, 100)
		if n, err := c.Read(response); err != nil || !strings.HasPrefix(string(response[:n]), "HTTP/1.1 200") {
			t.Fatalf("connection %d: %q, %v", i, response[:n], err)
		}
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		s.places.mu.Lock()
		open := len(s.places.open)
		s.places.mu.Unlock()
		if open <= connectionsMax {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d connections are open", open)
		}
	}
}
